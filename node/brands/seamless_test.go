package brands

import (
	"context"
	"testing"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

func TestSeamless_TakesAnyCurrencyOnceNoOlderNodeCanLead(t *testing.T) {
	state := storeWithRules(int(registry.SupportedRules())).Registry.State()
	for fields, waits := range map[string]bool{
		`"seamless":true,"currencies":[{"currency":"BTC","exponent":8,"max_stake_minor":1}]`:  true,
		`"seamless":true,"currencies":[{"currency":"USDT","exponent":2,"max_stake_minor":1}]`: true,
		`"seamless":true,"currencies":[{"currency":"XRP","exponent":6,"max_stake_minor":1}]`:  false,
		`"currencies":[{"currency":"DOGE","exponent":8,"max_stake_minor":1}]`:                 false,
	} {
		profile, err := change(t, nil, `"create":true,"jurisdiction":"test",`+fields)
		if err != nil {
			t.Fatal(err)
		}
		for _, version := range []uint8{anyCurrencyVersion - 1, anyCurrencyVersion} {
			s := &Store{Registry: fixedRegistry{state: state}, LedgerVersion: func() uint8 { return version }}
			if err := s.checkVersion(profile); (api.DetailOf(err).GetCode() == "not_activated") != (waits && version < anyCurrencyVersion) {
				t.Errorf("%s at version %d: got %v", fields, version, err)
			}
		}
	}
}

// After a restart of all voters, the shards can serve before the registry has a leader.
func TestIsSeamless_WhileTheRegistryIsOutOfDate(t *testing.T) {
	s := &Store{Registry: &localRegistry{registry.NewState()}, InShards: func(context.Context) []wallet.Operator {
		return []wallet.Operator{{Operator: "transfer"}, {Operator: "seamless", Settings: &wallet.OperatorSettings{SeamlessCluster: "prod"}}}
	}}
	for _, operator := range []string{"seamless", "transfer", "unknown"} {
		if got := s.IsSeamless(t.Context(), operator, true); got != (operator == "seamless") {
			t.Errorf("%s: got %t", operator, got)
		}
	}
}
