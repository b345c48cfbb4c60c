package experiment

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	"github.com/edgereel/edgereel/chaos/internal/undone"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/chaos/testcasino"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

// Seamless compares the books of the casino's wallet with the ledger.
type Seamless struct {
	Rounds int `json:"rounds"`
	// Cancellations counts the bets that the cluster cancelled, and Refunds those of them that
	// the casino had debited.
	Cancellations int `json:"cancellations"`
	Refunds       int `json:"refunds"`
	// DifferenceMinor is what the casino has given the players, minus what the ledger has.
	DifferenceMinor int64 `json:"difference_minor"`
	// Differences describes each round or bet on which the two disagree.
	Differences []string `json:"differences"`
	// OutboxItems is the number of wins and cancellations that were never delivered.
	OutboxItems int64 `json:"outbox_items"`
	// WalletFaults counts the requests that met each kind of fault.
	WalletFaults map[string]int `json:"wallet_faults"`
}

// casinoBooks returns nil if the run saved none.
func (f runDir) casinoBooks() (*casinoBooks, error) {
	books := &casinoBooks{}
	if err := f.readJSON(casinoFile, &books.Schema, books); errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // most runs have no casino
	} else if err != nil {
		return nil, err
	}
	return books, nil
}

func (e *evidence) compareCasino(ctx context.Context) (*Seamless, error) {
	ledger, err := testcasino.ReadLedger(ctx, e.copies)
	if err != nil {
		return nil, err
	}
	books := *e.casino
	books.Entries = undone.SetAside(e.timeline.Losses, ledger, books.Entries, e.timeline.PlayerShards)
	return newSeamless(ledger, &books), nil
}

func newSeamless(ledger *testcasino.Ledger, books *casinoBooks) *Seamless {
	c := ledger.Compare(books.Entries)
	return &Seamless{
		Rounds: c.Rounds, Cancellations: c.Cancellations, Refunds: c.Refunds, DifferenceMinor: c.DifferenceMinor, Differences: c.Differences,
		OutboxItems: books.OutboxItems, WalletFaults: books.Faults,
	}
}

// doubts lists the reasons why a run of s must not pass. c is nil if nothing was compared.
func (c *Seamless) doubts(s *scenario.Scenario) (found []doubt) {
	add := func(v Verdict, format string, args ...any) {
		found = append(found, doubt{v, fmt.Sprintf(format, args...)})
	}
	switch {
	case !s.Load.Seamless:
		return nil
	case c == nil:
		add(Aborted, "the casino's books were not compared with the ledger")
		return found
	case c.Rounds == 0:
		add(Aborted, "the ledger has no round of a seamless wallet")
	}
	if c.OutboxItems > 0 {
		add(MoneyBroken, "%d items never left the outbox, although the casino's wallet was healthy", c.OutboxItems)
	}
	if len(c.Differences) > 0 {
		add(MoneyBroken, "the casino's books and the ledger differ in %d rounds, by %d minor units in all: %s", len(c.Differences), c.DifferenceMinor, c.Differences[0])
	}
	if !slices.ContainsFunc(s.Method, func(step scenario.Step) bool { return step.Fault == faultWallet }) {
		return found
	}
	for _, fault := range sandbox.AllFaults() {
		if c.WalletFaults[string(fault)] == 0 {
			add(Aborted, "no call to the casino's wallet met the fault %s; make %s last longer", fault, faultWallet)
		}
	}
	if c.Refunds == 0 {
		add(Aborted, "no debited bet was cancelled; make %s last longer", faultWallet)
	}
	return found
}
