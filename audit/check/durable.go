package check

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/wallet"
)

func compareProblems(a, b Problem) int {
	return cmp.Or(cmp.Compare(a.Check, b.Check), cmp.Compare(a.Wallet, b.Wallet), cmp.Compare(a.Shard, b.Shard),
		cmp.Compare(a.Seq, b.Seq), cmp.Compare(a.Key, b.Key), cmp.Compare(a.Detail, b.Detail))
}

// Acknowledged returns the number of acknowledged writes in the history, counting each
// idempotency key once. The ledger must contain all of them.
func (e *Evidence) Acknowledged() int {
	counted, n := make([]bool, len(e.facts)), 0
	for i := range e.records {
		if r := &e.records[i]; r.Mutating() && r.Effect == history.Applied && !counted[e.key[i]] {
			counted[e.key[i]] = true
			n++
		}
	}
	return n
}

// Durable checks that each acknowledged operation is in the ledger, with the position
// and amounts that the client was told. It also checks that rejected operations are
// not in the ledger. It skips that second check if another attempt with the same
// idempotency key was acknowledged or has an unknown outcome.
func (e *Evidence) Durable() []Problem {
	attempted := e.mayHaveTakenEffect()
	var problems []Problem
	for i := range e.records {
		r, facts := &e.records[i], e.facts[e.key[i]]
		if !r.Mutating() || r.Effect == history.Unknown {
			continue
		}
		switch {
		case r.Effect == history.Applied && len(facts) == 0:
			problems = append(problems, problem(Missing, r, "acknowledged, but not in the journal"))
		case r.Effect == history.Applied:
			if why := differs(r, facts[0]); why != "" {
				problems = append(problems, problem(Mismatched, r, why))
			}
		case len(facts) > 0 && !attempted[e.key[i]] && sameBody(r, facts[0]):
			problems = append(problems, problem(Mismatched, r, fmt.Sprintf("%s (%s), but in the journal at %d", r.Effect, r.Code, facts[0].Seq)))
		}
	}
	slices.SortFunc(problems, compareProblems)
	return problems
}

func problem(check string, r *history.Record, detail string) Problem {
	return Problem{Check: check, Wallet: r.Wallet, Key: r.Key, Shard: r.Shard, Seq: r.ShardSeq, Detail: detail}
}

// sameBody reports whether the rejected request r and the journaled operation f are
// one operation, rather than two that share an idempotency key.
func sameBody(r *history.Record, f *Fact) bool {
	return !f.isUnrecorded() && r.Code != "key_reused" && r.StakeMinor == f.StakeMinor && r.AmountMinor == f.AmountMinor
}

// differs compares what the client recorded (r) with what the journal holds (f). It
// describes the first difference, or returns "".
func differs(r *history.Record, f *Fact) string {
	if r.Kind == history.KindOpenWallet {
		return "" // a retry returns the wallet's current state
	}
	if got := rules[f.Kind].history; got == "" || got != r.Kind {
		return fmt.Sprintf("the journal holds a %s under this key", f.Kind)
	}
	if f.isClaim() {
		if f.prize.payment == nil {
			return "acknowledged, but the journal has no payment of its jackpot claim"
		}
		f = f.withPayment()
	}
	if why := numbersDiffer(r, f); why != "" {
		return why
	}
	if why := textsDiffer(r, f); why != "" {
		return why
	}
	if r.AmountMinor != f.AmountMinor && f.Kind != wallet.KindReverse {
		return fmt.Sprintf("acknowledged with amount %d, the journal says %d", r.AmountMinor, f.AmountMinor)
	}
	return ""
}

// numbersDiffer and textsDiffer describe the first field that differs, or return "".
// They run for every operation, so they do not allocate if everything matches.
func numbersDiffer(r *history.Record, f *Fact) string {
	type place struct {
		name      string
		got, want int64
	}
	places := [...]place{
		{"shard", int64(r.Shard), int64(f.Shard)},
		{"epoch", int64(r.Epoch), int64(f.Epoch)},
		{"shard sequence", int64(r.ShardSeq), int64(f.Seq)},
		{"wallet sequence", int64(r.WalletSeq), int64(f.WalletSeq)},
		{"balance", r.BalanceMinor, f.BalanceMinor},
		{"stake", r.StakeMinor, f.StakeMinor},
		{"win", r.WinMinor, f.WinMinor},
		{"cost", r.CostMinor, f.CostMinor},
		{"round win", r.RoundWinMinor, f.RoundWinMinor},
		{"step", int64(r.Step), int64(f.Step)},
		{"carry", cmp.Or(r.CarryFraction, f.fractions().Fraction), f.fractions().Fraction}, // older clients do not record it
		{"jackpot prize", cmp.Or(r.PrizeMinor, f.prizeMinor()), f.prizeMinor()},            // nor this, but it is part of the win
	}
	told := places[:]
	if omitsBalance(r) {
		told = places[:4]
	} else if r.Kind != history.KindPlay {
		told = places[:6]
	}
	for _, p := range told {
		if p.got != p.want {
			return fmt.Sprintf("acknowledged with %s %d, the journal says %d", p.name, p.got, p.want)
		}
	}
	return ""
}

func textsDiffer(r *history.Record, f *Fact) string {
	const differs = "acknowledged with %s %q, the journal says %q"
	none := f.ModuleDigest.IsZero() // no module ran, so the response has neither digest
	// The shard hash covers a draws digest that was withheld (PROTOCOL 59).
	withheld := f.RoundOpen && r.DrawsDigest == ""
	digests := [...]struct {
		name, got string
		want      wallet.Hash
		none      bool
	}{{"shard hash", r.ShardHash, f.Hash, false}, {"module digest", r.ModuleDigest, f.ModuleDigest, none}, {"draws digest", r.DrawsDigest, f.DrawsDigest, none || withheld}}
	told := digests[:1]
	if r.Kind == history.KindPlay {
		told = digests[:]
	}
	for _, d := range told {
		if !matchesDigest(d.got, d.want, d.none) {
			return fmt.Sprintf(differs, d.name, d.got, d.want)
		}
	}
	switch {
	case r.Kind != history.KindPlay:
		return ""
	case r.RoundOpen != f.RoundOpen:
		return fmt.Sprintf("acknowledged with open round %t, the journal says %t", r.RoundOpen, f.RoundOpen)
	case r.Round != f.Round:
		return fmt.Sprintf(differs, "round", r.Round, f.Round)
	case r.CasinoRound != f.CasinoRound:
		return fmt.Sprintf(differs, "casino round", r.CasinoRound, f.CasinoRound)
	case r.Incident != f.Incident:
		return fmt.Sprintf(differs, "incident", r.Incident, f.Incident)
	}
	return ""
}

// matchesDigest reports whether the string is the hex encoding of the digest. If the
// last argument is true, no digest is expected, and it reports whether the string is
// empty.
func matchesDigest(text string, digest wallet.Hash, none bool) bool {
	if none {
		return text == ""
	}
	var digits [2 * len(digest)]byte
	hex.Encode(digits[:], digest[:])
	return text == string(digits[:])
}

// SameResults reports each idempotency key that was acknowledged more than once with
// different results.
func (e *Evidence) SameResults() []Problem {
	first := make([]*history.Record, len(e.facts))
	var problems []Problem
	for i := range e.records {
		r := &e.records[i]
		if !r.Mutating() || r.Effect != history.Applied || r.Kind == history.KindOpenWallet {
			continue
		}
		before := first[e.key[i]]
		if before == nil {
			first[e.key[i]] = r
			continue
		}
		if core(r) != core(before) {
			problems = append(problems, problem(Conflicting, r, fmt.Sprintf("acknowledged twice with different results, at sequence %d and at %d", before.ShardSeq, r.ShardSeq)))
		}
	}
	slices.SortFunc(problems, compareProblems)
	return problems
}

// core returns a copy of r without the fields that may differ between retries of one
// operation.
func core(r *history.Record) history.Record {
	c := *r
	c.CallNS, c.ReturnNS, c.Node, c.Attempts, c.Player, c.Code = 0, 0, "", 0, "", ""
	if c.RoundOpen { // only one response may have had the digest, which the shard hash covers
		c.DrawsDigest, c.DrawsWithheld = "", false
	}
	return c
}

// NoInvention reports ledger operations that no client requested. It checks only the
// wallets that appear in the history, and ignores operations before a wallet's first
// history record. The result is valid only if no other client used these wallets while
// the history was recorded.
func (e *Evidence) NoInvention() []Problem {
	since := map[string]uint64{}
	for i := range e.records {
		r := &e.records[i]
		if r.Effect != history.Applied {
			continue
		}
		begin := r.WalletSeq
		if r.Kind == history.KindRead {
			begin++ // a read has no journal entry, so start at the next sequence
		}
		if at, ok := since[r.Wallet]; !ok || begin < at {
			since[r.Wallet] = begin
		}
	}
	return e.invented(func(f *Fact) bool {
		begin, ok := since[f.Wallet]
		return ok && f.WalletSeq >= begin
	})
}

// NoInventionSinceOpening is a stricter form of NoInvention, for a history that covers
// its wallets from their creation. Every journaled client operation must have a
// history record, except the operation that opened the wallet.
func (e *Evidence) NoInventionSinceOpening() []Problem {
	return e.invented(func(f *Fact) bool { return f.Class != classWallet })
}

// invented reports the journaled operations that pass the given filter but have no
// history record.
func (e *Evidence) invented(counts func(*Fact) bool) []Problem {
	var problems []Problem
	for _, facts := range e.ledger.facts {
		if _, tried := e.present[facts[0]]; tried {
			continue
		}
		for _, f := range facts {
			if counts(f) && !f.isUnrecorded() {
				problems = append(problems, Problem{
					Check: Invented, Wallet: f.Wallet, Key: f.Key, Shard: f.Shard, Seq: f.Seq,
					Detail: fmt.Sprintf("a %s that no client requested", f.Kind),
				})
			}
		}
	}
	slices.SortFunc(problems, compareProblems)
	return problems
}
