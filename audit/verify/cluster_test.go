package verify

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect/v2"
	"go.uber.org/goleak"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/tree"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// copyOf is one node's copy of the shard: a real state machine and a journal in
// memory.
type copyOf struct {
	shard   *wallet.Shard
	records []journal.Record
	scanErr error // returned by Scan, if set
	scanned int   // the number of records that Scan has read
	got     int   // the number of calls of Get
	// unreadable is a range that Get and Scan refuse with unreadErr.
	unreadable journal.Range
	unreadErr  error
	tree       *tree.Tree
	boundary   journal.Boundary
	forged     bool // the head takes its hash from the journal
}

func (c *copyOf) Boundary() journal.Boundary { return c.boundary }

func (c *copyOf) View(fn func(*wallet.Shard)) { fn(c.shard) }

func (c *copyOf) Sums() (wallet.Head, []wallet.Sum, error) {
	sums, err := c.shard.Sums()
	head := c.shard.Head()
	if c.forged {
		_, head.Hash = c.Last()
	}
	return head, sums, err
}

func (c *copyOf) Get(seq uint64) (journal.Record, error) {
	if seq == 0 || seq > uint64(len(c.records)) {
		return journal.Record{}, journal.ErrNotFound
	}
	if c.got++; c.unreadable.First <= seq && seq <= c.unreadable.Last {
		return journal.Record{}, c.unreadErr
	}
	return c.records[seq-1], nil
}

func (*copyOf) SegmentRecords() uint32 { return 8 }

func (c *copyOf) Scan(from, to uint64, fn func(journal.Record) error) error {
	if c.scanErr != nil {
		return c.scanErr
	}
	for seq := from; seq <= to; seq++ {
		if c.scanned++; c.unreadable.First <= seq && seq <= c.unreadable.Last {
			return c.unreadErr
		}
		if err := fn(c.records[seq-1]); err != nil {
			return err
		}
	}
	return nil
}

func (c *copyOf) Last() (uint64, [32]byte) {
	if len(c.records) == 0 {
		return 0, [32]byte{}
	}
	last := c.records[len(c.records)-1]
	return last.Seq, wallet.ChainHash(last.Prev, last.Leaf)
}

// openSeeds holds seeds in the clear, by session.
type openSeeds map[uint64][32]byte

func (s openSeeds) Open(_ []byte, _ string, _ [16]byte, session uint64, _ uint32) ([32]byte, error) {
	seed, ok := s[session]
	if !ok {
		return seed, fmt.Errorf("no seed of session %d", session)
	}
	return seed, nil
}

// modules gives the audit service what it replays with.
type modules map[wallet.Hash]gamelogic.Game

func (m modules) Game(digest [32]byte) gamelogic.Game { return m[digest] }

// world is a cluster of three nodes with one shard and one wallet, played for
// real. It makes the history that goes with it.
type world struct {
	walletReadErr error                // returned by GetWallet, if set
	extend        func(*audit.Service) // completes each node's service, if set

	t        *testing.T
	games    *evaluator
	module   gamelogic.Game
	noLinks  bool     // the nodes ask for a scan instead of exporting a round
	operator string   // the only operator that the token may audit, if any
	lost     []Range  // written off at every node
	given    [][]byte // modules that a verification is given
	copies   map[string]*copyOf
	down     map[string]bool
	records  []history.Record
	id       wallet.ID
	seeds    openSeeds
	now      int64
	session  uint64
	step     uint64
	luck     string     // the player's part of the next session's randomness
	mu       sync.Mutex // guards down
}

var nodeNames = []string{"eu", "us", "ap"}

// load makes a reference game known to the nodes.
func (w *world) load(id string) gamelogic.Game {
	w.t.Helper()
	for _, game := range games.All() {
		if game.ID == id {
			return w.games.module(w.t.Context(), sha256.Sum256(game.Wasm))
		}
	}
	w.t.Fatalf("no game %s", id)
	return nil
}

// newWorld plays a reference game, or a studio's own.
func newWorld(t *testing.T, own ...[]byte) *world {
	t.Helper()
	games, err := newEvaluator(t.Context(), own, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := games.close(); err != nil {
			t.Error(err)
		}
	})
	w := &world{
		luck: "mine",
		t:    t, games: games, copies: map[string]*copyOf{}, down: map[string]bool{}, id: wallet.ID{5, 1}, seeds: openSeeds{},
	}
	for _, name := range nodeNames {
		w.copies[name] = &copyOf{shard: wallet.New()}
	}
	w.module = w.load("harbor-lines")
	if len(own) > 0 {
		if w.module = w.games.module(t.Context(), sha256.Sum256(own[0])); w.module == nil {
			t.Fatal(w.games.failed)
		}
	}
	mode := w.module.Manifest().Modes[0]
	w.apply(&wallet.Genesis{Cluster: "c", Shard: 1, Epoch: 1})
	w.apply(&wallet.Operator{Operator: "acme", Jurisdiction: "test"})
	w.apply(&wallet.Catalogue{
		Game: "harbor-lines", Version: "1", Digest: w.module.Digest(), Enabled: true, MinStakeMinor: 1, MaxStakeMinor: 100_000,
		Modes: []wallet.Mode{{ID: mode.ID, Name: mode.Name, CostX100: uint32(mode.CostX100), MaxWinX: uint64(mode.MaxWinX)}},
	})
	w.apply(&wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: w.id})
	res := w.apply(&wallet.Deposit{Cash: wallet.Cash{Operator: "acme", Wallet: w.id, TransactionID: "t1", AmountMinor: 1_000_000, Currency: "EUR"}})
	w.record(history.Record{Kind: history.KindDeposit, Key: "t1", AmountMinor: 1_000_000}, res)
	return w
}

// apply commits an operation at every node.
func (w *world) apply(op wallet.Op) wallet.Result {
	w.t.Helper()
	w.now += 1000
	entry := &wallet.Entry{Version: 1, Proposer: "n", StampMS: w.now, Salt: wallet.Hash{byte(w.now), byte(w.now >> 8)}, Ops: []wallet.Op{op}}
	var res wallet.Result
	for _, name := range nodeNames {
		c := w.copies[name]
		out, err := c.shard.Apply(entry.Encode())
		if err != nil {
			w.t.Fatal(err)
		}
		if refused := out.Results[0].Refusal(); refused != nil {
			w.t.Fatal(refused)
		}
		for _, r := range out.Records {
			c.records = append(c.records, journal.Record{Epoch: r.Epoch, Seq: r.Seq, Prev: r.Prev, Leaf: r.Leaf, Salt: r.Salt, Input: r.Input, Result: r.Result})
		}
		res = out.Results[0]
	}
	return res
}

func (w *world) record(r history.Record, res wallet.Result) {
	r.Schema, r.Wallet, r.Effect, r.CallNS, r.ReturnNS = history.Schema, w.id.String(), history.Applied, w.now, w.now+500
	r.Shard, r.Epoch, r.ShardSeq, r.ShardHash, r.WalletSeq = 1, res.Epoch, res.Seq, res.Hash.String(), res.WalletSeq
	if r.Kind == history.KindPlay || r.Kind == history.KindDeposit {
		r.BalanceMinor = res.BalanceMinor
	}
	w.records = append(w.records, r)
}

func (w *world) openSession() {
	w.session++
	w.step = 1
	seed := [32]byte{7, byte(w.session)}
	w.seeds[w.session] = seed
	key := fmt.Sprintf("k%d", w.session)
	res := w.apply(&wallet.OpenSession{
		Wallet: w.id, Key: key, Game: "harbor-lines", ClientSeed: w.luck, Session: w.session, Epoch: 1, Algorithm: 1,
		Commitment: wallet.SeedCommitment(seed), Sealed: []byte{1}, KeyID: "k",
	})
	w.record(history.Record{Kind: history.KindOpenSession, Key: key}, res)
}

// play makes one round; change may falsify the outcome before it is committed.
func (w *world) play(change func(*wallet.Play)) {
	w.t.Helper()
	stake := w.module.Manifest().StakeMultipleMinor
	request := wallet.PlayRequest{Wallet: w.id, Session: w.session, Step: w.step, Mode: w.module.Manifest().Modes[0].Name, StakeMinor: stake}
	ev, _, err := w.copies["eu"].shard.PreparePlay(request)
	if err != nil {
		w.t.Fatal(err)
	}
	draws, err := gamelogic.NewDraws(w.seeds[w.session], gamelogic.DrawContext{
		Algorithm: 1, ClientSeed: []byte(w.luck), Module: w.module.Digest(), RoundID: ev.Round, StepNonce: ev.Nonce,
	})
	if err != nil {
		w.t.Fatal(err)
	}
	out, err := w.module.Play(w.t.Context(), gamelogic.Step{Mode: request.Mode, Action: w.module.Manifest().Actions[0].Name, StakeMinor: stake, Draws: draws})
	if err != nil || !out.Closed {
		w.t.Fatal(err, "the game of this test has rounds of one step")
	}
	op := &wallet.Play{
		PlayRequest: request, Basis: ev.Basis, WinMinor: out.WinMinor, Closed: true, DrawsDigest: out.DrawsDigest,
		Draws: uint32(out.DrawCount), Presentation: out.Presentation,
	}
	if change != nil {
		change(op)
	}
	res := w.apply(op)
	session := wallet.Ref{Wallet: w.id, Number: w.session}.String()
	w.record(history.Record{
		Kind: history.KindPlay, Key: fmt.Sprintf("%s/%d", session, w.step), StakeMinor: stake, CostMinor: res.CostMinor, WinMinor: res.WinMinor,
		RoundWinMinor: res.RoundWinMinor, Session: session, Round: wallet.Ref{Wallet: w.id, Number: res.Round}.String(), Step: w.step,
		ModuleDigest: res.Digest.String(), DrawsDigest: res.DrawsDigest.String(),
	}, res)
	w.step++
}

func (w *world) closeSession() {
	res := w.apply(&wallet.CloseSession{Wallet: w.id, Session: w.session, Seed: w.seeds[w.session]})
	w.record(history.Record{Kind: history.KindCloseSession, Key: wallet.Ref{Wallet: w.id, Number: w.session}.String()}, res)
}

// gateway answers the barrier's read, as the leader would.
type gateway struct {
	edgereelv1connect.UnimplementedOperatorServiceHandler
	w *world
}

func (g gateway) GetWallet(context.Context, *edgereelv1.OperatorGetWalletRequest) (*edgereelv1.OperatorGetWalletResponse, error) {
	if g.w.walletReadErr != nil {
		return nil, g.w.walletReadErr
	}
	return &edgereelv1.OperatorGetWalletResponse{Position: &edgereelv1.Position{Shard: 1, ShardSeq: g.w.copies["eu"].shard.Head().Seq}}, nil
}

// auditService adds the world's written-off ranges and node version to the real service.
type auditService struct {
	w *world
	*audit.Service
}

func (s auditService) GetShards(ctx context.Context, req *edgereelv1.GetShardsRequest) (*edgereelv1.GetShardsResponse, error) {
	res, err := s.Service.GetShards(ctx, req)
	for _, head := range res.GetShards() {
		for _, lost := range s.w.lost {
			head.WrittenOff = append(head.WrittenOff, &edgereelv1.SequenceRange{FromSeq: lost.FromSeq, ToSeq: lost.ToSeq})
		}
	}
	return res, err
}

func (s auditService) ExportRound(ctx context.Context, req *edgereelv1.ExportRoundRequest) (*edgereelv1.ExportRoundResponse, error) {
	if s.w.noLinks {
		return &edgereelv1.ExportRoundResponse{NeedsScan: "the links are missing"}, nil
	}
	return s.Service.ExportRound(ctx, req)
}

func (w *world) service(name string) *audit.Service {
	local := []audit.Replica{{Shard: 1, State: w.copies[name], Journal: w.copies[name]}}
	s := &audit.Service{
		Node: name, Modules: modules(w.games.loaded), Seeds: w.seeds, Operator: func(context.Context) string { return w.operator },
		Shards: func() ([]audit.Replica, []uint32) { return local, nil },
		Tree:   func(uint32) *tree.Tree { return w.copies[name].tree }, Keys: voterKey(name), HidesDraws: func(wallet.Hash) bool { return false },
	}
	if w.extend != nil {
		w.extend(s)
	}
	return s
}

// RoundTrip hands a request to the node its address names.
func (w *world) RoundTrip(request *http.Request) (*http.Response, error) {
	name := request.URL.Hostname()
	w.mu.Lock()
	down := w.down[name]
	w.mu.Unlock()
	if down {
		<-request.Context().Done()
		return nil, request.Context().Err()
	}
	server := connect.NewServer(api.Effects())
	edgereelv1connect.RegisterOperatorServiceHandler(server, gateway{w: w})
	edgereelv1connect.RegisterAuditServiceHandler(server, auditService{w, w.service(name)})
	body := &bytes.Buffer{}
	if request.Body != nil {
		if _, err := body.ReadFrom(request.Body); err != nil {
			return nil, err
		}
	}
	inner := httptest.NewRequestWithContext(request.Context(), request.Method, request.URL.Path, body)
	inner.Header = request.Header
	inner.ProtoMajor, inner.ProtoMinor = 2, 0
	recorder := httptest.NewRecorder()
	api.Handler(server).ServeHTTP(recorder, inner)
	return recorder.Result(), nil
}

func (w *world) Probe(context.Context, string) (time.Duration, error) { return time.Millisecond, nil }
func (w *world) Close() error                                         { return nil }

// verify asks the world's nodes.
// reach gives a client of the nodes.
func (w *world) reach() *client.Client {
	w.t.Helper()
	cfg := client.Config{HTTP: w, Budget: 500 * time.Millisecond, AttemptTimeout: 100 * time.Millisecond}
	for _, name := range nodeNames {
		cfg.Nodes = append(cfg.Nodes, client.Node{Name: name, Region: name, Address: name + ":1"})
	}
	c, err := client.New(w.t.Context(), cfg)
	if err != nil {
		w.t.Fatal(err)
	}
	return c
}

func (w *world) verify() (*Report, error) {
	w.t.Helper()
	c := w.reach()
	defer c.Close()
	return Ledger(w.t.Context(), Config{
		Client: c, Nodes: nodeNames, Token: "t", History: w.records, Complete: true, CatchUp: 300 * time.Millisecond, Modules: w.given,
	})
}

// copyOut writes every node's copy and verifies nothing but the files.
func (w *world) copyOut() (*Report, error) {
	w.t.Helper()
	c := w.reach()
	defer c.Close()
	dir := w.t.TempDir()
	for _, name := range nodeNames {
		node, err := c.Node(name, "t")
		if err == nil {
			err = Copy(w.t.Context(), dir, node)
		}
		if err != nil {
			w.t.Fatal(err)
		}
	}
	return w.verifyCopies(dir)
}

func (w *world) verifyCopies(dir string) (*Report, error) {
	copies, err := OpenCopies(dir)
	if err != nil {
		return nil, err
	}
	return Ledger(w.t.Context(), Config{Copies: copies, History: w.records, Complete: true})
}
