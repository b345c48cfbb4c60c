package traffic

import (
	"bytes"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/recent"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/transport/connlimit"
)

// fixture is a Limiter with a manual clock.
type fixture struct {
	*Limiter
	t      testing.TB
	clock  time.Time
	logged bytes.Buffer
}

func newFixture(t testing.TB, perSecond float64, burst int, cfg config.Traffic) *fixture {
	f := &fixture{t: t, clock: time.Unix(1000, 0)}
	f.Limiter = NewLimiter(func() time.Time { return f.clock }, slog.New(slog.NewTextHandler(&f.logged, nil)))
	f.Configure(perSecond, burst, cfg.WithDefaults(0))
	return f
}

const allowed Limit = ""

func limitOf(r *Refusal) Limit {
	if r == nil {
		return allowed
	}
	return r.Limit
}

func (f *fixture) advance(by time.Duration) { f.clock = f.clock.Add(by) }

func (f *fixture) calls(call Call, want ...Limit) {
	f.t.Helper()
	for i, w := range want {
		if got := limitOf(f.Allow(call)); got != w {
			f.t.Errorf("call %d: refused by %q, want %q", i, got, w)
		}
	}
}

// logins presents a token, which is valid unless it is "forged".
func (f *fixture) logins(addr, token string, want ...Limit) {
	f.t.Helper()
	for i, w := range want {
		verified := false
		got := limitOf(f.Authenticate(netip.MustParseAddr(addr), token, func() bool { verified = true; return token != "forged" }))
		if got != w || verified != (w == allowed) {
			f.t.Errorf("login %d: refused by %q, want %q; verified: %v", i, got, w, verified)
		}
	}
}

func player(name string) Call { return Call{Operator: "acme", Player: name, Wallet: "wallet-" + name} }

func TestLimiter_CallerRate(t *testing.T) {
	f, ann := newFixture(t, 2, 3, config.Traffic{}), player("ann")
	ann.Costly = true // this limit is not weighted
	f.calls(ann, allowed, allowed, allowed, CallerRate)
	f.calls(player("bob"), allowed)
	if wait := f.Allow(ann).RetryAfter; wait != 500*time.Millisecond {
		t.Errorf("retry after %s, want the time until the next call is allowed", wait)
	}
	f.advance(500 * time.Millisecond)
	f.calls(ann, allowed, CallerRate)
	f.advance(time.Hour)
	f.calls(ann, allowed, allowed, allowed, CallerRate)
	f.advance(-time.Hour)
	f.calls(ann, CallerRate)
}

// A call that is overtaken after it has read the clock would refill its bucket twice.
func TestLimiter_ReadsTheClockUnderTheLock(t *testing.T) {
	f, locked := newFixture(t, 1, 1, config.Traffic{}), false
	f.now = func() time.Time {
		if locked = !f.mu.TryLock(); !locked {
			f.mu.Unlock()
		}
		return f.clock
	}
	if f.calls(player("ann"), allowed); !locked {
		t.Error("the clock was read without the lock")
	}
}

func TestLimiter_PlayersAndOperators(t *testing.T) {
	f := newFixture(t, 100, 100, config.Traffic{PlayerPerSecond: 1, OperatorPerSecond: 3, CostlyCallWeight: 3})
	f.calls(player("ann"), allowed, allowed, PlayerRate, PlayerRate) // the refusals cost the operator nothing
	f.calls(Call{Operator: "acme", Costly: true}, allowed, OperatorRate)
	f.calls(player("bob"), allowed, OperatorRate, OperatorRate) // and these cost the player nothing
	f.calls(Call{Operator: "acme", Urgent: true}, allowed)
	f.calls(Call{Operator: "rival", Player: "ann", Costly: true}, allowed, PlayerRate) // the weight exceeds the burst
}

func TestLimiter_Addresses(t *testing.T) {
	f := newFixture(t, 100, 100, config.Traffic{AddressPerSecond: 1})
	from := func(addr string) Call { return Call{Operator: addr, Address: netip.MustParseAddr(addr)} }
	f.calls(from("2001:db8::1"), allowed, allowed)
	f.calls(from("2001:db8::ffff:2"), AddressRate)
	f.calls(from("2001:db8:0:1::1"), allowed)
	f.calls(from("192.0.2.1"), allowed, allowed)
	f.calls(from("::ffff:192.0.2.1"), AddressRate)
	f.calls(from("192.0.2.2"), allowed)
}

func TestLimiter_ExpiredTokensHaveTheirOwnBucket(t *testing.T) {
	f, old := newFixture(t, 1, 2, config.Traffic{OperatorPerSecond: 1, BlockAfterRefusals: 1}), player("ann")
	old.Expired = true
	f.calls(old, allowed, allowed, ExpiredRate, ExpiredRate, ExpiredRate)
	f.calls(player("ann"), allowed, allowed)
}

func TestLimiter_FailedAuthentication(t *testing.T) {
	const nat = "2001:db8::1"
	f := newFixture(t, 1, 1, config.Traffic{FailedAuthPerSecond: 1, BlockAfterRefusals: 1})
	for _, token := range []string{"known", "revoked", "third"} {
		f.logins(nat, token, allowed)
	}
	f.Fail(netip.MustParseAddr(nat), "revoked")
	f.logins(nat, "forged", allowed, FailedAuthRate, FailedAuthRate, Blocked)
	f.logins(nat, "known", allowed)
	f.logins(nat, "revoked", Blocked)
	f.logins("192.0.2.1", "elsewhere", allowed)
	want := Block{Target: "2001:db8::/64", Cause: "failed_auth", Expires: f.clock.Add(5 * time.Minute), Calls: 2}
	if lifted := append(f.Lift("192.0.2.1"), f.Lift("2001:db8::99")...); len(lifted) != 1 || lifted[0] != want {
		t.Errorf("lifted %v, want %v", lifted, want)
	}
	f.logins(nat, "new", allowed)
}

func TestLimiter_BlockIsLoggedOnceAndExpires(t *testing.T) {
	f := newFixture(t, 1, 1, config.Traffic{BlockAfterRefusals: 1, BlockSeconds: 60})
	f.calls(player("ann"), allowed, CallerRate, CallerRate, Blocked, Blocked)
	f.calls(Call{Operator: "acme"}, allowed, CallerRate, CallerRate, CallerRate)
	f.advance(59 * time.Second)
	f.Configure(1, 1, f.cfg)
	f.calls(player("ann"), Blocked)
	f.advance(time.Second)
	f.calls(player("ann"), allowed)
	if log := f.logged.String(); strings.Count(log, "\n") != 1 || !strings.Contains(log, "wallet-ann") || len(f.Blocks()) != 0 {
		t.Errorf("blocks: %v, log: %s", f.Blocks(), log)
	}
}

func TestLimiter_IsBounded(t *testing.T) {
	f, busy := newFixture(t, 0.001, 1, config.Traffic{BlockAfterRefusals: 1}), Call{Operator: "busy"}
	f.calls(busy, allowed)
	for i := range 3 * recent.GenerationSize {
		call := player(fmt.Sprint(i))
		if refusal := f.Allow(call); refusal != nil {
			t.Fatalf("new caller %d: %v", i, refusal)
		}
		if i%32 == 0 {
			f.calls(call, CallerRate, CallerRate)
			f.calls(busy, CallerRate) // a caller that keeps calling is not forgotten
		}
	}
	if buckets, blocks := f.callers.Len(), len(f.Blocks()); buckets > 2*recent.GenerationSize || blocks != maxBlocks {
		t.Errorf("%d buckets and %d blocks", buckets, blocks)
	}
}

func TestConnections(t *testing.T) {
	refused := 0
	c := connlimit.New(connlimit.HTTP, func(connlimit.Error) { refused++ })
	c.Configure(ConnectionLimits(3, 1, Proxies{netip.MustParsePrefix("10.0.0.0/8")}))
	var releases []func()
	var got []bool
	for _, addr := range []string{"2001:db8::1", "2001:db8::2", "10.0.0.1", "10.0.0.1", "192.0.2.1"} {
		release, ok := c.Admit(&net.TCPAddr{IP: net.ParseIP(addr)})
		if got = append(got, ok); ok {
			releases = append(releases, release)
		}
	}
	for _, release := range releases {
		release()
	}
	if fmt.Sprint(got) != "[true false true true false]" || refused != 2 || c.Check(&net.TCPAddr{IP: net.ParseIP("2001:db8::1")}) != nil {
		t.Errorf("admitted %v, counted %d refusals", got, refused)
	}
}
