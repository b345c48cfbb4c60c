package drill_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The messages of a takeover after it has read the heads, and after it has recorded itself.
const (
	atPrompt = "Type the ID"
	atRecord = "The takeover is recorded"
)

// cues is a command's standard error. It holds the command up at a message, and calls that message's function.
type cues struct {
	log io.Writer
	at  map[string]func()
}

func (c cues) Write(text []byte) (int, error) {
	for message, act := range c.at {
		if strings.Contains(string(text), message) {
			delete(c.at, message)
			act()
		}
	}
	return c.log.Write(text)
}

// takeOverWhile is like restore with --as takeover, but lets the old hosts act in the middle of it.
func (l lost) takeOverWhile(t *testing.T, id string, at map[string]func(), flags ...string) restored {
	t.Helper()
	var out strings.Builder
	r := restored{dir: filepath.Join(t.TempDir(), id)}
	args := l.command("restore", slices.Concat(flags, []string{"--as", "takeover", "--plan", l.plan(t, id), "--out", r.dir, "--json"})...)
	if code := cli.Main(loopback.Context(t), args, strings.NewReader(id+"\n"), &out, cues{t.Output(), at}); code != 0 || len(at) > 0 {
		t.Fatalf("the takeover exits with %d, and %d messages were not printed\n%s", code, len(at), &out)
	}
	check(t, json.Unmarshal([]byte(out.String()), &r))
	return r
}

// returnDuringTakeover is a step of the model. The hosts of a serving cluster boot while its
// takeover is under way, protect a player and take a payment.
func (m *model) returnDuringTakeover() {
	m.stop()
	serving := slices.DeleteFunc(slices.Clone(m.clusters), func(c *modelCluster) bool { return c.replaced })
	from := serving[m.random.IntN(len(serving))]
	next := &modelCluster{id: fmt.Sprint("c", len(m.clusters)), circle: from.circle}
	next.dir = m.takeOverWhile(m.t, next.id, map[string]func(){
		atPrompt: func() {
			m.start(from)
			m.protect()
			m.running.deposit(m.wallets[boris], "during-"+next.id, 7)
			from.balanceMinor += 7
		},
		atRecord: m.stop,
	}, "--cluster-id", from.id).dir
	for _, c := range m.clusters {
		c.replaced = c.replaced || c.circle == next.circle
	}
	next.balanceMinor, m.clusters = from.balanceMinor, append(m.clusters, next)
	m.start(next)
	if got := m.protections(m.running); !maps.Equal(got, next.circle.protected) {
		m.t.Errorf("%s protects %v, want %v", next.id, got, next.circle.protected)
	}
	m.wantBalance()
	m.mark()
}

func TestTakeover_KeepsTheLastUploads(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l, dir := newTarget(t), t.TempDir()
		run(t, 0, "cluster", "init", "--offline", "--plan", l.plan(t, "a"), "--out", dir)
		c := startCluster(t, dir)
		excluded, wallet := c.open(anna, "us"), c.funded(boris)
		payOut := func(id string) {
			must(c.Withdraw(t.Context(), &edgereelv1.WithdrawRequest{Wallet: wallet, TransactionId: id, AmountMinor: 100, Currency: "EUR"}))(t)
		}
		c.run("backup", "now")
		c.stop()

		// The hosts return and keep running. The last payout is uploaded after the record.
		b := l.takeOverWhile(t, "b", map[string]func(){
			atPrompt: func() {
				c = startCluster(t, dir)
				c.block(anna)
				payOut("first")
			},
		})
		c.stop()
		c = startCluster(t, b.dir)
		c.wantExcluded(anna, excluded)
		if got := c.show(wallet).GetWallet().GetBalanceMinor(); got != 900 || len(b.Backup.Unread) > 0 || b.Backup.ReplacedBy != "" {
			t.Errorf("the balance is %d after %+v", got, b.Backup)
		}

		before := c.divideTime(wallet)
		l.await(t, "b")
		r := l.takeOverWhile(t, "c", map[string]func(){atPrompt: func() {
			payOut("second")
			l.await(t, "b")
			c.stop()
		}}, "--cluster-id", "b", "--time", before)
		if list := r.Undone.Payments; len(list) != 1 || list[0].TransactionID != "second" {
			t.Errorf("the undone payments are %+v", list)
		}

		ctx, interrupt := context.WithCancel(loopback.Context(t))
		defer interrupt()
		for i, act := range []func(){func() { run(t, 0, l.command("declare", "c", "--as", "takeover", "--yes")...) }, interrupt} {
			var messages strings.Builder
			out := t.TempDir()
			args := l.command("restore", "--cluster-id", "b", "--as", "takeover", "--plan", l.plan(t, fmt.Sprint("d", i)), "--out", out, "--yes")
			code := cli.Main(ctx, args, strings.NewReader(""), io.Discard, cues{&messages, map[string]func(){atRecord: act}})
			if wantEmpty(t, out); code == 0 || !strings.Contains(messages.String(), "which stops cluster b") {
				t.Errorf("an unfinished takeover exits with %d:\n%s", code, &messages)
			}
		}
	})
}
