package registry_test

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/registry"
)

// deskWithSuccession has made 1.1.0 and then 1.2.0 live, and has approved 1.3.0 and 1.4.0.
func deskWithSuccession(t *testing.T) *desk {
	t.Helper()
	d := newDesk()
	d.rules = 10
	d.must(t, "root", addKey("acme", 1))
	for n := range byte(4) {
		d.approved(t, n+1)
	}
	d.must(t, "ben", move("reels", 1, registry.Live))
	d.must(t, "ben", move("reels", 2, registry.Live))
	return d
}

// seen gives a decision the etag that its author reads now.
func (d *desk) seen(op registry.Op) registry.Op {
	var version string
	if op.Move != nil {
		version = op.Move.Version
	} else {
		version = op.ClearAlarm.Version
	}
	op.ETag = d.state.ETag(d.state.ReleaseOrRevision("reels", version))
	return op
}

// canaryFor makes the third release a canary.
func canaryFor(shareX10000 uint32) registry.Op {
	op := move("reels", 3, registry.Canary)
	op.Move.ShareX10000 = shareX10000
	return op
}

func TestETag_RefusesADecisionOnAnotherState(t *testing.T) {
	type ops = []registry.Op
	to := func(n byte, phase registry.Phase) registry.Op { return move("reels", n, phase) }
	backToFirst := to(2, registry.RolledBack)
	for name, c := range map[string]struct {
		before    ops
		decision  registry.Op
		meanwhile ops
		says      string
	}{
		"another share": {
			ops{canaryFor(500)}, canaryFor(100), ops{canaryFor(10_000)}, "cy last set it to a canary for 100%",
		},
		"another version is promoted": {nil, to(3, registry.Live), ops{to(4, registry.Live)}, "1.4.0 is live"},
		"the previous version is retired": {
			ops{to(3, registry.Live)}, to(3, registry.RolledBack), ops{to(2, registry.Retired)}, "a rollback restores 1.1.0",
		},
		"a release goes live": {nil, to(3, registry.Retired), ops{to(3, registry.Live)}, "cy last set it to live"},
		"a canary goes live": {
			ops{canaryFor(500)}, to(3, registry.RolledBack), ops{to(3, registry.Live)}, "set it to live",
		},
		"the same phase again": {
			nil, to(3, registry.Live),
			ops{canaryFor(500), to(3, registry.RolledBack), to(3, registry.Approved)},
			"cy last set it to approved",
		},
		"someone else approves": {
			ops{to(3, registry.Retired)}, to(3, registry.Approved), ops{to(3, registry.Approved)}, "set it to approved",
		},
		"a draft is pushed again": {
			ops{push(release("reels", 5))}, to(5, registry.Rejected), ops{push(release("reels", 5))}, "set it to draft",
		},
		"an alarm escalates": {
			ops{backToFirst, raise(registry.Deviates, false, 0)},
			clearAlarm("base"),
			ops{raise(registry.Overpays, true, 0)},
			"mode base is suspended",
		},
		"the previous revision is retired": {
			ops{
				revise(11), moveRevision(1, registry.Approved), moveRevision(1, registry.Live),
				revise(12), moveRevision(2, registry.Approved), moveRevision(2, registry.Live),
			},
			moveRevision(2, registry.RolledBack),
			ops{moveRevision(1, registry.Retired)},
			"a rollback restores 1.1.0",
		},
	} {
		t.Run(name, func(t *testing.T) {
			d := deskWithSuccession(t)
			for _, op := range c.before {
				if op.Move != nil {
					d.must(t, "ben", op)
				} else {
					d.must(t, "ann", op)
				}
			}
			decision := d.seen(c.decision)
			restored, err := registry.Restore(snapshot(t, d.state))
			check(t, err)
			undisturbed := &desk{state: restored, n: d.n, rules: d.rules}
			undisturbed.must(t, "ben", decision)

			for _, op := range c.meanwhile {
				d.must(t, "cy", op)
			}
			d.refused(t, "ben", decision, registry.CodeStale)
			if res := d.do("ben", decision); res.Refusal == nil || !strings.Contains(res.Refusal.Text, c.says) {
				t.Errorf("the refusal %v does not say %q", res.Refusal, c.says)
			}
		})
	}
}

func TestETag_IgnoresWhatADecisionDoesNotDependOn(t *testing.T) {
	d := deskWithSuccession(t)
	rollback := d.seen(move("reels", 2, registry.RolledBack))
	d.approved(t, 5)
	d.must(t, "cy", move("reels", 4, registry.Retired))
	d.must(t, "ann", push(release("other", 1)))
	d.must(t, "ben", rollback)
	d.phase(t, 1, registry.Live)
}

func TestETag_OnlyTheSameDecisionIsARetry(t *testing.T) {
	d := deskWithSuccession(t)
	first := d.seen(canaryFor(100))
	first.Person = "ben"
	first.Reason = "the same words"
	apply := func(op registry.Op) registry.Result {
		op.ID = op.DecisionID()
		op.Version = d.rules
		var res registry.Result
		d.state, res = d.state.Apply(&op)
		return res
	}
	if res := apply(first); res.Refusal != nil || res.Repeated {
		t.Fatalf("the first attempt: %+v", res)
	}
	d.must(t, "cy", canaryFor(200))
	if res := apply(first); !res.Repeated || d.state.Release("reels", "1.3.0").ShareX10000 != 200 {
		t.Errorf("the retry: %+v", res)
	}
	for name, change := range map[string]func(*registry.Op){
		"person": func(op *registry.Op) { op.Person = "cy" },
		"token":  func(op *registry.Op) { op.Actor = "cy" },
		"share":  func(op *registry.Op) { op.Move = canaryFor(200).Move },
	} {
		other := first
		change(&other)
		if res := apply(other); res.Refusal == nil || res.Refusal.Code != registry.CodeStale {
			t.Errorf("another %s: %+v", name, res)
		}
	}
}

// Before rules 10, a node sends the operation without its etag.
func TestETag_ARetrySpansTheActivation(t *testing.T) {
	d := newDesk()
	d.rules = 9
	d.must(t, "root", addKey("acme", 1))
	d.approved(t, 1)
	retry := d.seen(move("reels", 1, registry.Live))
	d.refused(t, "ben", retry, registry.CodeInvalid)
	retry.Person = "ben"
	retry.ID = retry.DecisionID()
	first := retry
	first.ETag = ""
	first.Version = 9
	state, res := d.state.Apply(&first)
	retry.Version = 10
	if _, again := state.Apply(&retry); res.Refusal != nil || !again.Repeated {
		t.Errorf("the first attempt: %+v, the retry: %+v", res, again)
	}
}

func TestSuccession_NamesOnlyARetiredVersionAsSkipped(t *testing.T) {
	d := deskWithSuccession(t)
	want := func(want registry.Succession) {
		t.Helper()
		if got := d.state.Succession(d.state.Release("reels", "1.1.0")); got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	d.must(t, "ben", move("reels", 3, registry.Live))
	want(registry.Succession{Live: "1.3.0", Previous: "1.2.0"})
	d.must(t, "ben", move("reels", 3, registry.RolledBack))
	want(registry.Succession{Live: "1.2.0", Previous: "1.1.0"})
	d.must(t, "ben", move("reels", 4, registry.Live))
	d.must(t, "ben", move("reels", 2, registry.Retired))
	want(registry.Succession{Live: "1.4.0", Previous: "1.1.0", Skipped: "1.2.0"})
}
