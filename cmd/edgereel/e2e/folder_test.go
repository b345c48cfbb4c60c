//go:build unix

package e2e

import (
	"encoding/json"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// kept is what a program said of its folder before it was stopped: every wallet,
// and keys with the answers they were given.
type kept struct {
	Wallets []walletView `json:"wallets"`
	Keys    []keptKey    `json:"keys"`
	// RevokedToken is empty for v0.1.0, which had no revocations.
	RevokedToken string `json:"revoked_token,omitempty"`

	// These fields are empty before v0.3.0.
	AddedShards int `json:"added_shards,omitempty"`
	// Reads also hold in a restored cluster, ClusterReads only in the original one, and
	// Reports need the analytics service.
	Reads        []keptRead `json:"reads,omitempty"`
	ClusterReads []keptRead `json:"cluster_reads,omitempty"`
	Reports      []keptRead `json:"reports,omitempty"`
	// Events holds the lines of `ledger follow` by event id.
	Events map[string]any `json:"events,omitempty"`

	// These fields are empty before v0.4.0. OwedWin is the outbox's only item, and Lineage is
	// that of `backup list`.
	OwedWin json.RawMessage `json:"owed_win,omitempty"`
	Lineage []lineageRow    `json:"lineage,omitempty"`
}

// keptKey is a request that has its answer. Who has a player is that player's.
type keptKey struct {
	Kind   string          `json:"kind"`
	Player string          `json:"player,omitempty"`
	Wallet string          `json:"wallet"`
	Asked  json.RawMessage `json:"asked"`
	Answer json.RawMessage `json:"answer"`
}

// asker repeats keys, each as who asked first.
type asker struct {
	c       *cluster
	players map[string]*client.Player
}

func (a *asker) player(name, wallet string) *client.Player {
	a.c.t.Helper()
	if a.players[wallet] == nil {
		token, err := a.c.client.Operator(a.c.file.OperatorToken).IssuePlayerToken(a.c.t.Context(), &edgereelv1.IssuePlayerTokenRequest{
			Player: name, Wallet: wallet, TtlSeconds: 3600,
		})
		if err != nil {
			a.c.t.Fatal(err)
		}
		a.players[wallet] = a.c.client.Player(token.GetToken(), wallet)
	}
	return a.players[wallet]
}

// ask sends a request and gives its answer without the node that gave it.
func (a *asker) ask(k *keptKey) json.RawMessage {
	t, operator := a.c.t, a.c.client.Operator(a.c.file.OperatorToken)
	t.Helper()
	var answer proto.Message
	var err error
	switch k.Kind {
	case "deposit":
		answer, err = operator.Deposit(t.Context(), decoded(t, k.Asked, &edgereelv1.DepositRequest{}))
	case "withdraw":
		answer, err = operator.Withdraw(t.Context(), decoded(t, k.Asked, &edgereelv1.WithdrawRequest{}))
	case "reverse":
		answer, err = operator.Reverse(t.Context(), decoded(t, k.Asked, &edgereelv1.ReverseRequest{}))
	case "play":
		answer, err = a.player(k.Player, k.Wallet).Play(t.Context(), decoded(t, k.Asked, &edgereelv1.PlayRequest{}))
	case "close":
		answer, err = a.player(k.Player, k.Wallet).CloseSession(t.Context(), decoded(t, k.Asked, &edgereelv1.CloseSessionRequest{}).GetSession())
	default:
		t.Fatalf("key of kind %q", k.Kind)
	}
	if err != nil {
		t.Fatalf("%s %s: %v", k.Kind, k.Asked, err)
	}
	if position := answer.ProtoReflect().Descriptor().Fields().ByName("position"); position != nil {
		answer.ProtoReflect().Get(position).Message().Interface().(*edgereelv1.Position).Node = ""
	}
	return encoded(t, answer)
}

func decoded[T proto.Message](t *testing.T, text json.RawMessage, into T) T {
	t.Helper()
	if err := protojson.Unmarshal(text, into); err != nil {
		t.Fatal(err)
	}
	return into
}

func encoded(t *testing.T, m proto.Message) json.RawMessage {
	t.Helper()
	text, err := protojson.MarshalOptions{EmitUnpopulated: true}.Marshal(m)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// has says whether an answer has all that an earlier program's had; it may say more.
func has(now, before json.RawMessage) bool {
	var a, b any
	return json.Unmarshal(now, &a) == nil && json.Unmarshal(before, &b) == nil && covers(a, b)
}

func covers(now, before any) bool {
	was, ok := before.(map[string]any)
	if !ok {
		return reflect.DeepEqual(now, before)
	}
	is, ok := now.(map[string]any)
	if !ok {
		return false
	}
	for name, value := range was {
		if name == "repeat" {
			value = true // the response to a retry is marked as such (PROTOCOL 11)
		}
		if !covers(is[name], value) {
			return false
		}
	}
	return true
}

func (c *cluster) views(wallets []string) []walletView {
	c.t.Helper()
	views := make([]walletView, len(wallets))
	for i, id := range wallets {
		c.ask(&views[i], "wallet", "show", id)
	}
	return views
}

// TestOpensEarlierFolders goes on with what earlier programs left: every wallet, session
// and round is there, every key has its answer, before and after the ledger's newest
// version is active, and the ledger verifies with what is played then.
func TestOpensEarlierFolders(t *testing.T) {
	tier.CI(t)
	program(t)
	// The jackpots of v0.5.0 and v0.6.0 have cap rules of their own.
	released.Together(t, startedReleases(released.V010, released.V050, released.V060), func(t *testing.T, r released.Release) {
		dir, k := unpackFolder(t, storedFolder(t, r))
		if r == released.V050 {
			k.forgetCapRule()
		}
		if !r.Before(released.V040) && len(bookingsOf(t, dir, k.owedWin(t))) > 0 {
			t.Fatal("the stored casino has already booked the win in the outbox")
		}
		c := startCluster(t, dir)
		c.shards = 3 + k.AddedShards
		c.keeps(k)
		c.awaitActivation()
		c.awaitExpiry(k)
		c.keeps(k)
		goOn(c, k)
		resumed := c.play(90, 3)
		resumed.aged = k.agedSessions()
		c.verify(resumed, resumed.finish(0))
		h := &hosts{cluster: c}
		if !r.Before(released.V040) {
			h.expectDelivered(k.owedWin(t))
			h.expectProofs(dir, "consistent")
			h.expectLineage(dir, k.Lineage) // the target was empty, so the voters have written their own records to it
		}
		if !r.Before(released.V060) {
			h.expectTranslatedTerms()
			h.expectPotsContinue()
		}
		if !r.Before(released.V050) {
			h.expectJackpots(r)
		}
		if r == released.V060 {
			h.expectSwitchIsShownFirst()
		}
		c.stop()
	})
}

// storedFolder returns the tarball of a release's data directory, however it is compressed.
func storedFolder(t *testing.T, r released.Release) string {
	t.Helper()
	tarballs, err := filepath.Glob(string(storedBy(r)) + ".tar.*")
	if err != nil || len(tarballs) != 1 {
		t.Fatalf("the release has the tarballs %q: %v", tarballs, err)
	}
	return tarballs[0]
}

// unpackFolder unpacks a data directory, and returns its path and what it must contain.
func unpackFolder(t *testing.T, tarball string) (dir string, k *kept) {
	t.Helper()
	dir = t.TempDir()
	unpack(t, tarball, dir)
	movePorts(t, dir)
	k = released.Read[*kept](t, filepath.Join(dir, "kept.json"))
	if len(k.Wallets) == 0 || len(k.Keys) == 0 {
		t.Fatalf("%s records %d wallets and %d keys", tarball, len(k.Wallets), len(k.Keys))
	}
	return dir, k
}

// keeps checks that nothing of what a folder held is lost or otherwise.
func (c *cluster) keeps(k *kept) {
	c.t.Helper()
	if len(k.Reads) > 0 {
		c.expectReads(slices.Concat(k.Reads, k.ClusterReads))
		c.expectEvents(k.Events)
	}
	if k.RevokedToken != "" {
		s := newScript(c)
		s.names["former"] = k.RevokedToken
		if _, response := s.call(question{call: "ClusterService/Status", as: "former", body: `{}`}); !strings.Contains(response, "token_revoked") {
			c.t.Errorf("the revoked token gets the response %s", response)
		}
	}
	var wallets []string
	for _, v := range k.Wallets {
		wallets = append(wallets, v.Wallet)
	}
	for i, now := range c.views(wallets) {
		if !reflect.DeepEqual(now, c.afterExpiry(k, k.Wallets[i], now.WalletSeq)) {
			c.t.Errorf("wallet is  %+v\nit was %+v", now, k.Wallets[i])
		}
	}
	a := &asker{c: c, players: map[string]*client.Player{}}
	for i := range k.Keys {
		key := &k.Keys[i]
		if key.Kind != "play" && key.Kind != "close" && k.age() > 123*24*time.Hour {
			continue // transaction ids answer for 124 days
		}
		if !has(a.ask(key), key.Answer) {
			c.t.Errorf("%s %s is answered %s\nfirst it was %s", key.Kind, key.Asked, a.ask(key), key.Answer)
		}
	}
}

// afterExpiry returns a stored wallet as it should be at walletSeq. The only change allowed is
// that the leader has closed an old session without a round, as the statement must show.
func (c *cluster) afterExpiry(k *kept, stored walletView, walletSeq uint64) walletView {
	c.t.Helper()
	if walletSeq == stored.WalletSeq {
		return stored
	}
	statement, err := c.client.Operator(c.file.OperatorToken).GetStatement(c.t.Context(), &edgereelv1.GetStatementRequest{Wallet: stored.Wallet, NewestFirst: true, Limit: 8})
	if err != nil {
		c.t.Fatal(err)
	}
	want := stored
	want.Sessions = stored.Sessions[:0:0]
	for _, s := range stored.Sessions {
		closed := slices.ContainsFunc(statement.GetLines(), func(l *edgereelv1.StatementLine) bool {
			return l.GetKind() == "close_session" && l.GetActor() == "system:expiry" && l.GetSession() == s.Session && l.GetWalletSeq() <= walletSeq
		})
		if closed && s.OpenRound == nil && slices.Contains(k.agedSessions(), s.Session) {
			want.WalletSeq++
		} else {
			want.Sessions = append(want.Sessions, s)
		}
	}
	return want
}

// awaitExpiry waits until the leaders have closed the old sessions without a round.
func (c *cluster) awaitExpiry(k *kept) {
	c.t.Helper()
	if k.age() < 25*time.Hour {
		return
	}
	for _, stored := range k.Wallets {
		poll.Until(c.t, "an expired session of "+stored.Wallet+" is still open", time.Minute, func() bool {
			now, err := c.client.Operator(c.file.OperatorToken).GetWallet(c.t.Context(), stored.Wallet, false)
			return err == nil && !slices.ContainsFunc(now.GetWallet().GetSessions(), func(s *edgereelv1.Session) bool { return s.GetOpenRound() == nil })
		})
	}
}

// age is how long ago the folder was written. Nodes run on today's clock.
func (k *kept) age() time.Duration {
	var first struct {
		Position struct {
			ShardTimeMS int64 `json:"shardTimeMs,string"`
		} `json:"position"`
	}
	_ = json.Unmarshal(k.Keys[0].Answer, &first)
	return time.Since(time.UnixMilli(first.Position.ShardTimeMS))
}

// agedSessions lists the folder's sessions once they may take no new round.
func (k *kept) agedSessions() (sessions []string) {
	if k.age() < 23*time.Hour {
		return nil
	}
	for _, w := range k.Wallets {
		for _, s := range w.Sessions {
			sessions = append(sessions, s.Session)
		}
	}
	return sessions
}

// goOn plays every open round of a folder to its end.
func goOn(c *cluster, k *kept) {
	t := c.t
	t.Helper()
	a := &asker{c: c, players: map[string]*client.Player{}}
	ended := 0
	for _, key := range k.Keys {
		if key.Kind != "close" {
			continue
		}
		session, err := a.player(key.Player, key.Wallet).Sit(t.Context(), releasedGame, "luck")
		if err != nil {
			t.Fatal(err)
		}
		for ; session.OpenRound() != nil; ended++ {
			for session.OpenRound() != nil {
				if _, err := session.Play(t.Context(), client.Bet{Action: 1}); err != nil {
					t.Fatal(err)
				}
			}
		}
		if _, err := session.Close(t.Context()); err != nil {
			t.Error(err)
		}
	}
	if ended == 0 {
		t.Error("no round was open")
	}
}

// movePorts gives a folder other ports: its own may be taken here. They lie below the
// range that outgoing connections take theirs from.
func movePorts(t *testing.T, dir string) {
	t.Helper()
	type ports struct {
		Public int `json:"public"`
		Admin  int `json:"admin"`
	}
	path := filepath.Join(dir, "dev.json")
	var state map[string]any
	if err := json.Unmarshal(readFile(t, path), &state); err != nil {
		t.Fatal(err)
	}
	base, err := provision.FreePorts(6)
	if err != nil {
		t.Fatal(err)
	}
	state["ports"] = []ports{{base, base + 1}, {base + 2, base + 3}, {base + 4, base + 5}}
	out, err := json.Marshal(state)
	if err != nil {
		t.Fatal(err)
	}
	write(t, path, out)
}
