package feed

import (
	"fmt"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

func TestFollow_NewEpochHasTheLostInterval(t *testing.T) {
	const resumedMS = startMS + 86_400_000
	for version := uint8(1); version <= wallet.Version; version++ {
		l := newLedger(t, "a", version).depositUpTo(10).restoredOffline(10, "b").depositUpTo(20)
		if version == wallet.Version {
			l.depositUpTo(batchRecords + 100)
		}
		if got := l.read(auditor, fromStart()); codeOf(got.err) != "unavailable" || strings.Contains(got.kinds(), "new_epoch") {
			t.Errorf("version %d, before the first leader: %s", version, got.outline())
		}
		l.apply(&wallet.Clock{ReadingsMS: []int64{resumedMS}}, &wallet.Clock{ReadingsMS: []int64{resumedMS + 60_000}})
		for _, l.missing = range []*journal.MissingError{nil, {Range: journal.Range{First: 13, Last: 15}, WrittenOff: true}} {
			request := fromStart()
			request.After.Seq = 10
			got, want := l.read(auditor, request), fmt.Sprintf("map[cluster:b lost_from_ms:%d lost_until_ms:%d]", int64(startMS), int64(resumedMS))
			if got.err != nil {
				t.Fatal(got.err)
			}
			if details := fmt.Sprint(got.events[0].GetDetails()); details != want {
				t.Errorf("version %d: got %s, want %s", version, details, want)
			}
		}
	}
}

func TestFollow_VoidedPayments(t *testing.T) {
	l := newLedger(t, "a", wallet.Version).restoredOffline(8, "b")
	l.apply(&wallet.UndonePayment{Payment: wallet.Payment{Kind: wallet.KindWithdraw, Cash: cash("out", 70)}, Epoch: 1, Seq: 12, TimeMS: startMS + 5, MovedMinor: -70},
		&wallet.Clock{ReadingsMS: []int64{startMS + 10}})
	const voided = "2: withdraw out -70 EUR/2 at 1:12 after 5 ms"
	for operator, want := range map[string]string{"": voided, "acme": voided, "rival": ""} {
		request, got := fromStart(), ""
		request.Operator = operator
		all := l.read(auditor, request)
		for _, v := range all.responses[0].GetVoidedPayments() {
			p := v.GetPayment()
			got += fmt.Sprintf("%d: %s %s %d %s/%d at %d:%d after %d ms", v.GetVoidedByEpoch(), p.GetKind(), p.GetTransactionId(), p.GetAmountMinor(),
				p.GetCurrency(), p.GetExponent(), p.GetEpoch(), p.GetSeq(), p.GetTimeMs()-startMS)
		}
		if got != want || !strings.HasSuffix(all.kinds(), "new_epoch/") || strings.Contains(all.responses[0].String(), personal) {
			t.Errorf("operator %q got %v, want %q", operator, all.responses, want)
		}
	}
}
