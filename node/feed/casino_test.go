package feed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/seamless/reconcile"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

const (
	hourMS = 60 * 60 * 1000
	dayMS  = 24 * hourMS
	// comparedMS is the start of 2 March 2024, which is the day that the tests compare.
	comparedMS = 1_709_337_600_000
)

// bookRow is a row of the casino's books. story is empty unless its round began on the compared day.
type bookRow struct {
	wallet.ItemID
	story, player, currency string
	amountMinor, timeMS     int64
	declined, free          bool
}

// casino is a seamless brand's correct books, and the real shards and feed that they belong to.
type casino struct {
	t       *testing.T
	random  *rand.Rand
	shards  map[uint32]*ledger
	books   []bookRow
	players map[string]string
	// Records before coldMS are in cold storage, and reads counts the attempts to read any record.
	coldMS, reads int64
	playersErr    error
}

// testBet is one bet of a new player.
type testBet struct {
	*casino
	ledger   *ledger
	operator string
	row      bookRow
	step     wallet.PlayRequest
	winMinor int64
}

// stories lists what can become of a bet. Each step after a + happens a day later.
var stories = map[string]string{
	"won":          "book close pay",
	"lost":         "book lose pay",
	"free":         "book close pay",
	"open":         "book open",
	"long":         "book open + + + close pay",
	"late win":     "book close + + pay",
	"cancelled":    "book abandon refund",
	"late refund":  "book abandon + refund",
	"incident":     "book trap refund",
	"refused":      "refuse decline unmatched",
	"refused, 0":   "refuse decline refund-nothing",
	"refused copy": "book decline refund",
}

// newCasino has two brands play every story on each day. The second shard is added on the compared day.
func newCasino(t *testing.T, daysBefore int64) *casino {
	t.Helper()
	c := &casino{t: t, random: rand.New(rand.NewPCG(1, 0)), shards: map[uint32]*ledger{}, players: map[string]string{}}
	c.addShard(1, -daysBefore)
	c.addShard(2, 0)
	return c
}

// newLoneBet returns the only bet of a casino, before its first step.
func newLoneBet(t *testing.T) *testBet {
	t.Helper()
	l := newLedger(t, "a", wallet.Version)
	l.addSeamlessBrand("nova")
	c := &casino{t: t, random: rand.New(rand.NewPCG(1, 0)), shards: map[uint32]*ledger{1: l}, players: map[string]string{}}
	return &testBet{casino: c, ledger: l, operator: "nova"}
}

func (l *ledger) addSeamlessBrand(name string) {
	l.apply(&wallet.Operator{Operator: name, Jurisdiction: "MT", Settings: &wallet.OperatorSettings{Revision: 1, SeamlessCluster: "a"}})
}

func (c *casino) addShard(id uint32, firstDay int64) {
	l := newLedger(c.t, "a", wallet.Version)
	c.shards[id] = l
	type timed struct {
		ms   int64
		bet  *testBet
		step string
	}
	var steps []timed
	for _, operator := range []string{"nova", "other"} {
		l.addSeamlessBrand(operator)
		for day := firstDay; day <= 1; day++ {
			for _, story := range slices.Sorted(maps.Keys(stories)) {
				b, ms := &testBet{casino: c, ledger: l, operator: operator, row: bookRow{free: story == "free"}}, comparedMS+day*dayMS+hourMS+c.random.Int64N(22*hourMS)
				if day == 0 {
					b.row.story = story
				}
				for step := range strings.FieldsSeq("send " + stories[story]) {
					if step == "+" {
						ms += dayMS
					} else {
						steps = append(steps, timed{ms, b, step})
					}
				}
			}
		}
	}
	slices.SortStableFunc(steps, func(a, b timed) int { return cmp.Compare(a.ms, b.ms) })
	for _, s := range steps {
		if s.bet.row.timeMS != s.ms {
			l.setClock(s.ms)
		}
		s.bet.row.timeMS = s.ms
		s.bet.do(s.step)
	}
}

func (l *ledger) setClock(ms int64) {
	l.apply(&wallet.Clock{Meta: wallet.Meta{Reason: "time passes"}, ReadingsMS: []int64{ms}})
}

func (c *casino) newID() (id [16]byte) {
	for i := range id {
		id[i] = byte(c.random.Uint32())
	}
	return id
}

func (b *testBet) do(step string) {
	switch step {
	case "send":
		b.send()
	case "book", "refuse":
		b.book(wallet.ItemBet, b.row.amountMinor, step == "refuse")
	case "open", "close", "lose", "trap":
		b.play(step)
	case "pay":
		b.book(wallet.ItemWin, b.winMinor, false)
		b.deliver(wallet.ItemWin, wallet.Acknowledged)
	case "abandon":
		b.deliver(wallet.ItemBet, wallet.BetUncertain)
	case "decline":
		b.deliver(wallet.ItemBet, wallet.BetDeclined)
	case "unmatched":
		b.book(wallet.ItemCancel, b.row.amountMinor, true)
		b.deliver(wallet.ItemCancel, wallet.BetNeverCame)
	case "refund-nothing":
		b.row.amountMinor = 0
		b.do("refund")
	case "refund":
		b.book(wallet.ItemCancel, b.row.amountMinor, false)
		b.deliver(wallet.ItemCancel, wallet.Acknowledged)
	default:
		b.t.Fatalf("unknown step %q", step)
	}
}

func (b *testBet) send() {
	id := wallet.ID(b.newID())
	b.step = wallet.PlayRequest{Wallet: id, Session: 1, Step: 1, Mode: "buy", StakeMinor: 600 + b.random.Int64N(400)}
	b.row.Bet, b.row.currency, b.row.amountMinor = b.newID(), "EUR", 2*b.step.StakeMinor
	b.row.player = fmt.Sprint([]string{"jürgen ", "00", "=a,b;"}[b.random.IntN(3)], len(b.players))
	b.players[id.String()] = b.row.player
	b.ledger.apply(&wallet.OpenWallet{Operator: b.operator, Currency: "EUR", Wallet: id}, &wallet.OpenSession{
		Wallet: id, Key: "k", Game: "slots", ClientSeed: "s", Session: 1, Epoch: 1, Commitment: wallet.Hash{1}, Sealed: []byte{1}, KeyID: "k", Algorithm: 1,
	})
	if b.row.free {
		b.step.GrantID, b.step.Mode, b.row.amountMinor = "welcome", "base", 0
		b.ledger.apply(&wallet.GrantFreeRounds{Operator: b.operator, Wallet: id, Currency: "EUR", GrantTerms: wallet.GrantTerms{
			GrantID: b.step.GrantID, Games: []string{"slots"}, StakeMinor: b.step.StakeMinor, Rounds: 1, ExpiresAtMS: b.row.timeMS + hourMS,
		}})
	}
	b.ledger.apply(wallet.NewIntent(wallet.Meta{}, b.row.Bet, &b.step))
	b.step.Debit.Bet = b.row.Bet
}

func (b *testBet) play(how string) {
	ev, _, err := b.ledger.shard.PreparePlay(b.step)
	if err != nil {
		b.t.Fatal(err)
	}
	if how == "close" {
		b.winMinor = 1 + b.random.Int64N(60_000)
	}
	if how == "trap" {
		enable := slotsEntry()
		enable.Reason = "end the quarantine"
		b.ledger.apply(&wallet.Incident{PlayRequest: b.step, Basis: ev.Basis, Trap: "trap"}, enable)
		return
	}
	b.ledger.apply(&wallet.Play{PlayRequest: b.step, Basis: ev.Basis, WinMinor: b.winMinor, Closed: how != "open", NextActions: 1})
	b.step.Step, b.step.StakeMinor, b.step.Debit = 2, 0, wallet.Debit{}
}

func (b *testBet) deliver(kind wallet.ItemKind, outcome wallet.DeliveryOutcome) {
	b.ledger.apply(&wallet.Delivery{Wallet: b.step.Wallet, Item: wallet.ItemID{Bet: b.row.Bet, Kind: kind}, Outcome: outcome})
}

// book keeps only the rows of the compared brand and day.
func (b *testBet) book(kind wallet.ItemKind, amountMinor int64, declined bool) {
	if row := b.row; b.operator == "nova" && row.timeMS/dayMS == comparedMS/dayMS {
		row.Kind, row.amountMinor, row.declined = kind, amountMinor, declined
		b.books = append(b.books, row)
	}
}

// meteredJournal counts reads, and fails those in cold storage.
type meteredJournal struct {
	*ledger
	casino *casino
}

func (j meteredJournal) Get(seq uint64) (journal.Record, error) {
	j.casino.reads++
	rec, err := j.ledger.Get(seq)
	if err == nil && j.casino.coldMS != 0 && j.ledger == j.casino.shards[1] {
		if res, _ := wallet.DecodeResult(rec.Result); res.TimeMS < j.casino.coldMS {
			return journal.Record{}, journal.ErrArchived
		}
	}
	return rec, err
}

func (j meteredJournal) Scan(from, to uint64, visit func(journal.Record) error) error {
	return j.ledger.Scan(from, to, func(rec journal.Record) error {
		if _, err := j.Get(rec.Seq); err != nil {
			return err
		}
		return visit(rec)
	})
}

func (c *casino) Shards(context.Context) ([]uint32, error) {
	return slices.Sorted(maps.Keys(c.shards)), nil
}

func (c *casino) Follow(ctx context.Context, req *edgereelv1.FollowRequest) iter.Seq2[*edgereelv1.FollowResponse, error] {
	l := c.shards[req.GetAfter().GetShard()]
	service, replica := l.service(token.Claims{Operator: "nova", Roles: []string{token.RoleReports}}), &Replica{Group: l, Journal: meteredJournal{l, c}}
	service.cfg.Replica = func(uint32) *Replica { return replica }
	return func(yield func(*edgereelv1.FollowResponse, error) bool) {
		enough := errors.New("the consumer has stopped")
		err := service.follow(ctx, req, func(res *edgereelv1.FollowResponse) error {
			if !yield(res, nil) {
				return enough
			}
			return nil
		})
		if err != nil && !errors.Is(err, enough) {
			yield(nil, err)
		}
	}
}

func (c *casino) CheckPlayers(_ context.Context, req *edgereelv1.CheckPlayersRequest) (*edgereelv1.CheckPlayersResponse, error) {
	res := &edgereelv1.CheckPlayersResponse{}
	for _, w := range req.GetWallets() {
		res.Matches = append(res.Matches, c.players[w.GetWallet()] == w.GetPlayer())
	}
	return res, c.playersErr
}

// compare reconciles the day.
func (c *casino) compare(text string, format reconcile.Format) (*reconcile.Report, error) {
	return c.compareRange(text, format, comparedMS, comparedMS+dayMS)
}

func (c *casino) compareRange(text string, format reconcile.Format, fromMS, toMS int64) (*reconcile.Report, error) {
	file, err := reconcile.ReadFile(strings.NewReader(text), format)
	if err != nil {
		return nil, err
	}
	comparison := reconcile.NewComparison(file, &edgereelv1.Brand{Operator: "nova"}, reconcile.Period{FromMS: fromMS, ToMS: toMS, Margin: time.Minute})
	if err := comparison.AddLedger(c.t.Context(), c, c); err != nil {
		return nil, err
	}
	return comparison.Report()
}
