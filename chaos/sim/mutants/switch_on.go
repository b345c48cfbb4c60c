//go:build mutants

package mutants

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/edgereel/edgereel/chaos/sim"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/storage/seglog"
	"github.com/edgereel/edgereel/wallet"
)

// Switch enables a mutant for the lifetime of the process. Call it before any product
// code runs.
func Switch(name string) error {
	var names []string
	for _, all := range []map[string]*bool{
		wallet.Mutants(func() int64 { return time.Now().UnixMilli() }, rand.Int64N),
		consensus.Mutants(), storage.Mutants(), seglog.Mutants(), sim.Mutants(),
	} {
		names = slices.AppendSeq(names, maps.Keys(all))
		if on := all[name]; on != nil {
			*on = true // a mutant may span two packages
		}
	}
	if !slices.Contains(names, name) {
		slices.Sort(names)
		return fmt.Errorf("there is no mutant %q; valid names: %v", name, slices.Compact(names))
	}
	return nil
}
