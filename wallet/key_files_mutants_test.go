//go:build mutants

package wallet_test

import (
	"fmt"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

// verdict ends a run of the model at its first failure.
type verdict struct{ failure string }

func (*verdict) Helper() {}

func (v *verdict) Fatalf(format string, args ...any) {
	v.failure = fmt.Sprintf(format, args...)
	panic(v)
}

func TestKeyFiles_ModelFindsMutants(t *testing.T) {
	for _, name := range []string{"stale-key-check", "forgotten-reversal"} {
		on, v := wallet.Mutants(nil, nil)[name], &verdict{}
		func() {
			defer func() {
				if *on = false; v.failure != "" {
					_ = recover()
				}
			}()
			*on = true
			for seed := range uint64(8) {
				runKeyModel(v, seed, map[string]int{})
			}
		}()
		if t.Logf("%s: %.200s", name, v.failure); v.failure == "" {
			t.Errorf("the model does not find %s", name)
		}
	}
}
