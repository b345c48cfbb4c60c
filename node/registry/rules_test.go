package registry_test

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/registry"
)

// live takes releases 1 to n live, one after the other.
func (d *desk) live(t *testing.T, n byte) {
	t.Helper()
	d.must(t, "root", addKey("acme", 1))
	for i := byte(1); i <= n; i++ {
		d.approved(t, i)
		d.must(t, "ben", move("reels", i, registry.Live))
	}
}

// TestState_RollbackLeavesAGame: whatever a person did with the version before, taking
// the live one back gives players that one, and never nothing.
func TestState_RollbackLeavesAGame(t *testing.T) {
	for name, before := range map[string][]registry.Phase{
		"replaced":        nil,
		"approved again":  {registry.Approved},
		"in canary again": {registry.Approved, registry.Canary},
	} {
		t.Run(name, func(t *testing.T) {
			d := newDesk()
			d.live(t, 2)
			for _, phase := range before {
				d.must(t, "ben", move("reels", 1, phase))
			}
			d.must(t, "ben", move("reels", 2, registry.RolledBack))
			if got := d.desired(); got != "1.1.0" {
				t.Errorf("shards should run %q, want 1.1.0", got)
			}
		})
	}
	d := newDesk()
	d.live(t, 1)
	d.approved(t, 2)
	d.must(t, "ben", move("reels", 2, registry.Canary))
	d.refused(t, "ben", move("reels", 1, registry.RolledBack), registry.CodeWrongState)
	// What a person took back in the canary does not return by itself.
	d = newDesk()
	d.live(t, 2)
	d.must(t, "ben", move("reels", 1, registry.Approved))
	d.must(t, "ben", move("reels", 1, registry.Canary))
	d.must(t, "watch", move("reels", 1, registry.RolledBack))
	d.refused(t, "ben", move("reels", 2, registry.RolledBack), registry.CodeWrongState)
}

// TestState_WhoeverPushedDoesNotApprove: a second push of the same files does not make
// the first pusher a second person.
func TestState_WhoeverPushedDoesNotApprove(t *testing.T) {
	d := newDesk()
	d.must(t, "root", addKey("acme", 1))
	d.must(t, "ann", push(release("reels", 1)))
	d.must(t, "carl", push(release("reels", 1)))
	d.must(t, "gate", d.verdict(1, true))
	d.refused(t, "ann", move("reels", 1, registry.Approved), registry.CodeSamePerson)
	d.refused(t, "carl", move("reels", 1, registry.Approved), registry.CodeSamePerson)
	d.must(t, "ben", move("reels", 1, registry.Approved))
	// v0.1.0 recorded names as they were typed.
	for n, typed := range []string{"Ann  Lee", "Ann\u00a0Lee", "ann \u2003lee "} {
		d.must(t, typed, push(release("reels", byte(n+2))))
		d.must(t, "gate", d.verdict(byte(n+2), true))
		d.refused(t, registry.Tidy(typed), move("reels", byte(n+2), registry.Approved), registry.CodeSamePerson)
	}
}

// TestState_LongHistoryIsTakenBack: a canary whose share a script widened for days can
// be taken back.
func TestState_LongHistoryIsTakenBack(t *testing.T) {
	d := newDesk()
	d.live(t, 1)
	d.approved(t, 2)
	for share := uint32(1); ; share++ {
		wider := move("reels", 2, registry.Canary)
		wider.Move.ShareX10000 = share
		if refusal := d.do("ramp", wider).Refusal; refusal != nil {
			if refusal.Code != registry.CodeTooMany {
				t.Fatal(refusal)
			}
			break
		}
	}
	d.refused(t, "ben", move("reels", 2, registry.Live), registry.CodeTooMany)
	d.must(t, "watch", move("reels", 2, registry.RolledBack))
	if got := d.desired(); got != "1.1.0" {
		t.Errorf("shards should run %q", got)
	}
}

// TestState_Overtake: after a recovery the registry goes beyond the sequence that a shard
// knows and it does not.
func TestState_Overtake(t *testing.T) {
	d := newDesk()
	d.live(t, 1)
	overtake := func(seq uint64) registry.Op {
		return registry.Op{Overtake: &registry.Overtake{Game: "reels", Seq: seq}}
	}
	d.refused(t, "node 1", overtake(1), registry.CodeStale)
	d.refused(t, "node 1", overtake(1<<40), registry.CodeInvalid)
	d.must(t, "node 1", overtake(57))
	if want := mustDesired(t, d); want.Seq != 58 || d.state.Seq() != 58 || want.Live.Version != "1.1.0" {
		t.Errorf("desired %+v at %d", want, d.state.Seq())
	}
	d.refused(t, "node 2", overtake(57), registry.CodeStale)
}

func TestOfMachine(t *testing.T) {
	for name, want := range map[string]bool{"canary-watcher": true, " Canary-Watcher": true, "node eu-west-1": true, "Node  b": true, "node": true, "nodette": false, "ann": false} {
		if registry.OfMachine(name) != want {
			t.Errorf("%q is of a machine: %t", name, !want)
		}
	}
}

// TestCheckPerson: a name that reads like another one is no second person.
func TestCheckPerson(t *testing.T) {
	for name, fine := range map[string]bool{
		"Ann Lee": true, "Zo\u00eb": true, "\u0410\u043d\u043d\u0430 Lee": true, "\u674e\u5b89": true, "node eu-west-1": true,
		"Ann Lee\u200b": false, "\u2060Ann Lee": false, "Ann Lee\u00ad": false, "\ufeffAnn Lee": false, "Ann Le\u0435": false,
		"Ann Lee\ufe0f": false, "Ann Lee\u034f": false, "Ann Lee\u3164": false, "Ann Lee\u2800": false,
	} {
		if refusal := registry.CheckPerson(name); (refusal == nil) != fine {
			t.Errorf("%q: %v", name, refusal)
		}
	}
	if got := registry.Tidy("Zoe\u0308"); got != "Zo\u00eb" {
		t.Errorf("an accent of its own is written %+q", got)
	}
	for _, name := range []string{"Ann\u00a0Lee", "Ann  Lee", " Ann\u202fLee ", "Ann\u2003Lee"} {
		if got := registry.Tidy(name); got != "Ann Lee" {
			t.Errorf("%q is written %q", name, got)
		}
	}
}

// Who pushed under an earlier build, with an accent of its own, is still the pusher.
func TestState_PusherAsTyped(t *testing.T) {
	const typed = "Zoe\u0308"
	d := newDesk()
	d.must(t, "root", addKey("acme", 1))
	d.must(t, typed, push(release("reels", 1)))
	d.must(t, "gate", d.verdict(1, true))
	approval := move("reels", 1, registry.Approved)
	approval.Person = registry.Tidy(typed)
	d.refused(t, registry.AsRecorded(d.state, &approval), approval, registry.CodeSamePerson)
}

// TestState_RulesAreRaised: the first rules hold until an operation is decided by newer
// ones, from then on those, whoever leads; snapshots keep them.
func TestState_RulesAreRaised(t *testing.T) {
	d := newDesk()
	d.rules = 0
	d.live(t, 1)
	first := string(snapshot(t, d.state))
	if !strings.HasPrefix(first, `{"version":1,"seq"`) {
		t.Errorf("a build that knows the first rules alone cannot read %.60s", first)
	}
	d.must(t, "ben", move("reels", 1, registry.RolledBack)) // nothing was before it
	d.must(t, "ben", move("reels", 1, registry.Approved))
	d.must(t, "ben", move("reels", 1, registry.Live))
	d.rules = 2
	d.must(t, "node 1", registry.Op{Found: &registry.Found{}})
	d.rules = 1
	again, err := registry.Restore(snapshot(t, d.state))
	if err != nil {
		t.Fatal(err)
	}
	d.state = again
	d.refused(t, "ben", move("reels", 1, registry.RolledBack), registry.CodeWrongState)
}

// TestState_ReturnsOfTheFirstRules: under the first rules a game could get a variant, or a
// mode of another name, that returns otherwise. What its players have now goes on, and no
// other return comes in.
func TestState_ReturnsOfTheFirstRules(t *testing.T) {
	with := func(n byte, variant, mode, rtp string) registry.Release {
		r := release("reels", n)
		r.Variant, r.Modes = variant, []registry.Mode{{Name: mode, CostX100: 100, RTP: rtp, MaxWinX: 5000}}
		return r
	}
	for name, second := range map[string]registry.Release{
		"another variant": with(2, "v94", "base", "0.94"),
		"a renamed mode":  with(2, "", "standard", "0.94"),
	} {
		for _, phase := range []registry.Phase{registry.Live, registry.RolledBack} {
			t.Run(name+", "+string(phase), func(t *testing.T) {
				d := newDesk()
				d.rules = 1
				d.live(t, 1)
				d.must(t, "ann", push(second))
				d.must(t, "gate", d.verdict(2, true))
				now, other := release("reels", 3), second
				for _, to := range []registry.Phase{registry.Approved, registry.Canary, phase} {
					d.must(t, "ben", move("reels", 2, to))
				}
				if phase == registry.Live {
					now, other = second, release("reels", 3)
				}
				now.Version, other.Version = "1.3.0", "1.4.0"
				d.rules = 2
				d.must(t, "node 1", registry.Op{Found: &registry.Found{}})
				d.refused(t, "ann", push(other), registry.CodeRTPChanged)
				d.must(t, "ann", push(now))
				d.must(t, "gate", d.verdict(3, true))
				d.must(t, "ben", move("reels", 3, registry.Approved))
				d.must(t, "ben", move("reels", 3, registry.Live))
			})
		}
	}
}
