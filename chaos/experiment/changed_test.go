package experiment

import (
	"encoding/hex"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/testkit/tier"
)

// change is one thing done by hand to the files of a run that passed. The verdict
// has to name it.
type change struct {
	name string
	make func(*files)
	want Verdict
	says string
}

const (
	eu, us, ap = "eu-west-1", "us-east-1", "ap-south-1"
	second     = int64(1e9)
)

var everyNode = []string{eu, us, ap}

// faultsChanged are changes of what was done to the cluster.
func faultsChanged() []change {
	return []change{
		{"no fault was made", func(f *files) {
			f.event(EventInject, func(*Event) bool { return false })
			f.event(EventHeal, func(*Event) bool { return false })
		}, Aborted, "injected 0 times"},
		{"one fault was not made", func(f *files) { f.event(EventInject, func(e *Event) bool { return e.ID != 2 }) }, Aborted, "cut planned for 3s was injected 0 times"},
		{"no events", func(f *files) { f.timeline(func(t *Timeline) { t.Events = nil }) }, NoSteadyState, "steady state"},
		{"a fault after the end", func(f *files) { f.event(EventInject, func(e *Event) bool { e.AtNS += 60 * second; return true }) }, Aborted, "not between"},
		{"a fault before the steady state", func(f *files) { f.event(EventInject, func(e *Event) bool { e.AtNS -= 4 * second; return true }) }, Aborted, "not between"},
		{"a fault twice", func(f *files) { f.event(EventInject, func(e *Event) bool { e.ID = 1; return true }) }, Aborted, "injected 2 times"},
		{"a fault that nobody planned", func(f *files) {
			f.timeline(func(t *Timeline) {
				t.Events = append(t.Events, Event{AtNS: t.EndedNS, Kind: EventInject, ID: 3, Fault: "kill", Nodes: []string{ap}})
			})
		}, Aborted, "not a fault of the scenario"},
		{"another fault", func(f *files) { f.event(EventInject, func(e *Event) bool { e.Fault = "pause"; return true }) }, Aborted, "was a pause"},
		{"a node that is none", func(f *files) {
			f.event(EventInject, func(e *Event) bool { e.Nodes = []string{"mars-1"}; return true })
		}, Aborted, "not a node of the cluster"},
		{"a follower for the leader", func(f *files) { f.event(EventInject, func(e *Event) bool { e.Nodes = []string{ap}; return true }) }, Aborted, "role=leader"},
		{"another region", func(f *files) { f.event(EventInject, func(e *Event) bool { e.Nodes = []string{eu}; return true }) }, Aborted, "region=ap-south"},
		{"a fault on nobody", func(f *files) { f.event(EventInject, func(e *Event) bool { e.Nodes = nil; return true }) }, Aborted, "affected no node"},
		{"never healed", func(f *files) { f.event(EventHeal, func(*Event) bool { return false }) }, Aborted, "healed 0 times"},
		{"healed at once", func(f *files) { f.event(EventHeal, func(e *Event) bool { e.AtNS -= 14 * second / 10; return true }) }, Aborted, "lasted"},
		{"healed elsewhere", func(f *files) { f.event(EventHeal, func(e *Event) bool { e.Nodes = []string{us}; return true }) }, Aborted, "healed on"},
		{"a cut that met no packet", func(f *files) { f.event(EventHeal, func(e *Event) bool { e.Packets = 0; return true }) }, Aborted, "no packet"},
		{"never steady", func(f *files) { f.event(EventSteady, func(*Event) bool { return false }) }, NoSteadyState, "steady state"},
		{"steady only before the faults", func(f *files) {
			first := true
			f.event(EventSteady, func(*Event) bool { was := first; first = false; return was })
		}, NoSteadyState, "before and after"},
		{"no steady state after the faults", func(f *files) {
			first := true
			f.event(EventSteady, func(e *Event) bool {
				if !first {
					e.Kind = EventNoSteady
				}
				first = false
				return true
			})
		}, SLOMissed, "after the faults"},
		{"trouble with a fault", func(f *files) {
			f.event(EventHeal, func(e *Event) bool { e.Kind, e.Text = EventTrouble, "stuck"; return true })
		}, Aborted, "stuck"},
		{"served what it had to refuse", func(f *files) {
			f.event(EventHeal, func(e *Event) bool { e.Kind, e.Text = EventNotRefused, "served"; return true })
		}, MoneyBroken, "served"},
		{"one more fault in the scenario", func(f *files) {
			f.scenario("length:", "  - {at: 4s, fault: kill, for: 500ms, select: region=us-east}\nlength:")
		}, Aborted, "injected 0 times"},
		{"a fault of a nanosecond", func(f *files) { f.scenario("for: 1500ms", "for: 1ns") }, Aborted, "too short to have an effect"},
		{"a link from a node to itself", func(f *files) { f.scenario("for: 500ms", "for: 500ms, peer: region=ap-south") }, Aborted, "same node"},
		{"held to more than it kept", func(f *files) { f.scenario("length:", "slo: {rto_max: 1ms}\nlength:") }, SLOMissed, "recovery took"},
	}
}

// copiesChanged are changes of what the replicas say.
func copiesChanged() []change {
	all := func(fn func(*told)) func(*files) { return func(f *files) { f.ledger(everyNode, fn) } }
	one := func(fn func(*told)) func(*files) { return func(f *files) { f.ledger([]string{us}, fn) } }
	return []change{
		{"a copy is missing", func(f *files) { f.remove(us) }, Aborted, "shard 1 at us-east-1 was not copied"},
		{"two copies are missing", func(f *files) { f.remove(us, ap) }, Aborted, "shard 1 at ap-south-1 was not copied"},
		{"all copies are missing", func(f *files) { f.remove(everyNode...) }, Aborted, "no ledger was copied"},
		{"a copy without shards", func(f *files) { f.replace(us, `"shards": [`, `"shards": [], "x": [`) }, "", "incomplete or corrupt ledger copy"},
		{"a copy of another node in its place", func(f *files) { f.replace(us, `"node": "us-east-1"`, `"node": "eu-west-1"`) }, Aborted, "is a duplicate"},
		{"a copy of a node that is none", func(f *files) { f.replace(us, `"node": "us-east-1"`, `"node": "mars-1"`) }, Aborted, "from an unknown node"},
		{"a shard that nobody has", func(f *files) {
			f.timeline(func(t *Timeline) { t.Cluster.Shards = append(t.Cluster.Shards, Voters{Shard: 2}) })
		}, Aborted, "no replica of shard 2"},
		{"no sums at a node", one(func(n *told) { n.head.Sums = nil }), Aborted, "no sum of its accounts"},
		{"a cent from nowhere", one(func(n *told) { n.head.Sums[0].SumMinor = 1 }), MoneyBroken, "I6"},
		{"a wallet more at a node", one(func(n *told) { n.head.Wallets++ }), MoneyBroken, "4 wallets"},
		{"an open round more at a node", one(func(n *told) { n.head.OpenRounds++ }), MoneyBroken, "open rounds"},
		{"another chain hash", one(func(n *told) { n.head.ShardHash = strings.Repeat("0", 64) }), MoneyBroken, "I8"},
		{"further than its journal", one(func(n *told) { n.head.ShardSeq++ }), MoneyBroken, "the journal ends at"},
		{"a journal that begins late", one(func(n *told) { n.head.FirstSeq, n.entries = 9, n.entries[8:] }), MoneyBroken, "begins at 9"},
		{"an entry is missing", one(func(n *told) { n.entries = slices.Delete(n.entries, 50, 51) }), MoneyBroken, "I8"},
		{"an entry twice", one(func(n *told) { n.entries = slices.Insert(n.entries, 50, n.entries[50]) }), MoneyBroken, "I8"},
		{"two entries in another order", one(func(n *told) { n.entries[50], n.entries[51] = n.entries[51], n.entries[50] }), MoneyBroken, "I8"},
		{"a changed result", one(func(n *told) { n.entries[50].Result[len(n.entries[50].Result)-1] ^= 1 }), MoneyBroken, "I8"},
		{"the end is lost everywhere", all(func(n *told) {
			last := n.entries[len(n.entries)-3]
			n.entries = n.entries[:len(n.entries)-3]
			n.head.ShardSeq, n.head.ShardHash = last.ShardSeq-1, hashBefore(last)
		}), MoneyBroken, "I4"},
		{"a damaged part", func(f *files) {
			parts, err := filepath.Glob(filepath.Join(f.dir, ledgerDir, "parts", "*"))
			f.must(err)
			content, err := os.ReadFile(parts[0])
			f.must(err)
			content[len(content)/2] ^= 1
			f.must(os.WriteFile(parts[0], content, 0o600))
		}, "", "incomplete or corrupt ledger copy"},
	}
}

// hashBefore is the chain hash in front of an entry.
func hashBefore(e *edgereelv1.JournalEntry) string { return hex.EncodeToString(e.GetPrevHash()) }

// historyChanged are changes of what the players saw.
func historyChanged() []change {
	play := func(fn func(*history.Record)) func(*files) { return func(f *files) { f.record(history.KindPlay, fn) } }
	return []change{
		{"a step is missing", func(f *files) {
			f.history(func(r []history.Record) []history.Record {
				i := f.middle(r, history.KindPlay)
				return slices.Delete(r, i, i+1)
			})
		}, MoneyBroken, "I5"},
		{"a deposit is missing", func(f *files) {
			first := true
			f.drop(func(r history.Record) bool {
				was := first && r.Kind == history.KindDeposit
				first = first && !was
				return was
			})
		}, MoneyBroken, "a deposit that no client requested"},
		{"the beginning is missing", func(f *files) { f.history(func(r []history.Record) []history.Record { return r[60:] }) }, MoneyBroken, "I5"},
		{"the end is missing", func(f *files) { f.history(func(r []history.Record) []history.Record { return r[:100] }) }, MoneyBroken, "I5"},
		{"a player is missing", func(f *files) {
			gone := ""
			f.drop(func(r history.Record) bool {
				if gone == "" {
					gone = r.Wallet
				}
				return r.Wallet == gone
			})
		}, MoneyBroken, "I5"},
		{"no records", func(f *files) { f.drop(func(history.Record) bool { return true }) }, MoneyBroken, "I5"},
		{"a line is missing, whatever it says", func(f *files) { f.timeline(func(t *Timeline) { t.Records++ }) }, Aborted, "were written"},
		{"another balance", play(func(r *history.Record) { r.BalanceMinor++ }), MoneyBroken, "balance"},
		{"another win", play(func(r *history.Record) { r.WinMinor++ }), MoneyBroken, "win"},
		{"another stake", play(func(r *history.Record) { r.StakeMinor++ }), MoneyBroken, "stake"},
		{"another price", play(func(r *history.Record) { r.CostMinor++ }), MoneyBroken, "cost"},
		{"another place", play(func(r *history.Record) { r.ShardSeq++ }), MoneyBroken, "shard sequence"},
		{"another place in the wallet", play(func(r *history.Record) { r.WalletSeq++ }), MoneyBroken, "wallet sequence"},
		{"another hash", play(func(r *history.Record) { r.ShardHash = strings.Repeat("0", 64) }), MoneyBroken, "shard hash"},
		{"another module", play(func(r *history.Record) { r.ModuleDigest = strings.Repeat("0", 64) }), MoneyBroken, "module digest"},
		{"another outcome", play(func(r *history.Record) { r.DrawsDigest = strings.Repeat("0", 64) }), MoneyBroken, "draws digest"},
		{"another round", play(func(r *history.Record) { r.Round += "0" }), MoneyBroken, "round"},
		{"another amount", func(f *files) { f.record(history.KindDeposit, func(r *history.Record) { r.AmountMinor++ }) }, MoneyBroken, "amount"},
		{"refused, but in the ledger", play(func(r *history.Record) { r.Effect, r.Code = history.NotApplied, "insufficient_funds" }), MoneyBroken, "I4"},
		{"acknowledged, but in no ledger", play(func(r *history.Record) { r.Key += "0" }), MoneyBroken, "acknowledged, but not in the journal"},
		{"two answers to one key", func(f *files) {
			f.history(func(all []history.Record) []history.Record {
				again := all[f.middle(all, history.KindPlay)]
				again.BalanceMinor -= again.CostMinor
				return append(all, again)
			})
		}, MoneyBroken, "I3"},
		{"called after it took effect", play(func(r *history.Record) { r.CallNS, r.ReturnNS = r.CallNS+2*second, r.ReturnNS+2*second }), MoneyBroken, "I1"},
		{"an answer from the past", func(f *files) {
			f.history(func(all []history.Record) []history.Record {
				old := all[f.middle(all, history.KindPlay)]
				read := history.Record{
					Schema: history.Schema, Kind: history.KindRead, Wallet: old.Wallet, Effect: history.Applied, BalanceMinor: old.BalanceMinor, WalletSeq: old.WalletSeq,
					Shard: old.Shard, CallNS: all[len(all)-1].ReturnNS + second, ReturnNS: all[len(all)-1].ReturnNS + 2*second, Attempts: 1,
				}
				return append(all, read)
			})
		}, MoneyBroken, "I10"},
		{"hardly anything acknowledged", func(f *files) {
			f.history(func(all []history.Record) []history.Record {
				for range 3 * len(all) {
					lost := all[0]
					lost.Kind, lost.Key, lost.Effect = history.KindDeposit, "never sent", history.NotAppliedRetryable
					all = append(all, lost)
				}
				return all
			})
		}, NoSteadyState, "the run is inconclusive"},
	}
}

// TestVerify_Changed makes changes one by one to the files of a run that passed, and
// wants each named.
func TestVerify_Changed(t *testing.T) {
	tier.CI(t)
	for _, c := range slices.Concat(faultsChanged(), copiesChanged(), historyChanged()) {
		t.Run(c.name, func(t *testing.T) {
			f := copyRun(t, recorded)
			c.make(f)
			r, err := Verify(t.Context(), f.dir)
			switch {
			case c.want == "" && (err == nil || !strings.Contains(err.Error(), c.says)):
				t.Errorf("%+v, %v", r, err)
			case c.want == "":
			case err != nil:
				t.Error(err)
			case r.Verdict != c.want || !slices.ContainsFunc(r.Reasons, func(why string) bool { return strings.Contains(why, c.says) }):
				t.Errorf("%s: %q", r.Verdict, r.Reasons)
			}
		})
	}
}

// TestVerify_CountsAll: a disaster has its true figures, not those of the problems
// that are listed.
func TestVerify_CountsAll(t *testing.T) {
	f := copyRun(t, recorded)
	lost, amount := 0, int64(0)
	f.history(func(all []history.Record) []history.Record {
		for i := range all {
			if r := &all[i]; r.Kind == history.KindPlay && r.Effect == history.Applied {
				r.Key, lost, amount = r.Key+"x", lost+1, amount+max(r.AmountMinor, r.CostMinor, r.WinMinor)
			}
		}
		return all
	})
	r, err := Verify(t.Context(), f.dir)
	if err != nil {
		t.Fatal(err)
	}
	if lost <= 100 || r.RPO != (RPO{lost, amount}) || len(r.Problems) != 100 {
		t.Errorf("%d operations over %d are lost, told were %+v and %d problems", lost, amount, r.RPO, len(r.Problems))
	}
	for _, i := range r.Invariants {
		if (i.ID == "I4" || i.ID == "I5") && i.Violations != lost {
			t.Errorf("%s: %d violations", i.ID, i.Violations)
		}
	}
}
