package sim

import (
	"context"
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const (
	// tinyKeyFileKeys makes most retries and reversals depend on a key file (PROTOCOL 53).
	tinyKeyFileKeys = 8
	// usualSegmentRecords is the size of segments in the simulations that measure a real cluster.
	usualSegmentRecords = 4096
	// revisitEvery is how many payments a cashier makes between two returns to an old one.
	revisitEvery = 8
)

// keyFileKeys shrinks the key files of a cluster whose segments are small too.
func (cfg *ClusterConfig) keyFileKeys() uint32 {
	if cfg.SegmentRecords < usualSegmentRecords {
		return tinyKeyFileKeys
	}
	return 0
}

// reverseOldest reverses the cashier's oldest deposit twice. The ledger alone cannot show a second
// reversal as wrong, because its amounts add up.
func (k *cashier) reverseOldest(ctx context.Context) {
	if len(k.paid) == 0 {
		return
	}
	oldest, applied := k.paid[0], 0
	k.paid = k.paid[1:]
	for _, suffix := range []string{"-back", "-again"} {
		var err error
		k.settle(ctx, func(ctx context.Context) error {
			_, err = k.operator.Reverse(ctx, &edgereelv1.ReverseRequest{
				Wallet: oldest.wallet, TransactionId: oldest.key + suffix, OriginalTransactionId: oldest.key, Reason: "simulation",
			})
			return err
		})
		if err == nil {
			applied++
		}
	}
	if applied > 1 {
		k.w.mu.Lock()
		defer k.w.mu.Unlock()
		k.w.violations = append(k.w.violations, fmt.Sprintf("duplicated reversal of deposit %s in wallet %s", oldest.key, oldest.wallet))
	}
}
