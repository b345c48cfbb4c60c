package wallet

// Shard is the state of one wallet shard: everything that is replicated,
// snapshotted and needed to decide the next operation.
type Shard struct {
	cluster string
	number  uint32
	epoch   uint32
	version uint8

	// seq and chain stand at the last operation that changed the ledger.
	seq   uint64
	chain Hash
	// nowMS is shard time; anchorMS the median of the voters' last reading and
	// anchorBy the node that proposed it.
	nowMS    int64
	anchorMS int64
	anchorBy string
	// setBackMS is the shard time to which it was last set back, 0 for never; see age.
	setBackMS int64
	// guessed says that the last anchor is no agreement: a voter spoke against the others,
	// and nobody had measured how long the shard stood still; see agree.
	guessed bool

	operators map[string]*Operator
	games     map[string]*game
	// quarantined holds the digests an incident took out of play, under
	// whatever game they come back.
	quarantined map[Hash]struct{}
	// accounts, directory, cash, cashOrder and expired hold wallets, persons and
	// keys up to version 2; from version 3 on they are empty, see packedState.
	accounts  map[ID]*account
	directory map[Hash]*Claim
	books     map[brand]*books
	cash      map[cashKey]*cashRecord
	// cashOrder lists the keys of cash in order of time, for expiry.
	cashOrder   []cashKey
	expired     map[Hash]struct{}
	checkpoints []Checkpoint

	// tallies count what rounds came to, from version 2 on.
	tallies map[tallyKey]*tally

	// openRounds, stateBytes and pins follow from accounts; pins has the builds of
	// the open rounds.
	openRounds int
	stateBytes int
	pins       map[Hash]*pin

	packedState

	// applying says that Apply runs, work is the wallet its present operation
	// unpacked and pack where it is packed again.
	applying bool
	work     *account
	pack     writer
	// space is where work is unpacked, slot where the present result is wanted,
	// reading what decodes entries.
	space account
	slot  *Result
	// fresh says that nothing was written into slot yet.
	fresh   bool
	reading entryReader
	// proposer is that of the entry being applied, sinceMS what it measured since its last
	// Clock; they outlive no Apply.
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
	// books are those of its brand, once booksOf looked for them.
	books   *books
	balance int64
	held    int64
	// debt is what reversals could not take back because it was spent. What comes in pays
	// it first, so a wallet has a balance or a debt, never both.
	debt int64
	// next is the seed that the next session takes, nil for none.
	next *Committed
	seq  uint64
	// links are where its records lie, block what was ordered about its player.
	links links
	block *block

	// words are what persons last said about frozen rounds, from version 5 on.
	words []word

	lastSession uint64
	lastRound   uint64
	lastRoundMS int64
	// sessions are the open ones in order of number; closed keeps the last few
	// that ended, so that a late retry still gets its answer.
	sessions []*session
	closed   []*session
	// packedClosed are the closed ones as long as nobody asked for them, with the
	// names they use; see ended.
	packedClosed []byte
	names        []string
}

// session is a sitting at a game. At most one per wallet and game is open.
type session struct {
	number uint64
	game   string
	fixed  fixed
	// briefKey is what stays of the key once a session of version 3 is closed.
	briefKey string
	// dead says that a new epoch ended the session while its round is held for
	// resolution.
	dead     bool
	openedMS int64
	// decided is the last step with a result, nonce the last one consumed.
	decided uint64
	nonce   uint64
	rounds  uint64
	round   *round
	// space is where round is unpacked.
	space *round
	// recent holds the last results in order of step, with what was asked.
	recent []decidedStep
	opened answer
	// resolved is the last resolution of a frozen round, for its retries.
	resolved *resolved
	// closing is the answer to the session's end; none where a new epoch ended it.
	closing answer
}

// answer is what a key came to: up to version 2 the whole result, from version 3
// on the sequence at which the journal has it.
type answer struct {
	seq    uint64
	result *Result
}

// again gives the answer once more.
func (s *Shard) again(a answer) *Result {
	if a.result != nil {
		res := *a.result
		res.Repeat = true
		return &res
	}
	return &Result{Effect: Applied, Epoch: s.epoch, Seq: a.seq, Repeat: true, Recall: true}
}

// answerOf keeps a sealed result as the shard's version wants it.
func (s *Shard) answerOf(res *Result) answer {
	if s.version >= versionPacked {
		return answer{seq: res.Seq}
	}
	kept := *res
	return answer{seq: res.Seq, result: &kept}
}

type decidedStep struct {
	step    uint64
	request Hash
	answer  answer
}

// round is a paid game cycle that is still open.
type round struct {
	number      uint64
	digest      Hash
	mode        Mode
	stakeMinor  int64
	costMinor   int64
	winMinor    int64
	nextActions uint32
	state       []byte
	frozen      bool
	// stopped says that a person froze it, steppedMS when its last step was decided, 0 for
	// before version 5.
	stopped   bool
	steppedMS int64
	// meter and fuel are those of the build the round opened on.
	meter uint16
	fuel  uint64
	// cohort is the number of the one it is counted in; 0 is none.
	cohort uint64
	// approver asked for resolution; approval is the result of that.
	approver   string
	resolution Resolution
	approval   answer
}

// resolved is how a frozen round ended and who asked for it.
type resolved struct {
	round      uint64
	approvers  [2]string
	resolution Resolution
	answer     answer
	// brief says that only digests stay of the approvers.
	brief bool
}

type cashKey struct {
	operator string
	id       string
	// packed is the digest of both that version 3 keeps; before, it is unset.
	packed ID
}

// cashRecord is what a transaction id came to.
type cashRecord struct {
	request   Hash
	kind      Kind
	wallet    ID
	amount    int64
	tombstone bool
	reversed  bool
	timeMS    int64
	answer    answer
	// number is that of a packed key among the others.
	number uint64
}

// New gives an empty shard, before its Genesis.
func New() *Shard {
	s := &Shard{
		version:     1,
		quarantined: map[Hash]struct{}{},
		operators:   map[string]*Operator{},
		games:       map[string]*game{},
		accounts:    map[ID]*account{},
		directory:   map[Hash]*Claim{},
		books:       map[brand]*books{},
		cash:        map[cashKey]*cashRecord{},
		expired:     map[Hash]struct{}{},
		tallies:     map[tallyKey]*tally{},
		pins:        map[Hash]*pin{},
	}
	s.packedState.init()
	return s
}

// find gives the open session of a number, or one of the retained closed ones.
func (a *account) find(number uint64) (s *session, open bool) {
	for _, s := range a.sessions {
		if s.number == number {
			return s, !s.dead
		}
	}
	for _, s := range a.ended() {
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
