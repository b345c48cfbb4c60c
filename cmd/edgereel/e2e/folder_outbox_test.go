//go:build unix

package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/poll"
)

// sandboxDir holds the books of a dev cluster's seamless casino.
const sandboxDir = "dev-wallet"

// leaveWinInOutbox plays a seamless round whose win is delivered, and one whose win is not,
// because the voters get a wrong key in mid-round. The next start of dev replaces the key.
func leaveWinInOutbox(h *hosts, s *script) *edgereelv1.OutboxItem {
	s.names["casino_token"] = strings.TrimSpace(string(readFile(h.t, filepath.Join(h.dir, sandboxDir, "demo-eu.token"))))
	s.askAndKeep(question{
		call: "OperatorService/IssuePlayerToken", as: "casino", keep: map[string]string{"player": "answer.token"},
		body: `{"player":"demo-eu","wallet":"$seamless","casino_token":"$casino_token","ttl_seconds":3600}`,
	})
	session, err := h.client.Player(s.names["player"], s.names["seamless"]).Sit(h.t.Context(), releasedGame, "luck")
	h.must(err)
	play := func(bet client.Bet) {
		_, err := session.Play(h.t.Context(), bet)
		h.must(err)
	}
	for _, delivered := range []bool{true, false} {
		play(client.Bet{Mode: "buy", StakeMinor: 100})
		if !delivered {
			h.awaitEmptyOutbox()
			write(h.t, filepath.Join(h.dir, sandboxDir, "key"), []byte("outdated\n"))
			for _, node := range h.others("") {
				h.ok(h.runAny("node", "reload", "--config", h.path(node, "node.yaml")))
			}
		}
		for session.OpenRound() != nil {
			play(client.Bet{Action: 1})
		}
	}
	_, err = session.Close(h.t.Context())
	h.must(err)
	items := h.sandboxOutbox()
	if len(items) != 1 || items[0].GetAmountMinor() == 0 {
		h.t.Fatalf("the outbox has %v, want one win above 0", items)
	}
	items[0].LastError = "" // it is not stored
	return items[0]
}

func (k *kept) owedWin(t *testing.T) *edgereelv1.OutboxItem {
	t.Helper()
	return decoded(t, k.OwedWin, &edgereelv1.OutboxItem{})
}

func (h *hosts) sandboxOutbox() []*edgereelv1.OutboxItem {
	h.t.Helper()
	listed, err := h.client.Operator(h.file.OperatorToken).ListOutbox(h.t.Context(), &edgereelv1.ListOutboxRequest{Operator: "demo-seamless"})
	h.must(err)
	return listed.GetItems()
}

func (h *hosts) awaitEmptyOutbox() {
	h.t.Helper()
	poll.UntilOrReport(h.t, func() string { return fmt.Sprint("the outbox has ", h.sandboxOutbox()) }, time.Minute, func() bool { return len(h.sandboxOutbox()) == 0 })
}

// bookingsOf returns the rows for an item in the books of the casino in dir.
func bookingsOf(t *testing.T, dir string, item *edgereelv1.OutboxItem) []string {
	t.Helper()
	rows := strings.Split(string(readFile(t, filepath.Join(dir, sandboxDir, "transactions.csv"))), "\n")
	return slices.DeleteFunc(rows, func(row string) bool { return !strings.Contains(row, item.GetTransactionId()) })
}

// expectDelivered checks that the casino gets a stored win with its id and its amount.
func (h *hosts) expectDelivered(win *edgereelv1.OutboxItem) {
	h.t.Helper()
	h.awaitEmptyOutbox()
	want := fmt.Sprintf(",DEPOSIT,demo-eu,%s,EUR,%d.%02d", releasedGame, win.GetAmountMinor()/100, win.GetAmountMinor()%100)
	if rows := bookingsOf(h.t, h.dir, win); len(rows) != 1 || !strings.HasSuffix(rows[0], want) {
		h.t.Errorf("the casino has booked %q, want one row that ends with %q", rows, want)
	}
}

// expectHeld checks that a restored cluster has a stored win, and holds it back.
func (h *hosts) expectHeld(win *edgereelv1.OutboxItem) {
	h.t.Helper()
	want := proto.CloneOf(win)
	want.Status = "held"
	if items := h.sandboxOutbox(); len(items) != 1 || !proto.Equal(items[0], want) {
		h.t.Errorf("the outbox has %v, want {%v}", items, want)
	}
}
