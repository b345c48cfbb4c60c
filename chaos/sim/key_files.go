package sim

import (
	"context"
	"maps"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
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

// The suffixes of the keys of a deposit's two reversals.
const (
	firstReversal  = "-back"
	secondReversal = "-again"
)

// reverseOldest reverses the cashier's oldest deposit twice. The ledger alone cannot show a second
// reversal as wrong, because its amounts add up.
func (k *cashier) reverseOldest(ctx context.Context) {
	if len(k.paid) == 0 {
		return
	}
	oldest := k.paid[0]
	k.paid = k.paid[1:]
	for _, suffix := range []string{firstReversal, secondReversal} {
		k.settle(ctx, func(ctx context.Context) error {
			_, err := k.operator.Reverse(ctx, &edgereelv1.ReverseRequest{
				Wallet: oldest.wallet, TransactionId: oldest.key + suffix, OriginalTransactionId: oldest.key, Reason: "simulation",
			})
			return err
		})
	}
}

// checkReversals finds the deposits that were reversed twice. The records must not include what a
// restore has undone, because the second reversal then rightly succeeds.
func (r *Result) checkReversals(records []history.Record) {
	applied := map[string]bool{}
	for _, record := range records {
		if record.Kind == history.KindReverse && record.Effect == history.Applied {
			applied[record.Key] = true
		}
	}
	for _, key := range slices.Sorted(maps.Keys(applied)) {
		if deposit, isSecond := strings.CutSuffix(key, secondReversal); isSecond && applied[deposit+firstReversal] {
			r.violation("duplicated reversal of deposit %s", deposit)
		}
	}
}
