package wallet

// Shard is the replicated state of one wallet shard. It holds everything needed to
// apply the next operation.
type Shard struct {
	cluster string
	number  uint32
	epoch   uint32
	version uint8

	// seq and chain are the sequence and chain hash of the last operation that changed
	// the ledger.
	seq   uint64
	chain Hash
	// nowMS is shard time. anchorMS is the time set by the last Clock operation, and
	// anchorBy is the node that proposed it.
	nowMS    int64
	anchorMS int64
	anchorBy string
	// setBackMS is the value to which shard time was last moved back, or 0 if it never
	// was; see age.
	setBackMS int64
	// resumedMS is the first agreed time after the last restore or recovery. It is 0 if there was
	// none since version 11, or if shard time was set back later.
	resumedMS int64
	// guessed is true if anchorMS is only an estimate. This happens if a Clock
	// operation rejected a time jump because the voters' clocks disagreed, and no
	// leader had measured how much time had really passed; see agree.
	guessed bool
	steps   clockSteps
	// byTokenSeq is the sequence of the RequireTokens operation, or 0 if there was none.
	byTokenSeq uint64
	// epochs holds what DeclareEpoch has recorded.
	epochs pastEpochs
	// keptCluster is true if the epoch began under the same cluster id; see AreaEpoch.
	keptCluster bool

	operators map[string]*Operator
	pinnedBy  map[gameVersion]int // the number of catalogues that pin a version, derived from operators
	games     map[string]*game
	// quarantined holds the digests of modules that an incident has disabled. It
	// applies to every game that uses them.
	quarantined map[Hash]struct{}
	// accounts, directory, cash, cashOrder and expired are used only up to version 2.
	// Later versions use packedState instead.
	accounts  map[ID]*account
	directory map[Hash]*Claim
	books     map[brand]*books
	cash      map[cashKey]*cashRecord
	// cashOrder lists the keys of the cash map from oldest to newest, for expiry.
	cashOrder   []cashKey
	expired     map[Hash]struct{}
	checkpoints []Checkpoint

	// tallies holds statistics on finished rounds, since version 2.
	tallies map[tallyKey]*tally

	// pots holds the jackpots' counters, and claims the hits that wait for the registry, oldest first.
	pots   map[PotID]*PotCounter
	claims []JackpotClaim
	// readings holds what the registry has said about capped pots in this epoch.
	readings map[PotID]PotReading
	// demo is true for a shard from NewDemo.
	demo bool

	// openRounds, stateBytes and pins are derived from the wallets' open rounds. pins
	// is keyed by module digest.
	openRounds int
	stateBytes int
	pins       map[Hash]*pin
	// stateBytesOf splits stateBytes by operator.
	stateBytesOf map[string]int

	packedState

	// applying is true during Apply. work is the wallet that the current operation has
	// unpacked, and pack is the buffer for packing it again.
	applying bool
	work     *account
	pack     writer
	// scratch is the reusable storage behind work. slot is the destination of the
	// current operation's result.
	scratch account
	slot    *Result
	// fresh is true while *slot is still the zero value.
	fresh   bool
	reading entryReader
	// proposer and sinceMS are the Proposer and SinceAnchorMS of the current entry.
	// They are valid only during Apply.
	proposer string
	sinceMS  int64
	// keysAdded counts the keys that the current operation stored; see expireKeys.
	keysAdded int
}

// Checkpoint is the chain hash after a sequence.
type Checkpoint struct {
	Seq  uint64
	Hash Hash
}

// account is one wallet.
type account struct {
	id       ID
	operator string
	currency Currency
	// books caches the result of booksOf.
	books   *books
	balance int64
	held    int64
	// debt is what reversals and chargebacks could not recover. Credits repay
	// it first, so a wallet never has both a balance and a debt.
	debt int64
	// carryFraction is what the player owns beyond the balance; see carry.go.
	carryFraction int64
	// next is the committed seed for the next session, or nil.
	next *Committed
	seq  uint64
	// links locates the wallet's records in the journal. block is the player's block
	// state.
	links links
	block *block

	// approvals holds the latest staff decisions on the wallet's rounds, since version
	// 5.
	approvals []approval

	// packedGrants holds the grants of free rounds; see grantsOf.
	packedGrants []byte
	// packedRedemptions holds the used launch codes; see redemptionsOf.
	packedRedemptions []byte
	// packedOutbox is set from the opening of a seamless wallet on; see outboxOf.
	packedOutbox []byte
	// hasLimits is true if limits is stored, even if it has the zero value.
	hasLimits bool
	limits    LimitState
	sitting   sitting
	lastGame  lastGame
	// siblings holds the player's other wallets. lastBeforeBreak is the last session that a
	// break has ended; see endedByBreak.
	siblings        []storedSibling
	lastBeforeBreak uint64

	lastSession uint64
	lastRound   uint64
	lastRoundMS int64
	// sessions holds the open sessions, sorted by number. closed holds the last few
	// closed ones, so that a late retry still gets its result.
	sessions []*session
	closed   []*session
	// packedClosed holds the closed sessions until closedSessions unpacks them. names
	// is the string table that they refer to.
	packedClosed []byte
	names        []string
}

// A session is a series of rounds of one game that share a seed. A wallet has at most
// one open session per game.
type session struct {
	number uint64
	game   string
	fixed  fixed
	// briefKey is the truncated digest of a closed session's idempotency key, since
	// version 3.
	briefKey string
	// dead is true if a new epoch has ended the session, but its round still awaits
	// resolution.
	dead     bool
	openedMS int64
	// decided is the number of the last committed step, and nonce is the last nonce
	// used.
	decided uint64
	nonce   uint64
	rounds  uint64
	round   *round
	// scratch is the reusable storage behind round.
	scratch *round
	// recent holds the request digests and results of the last few steps, in order.
	recent []decidedStep
	opened savedResult
	// resolved is the last resolution of a frozen round, kept for retries.
	resolved *resolved
	// closing is the result of CloseSession. It is zero if a new epoch ended the
	// session.
	closing savedResult
}

// savedResult is the result stored for an idempotency key. Versions 1 and 2 store the
// whole result. Later versions store only its journal sequence.
type savedResult struct {
	seq    uint64
	result *Result
}

// repeatResult returns the response to a retry of a committed operation.
func (s *Shard) repeatResult(a savedResult) *Result {
	if a.result != nil {
		res := *a.result
		res.Repeat = true
		return &res
	}
	return &Result{Effect: Applied, Epoch: s.epoch, Seq: a.seq, Repeat: true, Recall: true}
}

// unchanged completes the result of an operation that has nothing to do, so that it is not journaled.
func (s *Shard) unchanged(op Op, res *Result) *Result {
	res.Kind, res.Effect, res.Repeat = op.Kind(), Applied, true
	res.Epoch, res.Seq, res.Hash, res.TimeMS = s.epoch, s.seq, s.chain, s.nowMS
	return res
}

// saveResult converts an applied operation's final result to the form in which the
// active ledger version stores it for retries.
func (s *Shard) saveResult(res *Result) savedResult {
	if s.version >= versionPacked {
		return savedResult{seq: res.Seq}
	}
	kept := *res
	return savedResult{seq: res.Seq, result: &kept}
}

type decidedStep struct {
	step    uint64
	request Hash
	saved   savedResult
}

// round is a paid game cycle that is still open.
type round struct {
	number      uint64
	digest      Hash
	mode        Mode
	stakeMinor  int64
	costMinor   int64
	win         exact
	nextActions uint32
	state       []byte
	frozen      bool
	// grantID is set in a free round, whose costMinor is 0. capped is what the game has
	// won beyond the grant's maximum, which win excludes.
	grantID string
	capped  exact
	// jackpot is the round's claim or prize, which win excludes. While the claim is pending,
	// nextActions is 0 if the module has closed the round.
	jackpot JackpotResult
	// stopped is true if staff froze the round with Freeze. steppedMS is the time of
	// the last step, or 0 if that step predates version 5. Since version 6, only the
	// player's own steps count.
	stopped   bool
	steppedMS int64
	// meter and fuel are the meter version and fuel budget that the round opened with.
	meter uint16
	fuel  uint64
	// cohort identifies the group of rounds with which this round will be added to the
	// game's statistics, or is 0 if there is none; see release_cohort.go.
	cohort uint64
	// approver, resolution and approval describe the first approval of a pending
	// resolution.
	approver   string
	resolution Resolution
	approval   savedResult
}

// resolved records how a frozen round ended and who approved it.
type resolved struct {
	round      uint64
	approvers  [2]string
	resolution Resolution
	saved      savedResult
	// brief is true if approvers holds truncated digests instead of names.
	brief bool
}

type cashKey struct {
	operator string
	id       string
	// packed is the digest used as the key since version 3. It is zero in earlier
	// versions.
	packed ID
}

// cashRecord describes the operation that used a transaction id.
type cashRecord struct {
	request   Hash
	kind      Kind
	wallet    ID
	amount    int64
	tombstone bool
	reversed  bool
	timeMS    int64
	saved     savedResult
	// number is the record's position in the keyLog, since version 3.
	number uint64
	// offloaded is true if the record comes from a key file instead.
	offloaded bool
}

// New returns an empty shard. Its first operation must be a Genesis.
func New() *Shard {
	s := &Shard{
		version:     1,
		quarantined: map[Hash]struct{}{},
		operators:   map[string]*Operator{},
		pinnedBy:    map[gameVersion]int{},
		games:       map[string]*game{},
		accounts:    map[ID]*account{},
		directory:   map[Hash]*Claim{},
		books:       map[brand]*books{},
		cash:        map[cashKey]*cashRecord{},
		expired:     map[Hash]struct{}{},
		tallies:     map[tallyKey]*tally{},
		pins:        map[Hash]*pin{},
		pots:        map[PotID]*PotCounter{},

		stateBytesOf: map[string]int{},
	}
	s.packedState.init()
	return s
}

// find returns the open or recently closed session with the given number, or nil. open
// reports whether the session accepts steps.
func (a *account) find(number uint64) (s *session, open bool) {
	for _, s := range a.sessions {
		if s.number == number {
			return s, !s.dead
		}
	}
	for _, s := range a.closedSessions() {
		if s.number == number {
			return s, false
		}
	}
	return nil, false
}

func (s *session) step(number uint64) *decidedStep {
	for i := range s.recent {
		if s.recent[i].step == number {
			return &s.recent[i]
		}
	}
	return nil
}
