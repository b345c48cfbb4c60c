package check

import (
	"fmt"

	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/wallet"
)

// Fact describes the effect of one journaled operation on one wallet.
type Fact struct {
	Shard, Epoch uint32
	Seq          uint64
	Hash         wallet.Hash
	Kind         wallet.Kind
	Wallet       string
	// Key is the idempotency key, and Class is its namespace, such as cash operations
	// or game steps. For a cash operation, Operator is the operator that the key
	// belongs to.
	Class, Key, Operator string

	StakeMinor, AmountMinor     int64
	CostMinor, WinMinor         int64
	RoundWinMinor               int64
	RoundOpen, Resolved         bool
	BalanceBeforeMinor, HeldNow int64
	BalanceMinor                int64
	DebtMinor, ShortfallMinor   int64
	WalletSeq                   uint64
	Session, Round              string
	Step                        uint64
	ModuleDigest, DrawsDigest   wallet.Hash
	Incident                    string
	Currency, Actor             string
	ShardTimeMS                 int64
	// CasinoRound is set in a seamless wallet's round, whose money passes through the casino
	// instead of the balance.
	CasinoRound string

	// round is the numeric part of Round. fault describes a violation that is evident
	// from this journal record alone.
	round uint64
	fault string
	// unapproved describes a violation of dual approval.
	unapproved string
	free       *freeFact
	carry      *carryFact
	prize      *prizeFact
	session    *sessionFact
	// operatorWide is true if the transaction ID must be unique per operator and
	// shard, rather than per wallet.
	operatorWide bool
}

// TransactionKeys returns the ID of a cash operation or a grant, qualified by each scope
// in which it must be unique. No two operations of a shard may share one of these.
func (f *Fact) TransactionKeys() []string {
	if f.Class == classGrant {
		return []string{"grant " + f.Wallet + f.Key}
	}
	if f.Class != classCash {
		return nil
	}
	keys := []string{"wallet " + f.Wallet + f.Key}
	if f.operatorWide {
		keys = append(keys, fmt.Sprintf("operator %q%s", f.Operator, f.Key))
	}
	return keys
}

// Key classes. Each class is a separate namespace of idempotency keys within a wallet.
const (
	classWallet = "wallet"
	classCash   = "cash"
	classOpen   = "open_session"
	classStep   = "step"
	classClose  = "close_session"
	classGrant  = "grant"
	classCancel = "cancel_grant"
	classLimits = "limits"
	// classSignOut is also the kind of the records that withExpiry makes of sign-outs.
	classSignOut = "sign_out"
)

// walletKeysVersion is the first ledger version that scopes transaction IDs to a
// wallet.
const walletKeysVersion = 5

// ChainReader reads one shard's journal in order and recomputes its hash chain. It is
// not safe for concurrent use.
type ChainReader struct {
	shard uint32
	next  uint64
	epoch uint32
	hash  wallet.Hash
	known bool // whether hash holds the chain hash at sequence next-1
	op    wallet.Op
	// prices holds the cost of a round in each game mode, according to the journal
	// records read so far.
	prices    prices
	approvals approvals
	bets      bets
	// operatorWide is true while the shard's ledger version requires transaction IDs
	// to be unique per operator rather than per wallet. It is false if the version is
	// unknown because reading began after the first record.
	operatorWide bool
}

// NewChainReader returns a reader that expects the record with sequence number fromSeq
// first. Pass 1 to read a whole journal.
func NewChainReader(shard uint32, fromSeq uint64) *ChainReader {
	return &ChainReader{
		shard: shard, next: max(fromSeq, 1), prices: prices{}, bets: bets{Live: map[wallet.BetID]liveBet{}},
		approvals: approvals{Second: map[string]bool{}, First: map[string]string{}, Undone: map[string]bool{}},
	}
}

// Anchor makes the next record continue a chain hash that is known from elsewhere.
func (c *ChainReader) Anchor(hash wallet.Hash) { c.hash, c.known = hash, true }

// Head returns the sequence number and chain hash of the last journal record that was
// read.
func (c *ChainReader) Head() (uint64, wallet.Hash) { return c.next - 1, c.hash }

// Op is the last operation read.
func (c *ChainReader) Op() wallet.Op { return c.op }

// Read decodes the next journal record and checks that it continues the hash chain. It
// returns a nil Fact if the operation affects no wallet. After an error, the rest of
// the journal cannot be trusted. A record of a later release causes record.ErrTooOld.
func (c *ChainReader) Read(r *wallet.Record) (*Fact, error) {
	if r.Seq != c.next {
		return nil, fmt.Errorf("sequence %d follows %d", r.Seq, c.next-1)
	}
	if c.known && r.Prev != c.hash {
		return nil, fmt.Errorf("record %d continues another chain: %s, not %s", r.Seq, r.Prev, c.hash)
	}
	if err := r.Verify(); err != nil {
		return nil, err
	}
	op, result, err := fairness.Decode(r.Seq, r.Input, r.Result)
	if err != nil {
		return nil, err
	}
	if _, known := rules[op.Kind()]; !known {
		return nil, fmt.Errorf("record %d: %w", r.Seq, noRule(op.Kind()))
	}
	if err := c.checkEpoch(r, op); err != nil {
		return nil, err
	}
	if result.Seq != r.Seq || result.Epoch != r.Epoch || result.Kind != op.Kind() || result.Effect != wallet.Applied {
		return nil, fmt.Errorf("record %d: its result belongs to another position or operation", r.Seq)
	}
	if err := c.checkOrigin(r, op); err != nil {
		return nil, err
	}
	if err := c.bets.follow(op, result); err != nil {
		return nil, fmt.Errorf("record %d: %w", r.Seq, err)
	}
	c.hash, c.epoch, c.known = wallet.ChainHash(r.Prev, r.Leaf), r.Epoch, true
	c.next++
	c.op = op
	c.prices.learn(op)
	switch o := op.(type) {
	case *wallet.Genesis:
		c.operatorWide = true
	case *wallet.Activate:
		c.operatorWide = c.operatorWide && o.Version < walletKeysVersion
	}
	unapproved := c.approvals.follow(op, result)
	fact := newFact(c.shard, r, op, result, c.hash)
	if fact != nil {
		fact.unapproved = unapproved
		fact.fault, fact.operatorWide = c.prices.judge(op, result), c.operatorWide
		if o, opens := op.(*wallet.OpenSession); opens && c.bets.Complete { // a part of a journal may lack prices
			fact.session = &sessionFact{o.Game, c.prices}
		}
	} else if unapproved != "" {
		return nil, fmt.Errorf("record %d: %s", r.Seq, unapproved)
	}
	return fact, nil
}

// checkEpoch checks that the epoch increases at a NewEpoch record and changes nowhere
// else.
func (c *ChainReader) checkEpoch(r *wallet.Record, op wallet.Op) error {
	seam, begins := op.(*wallet.NewEpoch)
	switch {
	case begins && (seam.Epoch != r.Epoch || c.epoch >= r.Epoch):
		return fmt.Errorf("record %d of epoch %d begins epoch %d after epoch %d", r.Seq, r.Epoch, seam.Epoch, c.epoch)
	case !begins && c.epoch != 0 && r.Epoch != c.epoch:
		return fmt.Errorf("record %d is of epoch %d in a journal of epoch %d", r.Seq, r.Epoch, c.epoch)
	}
	return nil
}

// checkOrigin checks the start of the hash chain. The first record, and no other, must
// be a Genesis operation. The chain must start from the hash that is derived from the
// cluster, shard and epoch.
func (c *ChainReader) checkOrigin(r *wallet.Record, op wallet.Op) error {
	genesis, ok := op.(*wallet.Genesis)
	switch {
	case r.Seq != 1 && ok:
		return fmt.Errorf("record %d is a second genesis", r.Seq)
	case r.Seq != 1:
		return nil
	case !ok:
		return fmt.Errorf("record 1 is a %s, not the genesis", op.Kind())
	case genesis.Shard != c.shard:
		return fmt.Errorf("record 1 founds shard %d, not %d", genesis.Shard, c.shard)
	case r.Prev != wallet.Origin(genesis.Cluster, genesis.Shard, genesis.Epoch):
		return fmt.Errorf("record 1 does not begin at the origin of cluster %s", genesis.Cluster)
	}
	return nil
}

func newFact(shard uint32, r *wallet.Record, op wallet.Op, res *wallet.Result, hash wallet.Hash) *Fact {
	rule := rules[op.Kind()]
	if res.Wallet.IsZero() || !rule.inWallet() {
		return nil
	}
	f := &Fact{
		Shard: shard, Epoch: r.Epoch, Seq: r.Seq, Hash: hash, Kind: op.Kind(), Wallet: res.Wallet.String(),
		CostMinor: res.CostMinor, WinMinor: res.WinMinor, RoundWinMinor: res.RoundWinMinor, RoundOpen: res.RoundOpen,
		Resolved: res.Resolved, BalanceBeforeMinor: res.BalanceBeforeMinor, BalanceMinor: res.BalanceMinor, HeldNow: res.HeldMinor,
		DebtMinor: res.DebtMinor, ShortfallMinor: res.ShortfallMinor,
		WalletSeq: res.WalletSeq, Step: res.Step, Incident: res.Incident, Currency: res.Currency, ShardTimeMS: res.TimeMS,
	}
	if res.Session != 0 {
		f.Session = wallet.Ref{Wallet: res.Wallet, Number: res.Session}.String()
	}
	if res.Round != 0 {
		f.Round, f.round = wallet.Ref{Wallet: res.Wallet, Number: res.Round}.String(), res.Round
	}
	if !res.Casino.Bet.IsZero() {
		f.CasinoRound = res.Casino.Bet.String()
	}
	if !res.Digest.IsZero() {
		f.ModuleDigest, f.DrawsDigest = res.Digest, res.DrawsDigest
	}
	if wallet.MetaOf(op).Actor == wallet.ExpiryActor {
		f.Actor = wallet.ExpiryActor
	}
	f.free, f.carry, f.prize = newFreeFact(op, res), newCarryFact(op, res), newPrizeFact(op, res)
	if rule.describe != nil {
		rule.describe(f, op)
	}
	return f
}

func stepKey(session string, step uint64) string { return fmt.Sprintf("%s/%d", session, step) }

// classOf returns the idempotency key namespace for the given kind of history record.
func classOf(kind string) string {
	switch kind {
	case history.KindOpenWallet:
		return classWallet
	case history.KindDeposit, history.KindWithdraw, history.KindReverse, history.KindChargeback, history.KindCorrection:
		return classCash
	case history.KindGrantFreeRounds:
		return classGrant
	case history.KindCancelFreeRounds:
		return classCancel
	case history.KindSetLimits:
		return classLimits
	case classSignOut:
		return classSignOut
	case history.KindOpenSession:
		return classOpen
	case history.KindPlay:
		return classStep
	case history.KindCloseSession:
		return classClose
	}
	return ""
}
