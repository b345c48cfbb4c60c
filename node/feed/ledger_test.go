package feed

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

const (
	startMS = 1_700_000_000_000
	// personal is put into every field that holds free text.
	personal = "PERSONAL"
)

var (
	acmeWallet, rivalWallet = wallet.ID{1}, wallet.ID{2}
	auditor                 = token.Claims{Operator: "platform", Roles: []string{token.RoleAuditor}}
)

// ledger is a real shard with its journal in memory, and one operation in each entry.
type ledger struct {
	t *testing.T

	mu          sync.Mutex
	shard       *wallet.Shard
	ops         []wallet.Op
	records     []journal.Record
	missing     *journal.MissingError
	boundary    journal.Boundary
	partitioned bool
}

func newLedger(t *testing.T, cluster string, version uint8) *ledger {
	t.Helper()
	l := &ledger{t: t, shard: wallet.New()}
	l.apply(&wallet.Genesis{Cluster: cluster, Shard: 1, Epoch: 1})
	if version > 1 {
		l.apply(&wallet.Activate{Version: version})
	}
	l.apply(&wallet.Clock{ReadingsMS: []int64{startMS}},
		&wallet.Operator{Operator: "acme", Jurisdiction: "MT"}, &wallet.Operator{Operator: "rival", Jurisdiction: "MT"},
		slotsEntry(),
		&wallet.OpenWallet{Operator: "acme", Currency: "EUR", Wallet: acmeWallet}, &wallet.OpenWallet{Operator: "rival", Currency: "JPY", Wallet: rivalWallet})
	return l
}

func slotsEntry() *wallet.Catalogue {
	return &wallet.Catalogue{
		Game: "slots", Version: "1.0.0", Digest: wallet.Hash{7}, Enabled: true, MinStakeMinor: 1, MaxStakeMinor: 1000,
		Modes: []wallet.Mode{{Name: "buy", CostX100: 200, MaxWinX: 100}, {ID: 1, Name: "base", CostX100: 100, MaxWinX: 100}},
	}
}

func (l *ledger) apply(ops ...wallet.Op) {
	l.t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, op := range ops {
		out, err := l.shard.Apply((&wallet.Entry{Version: 1, Proposer: "n", Ops: []wallet.Op{op}}).Encode())
		if err != nil || len(out.Records) != 1 {
			l.t.Fatalf("apply %s: %v, %+v", op.Kind(), err, out.Results)
		}
		r := out.Records[0]
		l.ops = append(l.ops, op)
		l.records = append(l.records, journal.Record{Epoch: r.Epoch, Seq: r.Seq, Prev: r.Prev, Leaf: r.Leaf, Input: r.Input, Result: r.Result})
	}
}

// depositUpTo fills the journal with deposits.
func (l *ledger) depositUpTo(seq int) *ledger {
	for len(l.ops) < seq {
		l.apply(&wallet.Deposit{Cash: cash(fmt.Sprint("d", len(l.ops)), 1)})
	}
	return l
}

func cash(id string, amountMinor int64) wallet.Cash {
	return wallet.Cash{
		Meta: wallet.Meta{Actor: "token:acme", Reason: personal}, Approver: personal,
		Operator: "acme", Wallet: acmeWallet, TransactionID: id, AmountMinor: amountMinor, Currency: "EUR",
	}
}

// restored returns a new cluster that has the records up to seq.
func (l *ledger) restored(seq int, cluster string) *ledger {
	r := l.restoredOffline(seq, cluster)
	r.apply(&wallet.Clock{ReadingsMS: []int64{startMS}})
	return r
}

// restoredOffline is like restored, for a cluster that has not had a leader yet.
func (l *ledger) restoredOffline(seq int, cluster string) *ledger {
	r := &ledger{t: l.t, shard: wallet.New()}
	r.apply(l.ops[:seq]...)
	r.apply(&wallet.NewEpoch{Meta: wallet.Meta{Actor: "token:platform"}, Cluster: cluster, Epoch: r.shard.Head().Epoch + 1})
	return r
}

func (l *ledger) View(fn func(*wallet.Shard)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	fn(l.shard)
}

func (l *ledger) Freeze() *wallet.Frozen {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.shard.Freeze()
}

func (l *ledger) Boundary() journal.Boundary { return l.boundary }

func (l *ledger) ConfirmHead(context.Context) (uint64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.partitioned {
		return 0, errors.New("no quorum")
	}
	return uint64(len(l.records)), nil
}

func (l *ledger) Last() (uint64, [32]byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return uint64(len(l.records)), l.shard.Head().Hash
}

func (l *ledger) Get(seq uint64) (journal.Record, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if m := l.missing; m != nil && m.Range.First <= seq && seq <= m.Range.Last {
		return journal.Record{}, m
	}
	return l.records[seq-1], nil
}

func (l *ledger) Scan(from, to uint64, visit func(journal.Record) error) (err error) {
	for seq := from; seq <= to && err == nil; seq++ {
		var rec journal.Record
		if rec, err = l.Get(seq); err == nil {
			err = visit(rec)
		}
	}
	return err
}

func (l *ledger) service(claims token.Claims) *Service {
	replicas := map[uint32]*Replica{1: {Group: l, Journal: l}}
	return New(Config{
		Shards: func() []uint32 { return []uint32{1} }, Replica: func(shard uint32) *Replica { return replicas[shard] },
		Trouble: func(uint32) string { return "" }, Claims: func(context.Context) token.Claims { return claims },
	})
}

func fromStart() *edgereelv1.FollowRequest {
	return &edgereelv1.FollowRequest{After: &edgereelv1.Cursor{Shard: 1}}
}

// received is what a consumer got until it reached the head or an error.
type received struct {
	responses []*edgereelv1.FollowResponse
	events    []*edgereelv1.FeedEvent
	cursor    *edgereelv1.Cursor
	err       error
}

func (l *ledger) read(claims token.Claims, req *edgereelv1.FollowRequest) (r received) {
	atHead := errors.New("at the head")
	err := l.service(claims).follow(l.t.Context(), req, func(res *edgereelv1.FollowResponse) error {
		r.responses, r.events, r.cursor = append(r.responses, res), append(r.events, res.GetEvents()...), res.GetCursor()
		if r.cursor.GetSeq() == res.GetHeadSeq() {
			return atHead
		}
		return nil
	})
	if !errors.Is(err, atHead) {
		r.err = err
	}
	return r
}

func (r received) kinds() string {
	var kinds []string
	for _, e := range r.events {
		kinds = append(kinds, e.GetKind()+"/"+e.GetOperator())
	}
	return strings.Join(kinds, " ")
}

// outline describes each response by its range of events, its rewind or its gap.
func (r received) outline() string {
	var parts []string
	for _, res := range r.responses {
		if rewind := res.GetRewind(); rewind != nil {
			parts = append(parts, fmt.Sprintf("rewind %d-%d", rewind.GetKeptSeq()+1, rewind.GetLostToSeq()))
		}
		if gap := res.GetGap(); gap != nil {
			parts = append(parts, fmt.Sprintf("gap %d-%d", gap.GetFromSeq(), gap.GetToSeq()))
		}
		if events := res.GetEvents(); len(events) > 0 {
			parts = append(parts, fmt.Sprintf("%d-%d", events[0].GetSeq(), events[len(events)-1].GetSeq()))
		}
	}
	if r.err != nil {
		parts = append(parts, codeOf(r.err))
	}
	return strings.Join(parts, ", ")
}
