package wallet

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// From version 3 on a shard keeps wallets, cash keys and the directory packed
// in trees: an operation unpacks what it touches and packs it again. Names that
// many wallets share stand once, in a list of the shard.

// names numbers strings in the order in which they were first used, which is
// the same on every replica.
type names struct {
	list  []string
	index map[string]uint64
}

func (n *names) number(name string) uint64 {
	i, ok := n.index[name]
	if !ok {
		if n.index == nil {
			n.index = map[string]uint64{}
		}
		i = uint64(len(n.list))
		n.list = append(n.list, name)
		n.index[name] = i
	}
	return i
}

// name reads one of the numbered strings.
func (r *reader) name(list []string) string {
	i := r.uint()
	if i >= uint64(len(list)) {
		r.fail(fmt.Errorf("name %d of %d: %w", i, len(list), ErrDamaged))
		return ""
	}
	return list[i]
}

// briefBytes is what stays of a request's digest, or of a closed session's key,
// beside a wallet. A false match could only repeat an answer of the same wallet,
// never execute anything.
const briefBytes = 8

// brief cuts a digest down to what is kept.
func brief(h Hash) Hash {
	clear(h[briefBytes:])
	return h
}

func briefOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return string(sum[:briefBytes])
}

// account gives a wallet, nil where there is none. From version 3 on it is a
// copy: one operation's, which save takes back.
func (s *Shard) account(id ID) *account {
	if s.version < versionPacked {
		return s.accounts[id]
	}
	if s.applying && s.work != nil && s.work.id == id {
		return s.work
	}
	b := s.wallets.get(id)
	if b == nil {
		return nil
	}
	var a *account
	if s.applying {
		a = &s.space
		s.work = a
	} else {
		a = &account{}
	}
	*a = account{id: id, sessions: a.sessions[:0]}
	if err := a.unpack(b, s.names.list); err != nil {
		// Restore has read every wallet, and the rest was packed here.
		panic(fmt.Sprintf("wallet %s: %v", id, err))
	}
	return a
}

// add takes in a new wallet.
func (s *Shard) add(a *account) {
	if s.version < versionPacked {
		s.accounts[a.id] = a
		return
	}
	s.work = a
}

// save packs the wallet that an applied operation changed.
func (s *Shard) save() {
	if s.work == nil || s.version < versionPacked {
		return
	}
	s.pack.b = s.pack.b[:0]
	s.work.pack(&s.pack, &s.names)
	s.wallets.put(s.work.id, s.pack.b)
}

// eachAccount visits the wallets in order of id, in version 3, or in none.
func (s *Shard) eachAccount(fn func(*account)) {
	for _, a := range s.accounts {
		fn(a)
	}
	_ = s.wallets.ascend(func(id ID, b []byte) error {
		a := &account{id: id}
		if err := a.unpack(b, s.names.list); err != nil {
			return err
		}
		fn(a)
		return nil
	})
}

// What few wallets have stands behind the open sessions, and a bit above the
// exponent says that it is there. So a wallet without any is packed as in version 3,
// and none has to be packed anew when a version adds a field.
const (
	walletExponent = 0x0f
	walletDebt     = 0x10
	walletWords    = 0x20
	walletNext     = 0x40
	walletLinks    = 0x80
)

// rare gives the bits of what is set of the rare fields.
func (a *account) rare() (bits byte) {
	if a.debt != 0 {
		bits |= walletDebt
	}
	if len(a.words) != 0 {
		bits |= walletWords
	}
	if a.next != nil {
		bits |= walletNext
	}
	if a.links.last != 0 {
		bits |= walletLinks
	}
	return bits
}

// The first fields of a packed wallet are those that sums are made of.
func (a *account) pack(w *writer, n *names) {
	rare := a.rare()
	w.uint(n.number(a.operator))
	w.uint(n.number(a.currency.Code))
	w.byte(a.currency.Exponent | rare)
	w.int(a.balance)
	w.int(a.held)
	w.uint(a.seq)
	w.uint(a.lastSession)
	w.uint(a.lastRound)
	w.int(a.lastRoundMS)
	w.uint(uint64(len(a.sessions)))
	for _, ses := range a.sessions {
		ses.pack(w, n)
	}
	if rare&walletDebt != 0 {
		w.int(a.debt)
	}
	if rare&walletWords != 0 {
		w.uint(uint64(len(a.words)))
		for i := range a.words {
			a.words[i].pack(w)
		}
	}
	if rare&walletNext != 0 {
		a.next.pack(w, n)
	}
	if rare&walletLinks != 0 {
		a.packLinks(w)
	}
	if a.packedClosed != nil {
		w.b = append(w.b, a.packedClosed...)
		return
	}
	w.uint(uint64(len(a.closed)))
	for _, ses := range a.closed {
		ses.packClosed(w, n)
	}
}

// openSessions reads how many a packed wallet has.
func openSessions(b []byte) uint64 {
	r := &reader{b: b}
	r.uint()
	r.uint()
	r.byte()
	for range 6 {
		r.uint()
	}
	return r.uint()
}

func (a *account) unpack(b []byte, list []string) error {
	r := &reader{b: b}
	a.operator = r.name(list)
	a.currency.Code = r.name(list)
	first := r.byte()
	a.currency.Exponent = first & walletExponent
	a.balance, a.held, a.seq = r.int(), r.int(), r.uint()
	a.lastSession, a.lastRound, a.lastRoundMS = r.uint(), r.uint(), r.int()
	for range r.count() {
		ses := a.spare()
		ses.unpack(r, list)
		if r.err != nil {
			return r.err
		}
	}
	if first&walletDebt != 0 {
		a.debt = r.int()
	}
	if first&walletWords != 0 {
		for range r.items() {
			var said word
			said.unpack(r)
			a.words = append(a.words, said)
		}
	}
	if first&walletNext != 0 {
		a.next = &Committed{}
		a.next.unpack(r, list)
	}
	if first&walletLinks != 0 {
		a.unpackLinks(r)
	}
	if r.err != nil {
		return r.err
	}
	if a.rare() != first&^walletExponent {
		return errNonCanonical
	}
	a.packedClosed, a.names = r.b, list
	return nil
}

// spare adds an empty session, in memory of one unpacked before if there is any.
func (a *account) spare() *session {
	n := len(a.sessions)
	if n == cap(a.sessions) || a.sessions[:n+1][n] == nil {
		a.sessions = append(a.sessions, &session{recent: make([]decidedStep, 0, retainedResults+1)})
		return a.sessions[n]
	}
	a.sessions = a.sessions[:n+1]
	ses := a.sessions[n]
	*ses = session{recent: ses.recent[:0], space: ses.space}
	return ses
}

// ended gives the retained closed sessions; most operations never ask.
func (a *account) ended() []*session {
	if a.packedClosed != nil {
		closed, err := unpackClosed(a.packedClosed, a.names)
		if err != nil {
			panic(fmt.Sprintf("wallet %s: %v", a.id, err))
		}
		a.closed, a.packedClosed = closed, nil
	}
	return a.closed
}

func unpackClosed(b []byte, list []string) (closed []*session, err error) {
	r := &reader{b: b}
	for range r.items() {
		ses := &session{}
		ses.unpackClosed(r, list)
		closed = append(closed, ses)
	}
	return closed, r.done()
}

func (s *session) pack(w *writer, n *names) {
	w.uint(s.number)
	w.uint(n.number(s.game))
	w.bytes(s.fixed.pack())
	w.bool(s.dead)
	w.int(s.openedMS)
	w.uint(s.decided)
	w.uint(s.nonce)
	w.uint(s.rounds)
	w.uint(s.opened.seq)
	w.bool(s.round != nil)
	if s.round != nil {
		s.round.pack(w, n)
	}
	w.uint(uint64(len(s.recent)))
	for i := range s.recent {
		d := &s.recent[i]
		w.b = append(w.b, d.request[:briefBytes]...)
		w.uint(d.answer.seq)
	}
	w.bool(s.resolved != nil)
	if s.resolved != nil {
		s.resolved.pack(w)
	}
}

func (s *session) unpack(r *reader, list []string) {
	s.number, s.game = r.uint(), r.name(list)
	s.fixed.packed = r.take(r.uint())
	s.dead, s.openedMS, s.decided, s.nonce, s.rounds = r.bool(), r.int(), r.uint(), r.uint(), r.uint()
	s.opened.seq = r.uint()
	if r.bool() {
		if s.space == nil {
			s.space = &round{}
		}
		s.round = s.space
		*s.round = round{}
		s.round.unpack(r, list)
	}
	kept := uint64(r.count())
	if kept > min(s.decided, retainedResults) {
		r.fail(errNonCanonical)
		return
	}
	for i := range kept {
		d := decidedStep{step: s.decided - kept + 1 + i}
		copy(d.request[:], r.take(briefBytes))
		d.answer.seq = r.uint()
		s.recent = append(s.recent, d)
	}
	if r.bool() {
		s.resolved = &resolved{}
		s.resolved.unpack(r)
	}
}

// retire makes a session that ended into what is kept of it: enough to answer a
// retry of its opening, of its last step, of its closing and of a resolution.
func (s *session) retire() {
	s.briefKey, s.fixed, s.openedMS, s.nonce, s.rounds = briefOf(s.fix().key), fixed{}, 0, 0, 0
	if kept := len(s.recent); kept > 1 {
		s.recent = slices.Clone(s.recent[kept-1:])
	}
	if s.resolved != nil && !s.resolved.brief {
		d := *s.resolved
		d.brief = true
		for i, person := range d.approvers {
			d.approvers[i] = briefOf(person)
		}
		s.resolved = &d
	}
}

func (s *session) packClosed(w *writer, n *names) {
	w.uint(s.number)
	w.uint(n.number(s.game))
	w.b = append(w.b, s.briefKey...)
	w.uint(s.opened.seq)
	w.uint(s.closing.seq)
	w.uint(s.decided)
	w.bool(len(s.recent) != 0)
	if len(s.recent) != 0 {
		w.b = append(w.b, s.recent[0].request[:briefBytes]...)
		w.uint(s.recent[0].answer.seq)
	}
	w.bool(s.resolved != nil)
	if s.resolved != nil {
		s.resolved.pack(w)
	}
}

func (s *session) unpackClosed(r *reader, list []string) {
	s.number, s.game, s.briefKey = r.uint(), r.name(list), string(r.take(briefBytes))
	s.opened.seq, s.closing.seq, s.decided = r.uint(), r.uint(), r.uint()
	if r.bool() {
		d := decidedStep{step: s.decided}
		copy(d.request[:], r.take(briefBytes))
		d.answer.seq = r.uint()
		s.recent = []decidedStep{d}
	}
	if r.bool() {
		s.resolved = &resolved{}
		s.resolved.unpack(r)
		if r.err == nil && !s.resolved.brief {
			r.fail(errNonCanonical)
		}
	}
}

// skipClosed reads past what unpackClosed would give.
func skipClosed(r *reader, list []string) {
	r.uint()
	if i := r.uint(); i >= uint64(len(list)) {
		r.fail(ErrDamaged)
	}
	r.take(briefBytes)
	r.uint()
	r.uint()
	r.uint()
	if r.bool() {
		r.take(briefBytes)
		r.uint()
	}
	if r.bool() {
		r.uint()
		if !r.bool() {
			r.fail(errNonCanonical)
		}
		r.take(r.uint())
		r.take(r.uint())
		r.byte()
		r.uint()
	}
}

func (d *resolved) pack(w *writer) {
	w.uint(d.round)
	w.bool(d.brief)
	w.string(d.approvers[0])
	w.string(d.approvers[1])
	w.byte(byte(d.resolution))
	w.uint(d.answer.seq)
}

func (d *resolved) unpack(r *reader) {
	d.round, d.brief, d.approvers = r.uint(), r.bool(), [2]string{r.string(), r.string()}
	d.resolution, d.answer.seq = Resolution(r.byte()), r.uint()
}

func (o *round) pack(w *writer, n *names) {
	w.uint(o.number)
	w.hash(o.digest)
	w.uint(uint64(o.mode.ID))
	w.uint(n.number(o.mode.Name))
	w.uint(uint64(o.mode.CostX100))
	w.uint(o.mode.MaxWinX)
	w.int(o.stakeMinor)
	w.int(o.costMinor)
	w.int(o.winMinor)
	w.uint(uint64(o.nextActions))
	w.bytes(o.state)
	w.byte(o.flags())
	if o.cohort != 0 {
		w.uint(o.cohort)
	}
	if o.steppedMS != 0 {
		w.int(o.steppedMS)
	}
	w.uint(uint64(o.meter))
	w.uint(o.fuel)
	w.string(o.approver)
	if o.approver != "" {
		w.byte(byte(o.resolution))
		w.uint(o.approval.seq)
	}
}

// What a packed round says in one byte.
const (
	roundFrozen = 0x01
	// roundCohort says that the number of its cohort follows.
	roundCohort = 0x02
	// roundStepped says that the time of its last step follows.
	roundStepped = 0x04
	roundStopped = 0x08
)

func (o *round) flags() (bits byte) {
	if o.frozen {
		bits |= roundFrozen
	}
	if o.cohort != 0 {
		bits |= roundCohort
	}
	if o.steppedMS != 0 {
		bits |= roundStepped
	}
	if o.stopped {
		bits |= roundStopped
	}
	return bits
}

func (o *round) unpack(r *reader, list []string) {
	o.number, o.digest = r.uint(), r.hash()
	o.mode = Mode{ID: r.uint32(), Name: r.name(list), CostX100: r.uint32(), MaxWinX: r.uint()}
	o.stakeMinor, o.costMinor, o.winMinor = r.int(), r.int(), r.int()
	o.nextActions, o.state = r.uint32(), r.take(r.uint())
	bits := r.byte()
	o.frozen = bits&roundFrozen != 0
	if bits&roundCohort != 0 {
		o.cohort = r.uint()
	}
	if bits&roundStepped != 0 {
		o.steppedMS = r.int()
	}
	o.stopped = bits&roundStopped != 0
	if o.flags() != bits {
		r.fail(errNonCanonical)
	}
	o.meter, o.fuel = r.uint16(), r.uint()
	if o.approver = r.string(); o.approver != "" {
		o.resolution, o.approval.seq = Resolution(r.byte()), r.uint()
	}
}

// fixed is what never changes of an open session. In version 3 it is unpacked
// only where it is needed.
type fixed struct {
	packed     []byte
	key        string
	clientSeed string
	commitment Hash
	sealed     []byte
	keyID      string
	algorithm  uint32
}

func (f *fixed) pack() []byte {
	if f.packed != nil {
		return f.packed
	}
	w := &writer{b: make([]byte, 0, 256)}
	w.string(f.key)
	w.string(f.clientSeed)
	w.hash(f.commitment)
	w.bytes(f.sealed)
	w.string(f.keyID)
	w.uint(uint64(f.algorithm))
	return w.b
}

func (f *fixed) unpack() error {
	r := &reader{b: f.packed}
	f.key, f.clientSeed, f.commitment = r.string(), r.string(), r.hash()
	f.sealed, f.keyID, f.algorithm = r.bytes(), r.string(), r.uint32()
	return r.done()
}

// fix gives the fixed part, unpacked once.
func (s *session) fix() *fixed {
	if s.fixed.packed != nil {
		if err := s.fixed.unpack(); err != nil {
			panic(fmt.Sprintf("session %d: %v", s.number, err))
		}
		s.fixed.packed = nil
	}
	return &s.fixed
}

// openedBy finds the session that a key opened, nil for none. It hashes the key once at most.
func (a *account) openedBy(key string) *session {
	brief := ""
	for _, list := range [][]*session{a.sessions, a.ended()} {
		for _, ses := range list {
			if ses.briefKey == "" {
				if ses.fix().key == key {
					return ses
				}
				continue
			}
			if brief == "" {
				brief = briefOf(key)
			}
			if ses.briefKey == brief {
				return ses
			}
		}
	}
	return nil
}

// by says whether a person took part in a resolution.
func (d *resolved) by(person string) bool {
	if d.brief {
		person = briefOf(person)
	}
	return slices.Contains(d.approvers[:], person)
}
