package gateway_test

import (
	"testing"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/gateway"
)

func TestFloor_RefusesCallsAmongOlderVoters(t *testing.T) {
	d := newDoor(t, func(cfg *gateway.Config) {
		cfg.Burst, cfg.CheckFloor = 10, func() error { return consensus.BelowFloor("old") }
	})
	d.refuse(t, "OperatorService/OpenWallet", d.operator(t), `{"player":"p","currency":"EUR","homeRegion":"eu"}`, 400, "not_applied_retryable: not_activated")
	if len(d.shards.asked) != 0 {
		t.Errorf("asked %v", d.shards.asked)
	}
}
