package check

import (
	"errors"
	"math"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/wallet"
)

func TestRules_CoverEveryJournaledKind(t *testing.T) {
	for number := range math.MaxUint8 + 1 {
		kind := wallet.Kind(number)
		_, err := wallet.DecodeOp([]byte{byte(kind)})
		journaled := !errors.Is(err, wallet.ErrUnsupported) && kind != wallet.KindRead && kind != wallet.KindChecked
		if _, covered := rules[kind]; covered != journaled {
			t.Errorf("%s: journaled = %t, has a row in kinds.go = %t", kind, journaled, covered)
		}
	}
}

// Removing a rule simulates an operation that was added to the ledger only. The test changes
// the table, so it must not run in parallel.
func TestCheckers_FailOnAnUnknownKind(t *testing.T) {
	w := newWorld(t, 5, 2).run(50)
	defer func(r rule) { rules[wallet.KindDeposit] = r }(rules[wallet.KindDeposit])
	delete(rules, wallet.KindDeposit)
	const want = "no rule for operation deposit"

	var err error
	reader := NewChainReader(3, 1)
	for i := 0; i < len(w.journal) && err == nil; i++ {
		_, err = reader.Read(&w.journal[i])
	}
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("reading the journal returned %v", err)
	}

	ledger := NewLedger(nil)
	ledger.Add(&Fact{Kind: wallet.KindDeposit, Wallet: "w"})
	if problems := ledger.Problems(); len(problems) != 1 || !strings.Contains(problems[0].Detail, want) {
		t.Errorf("the ledger reported %v", problems)
	}
}
