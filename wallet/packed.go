package wallet

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// Since version 3 a shard stores wallets, transaction keys and the player directory as
// packed bytes. An operation unpacks the values it needs and packs them again
// afterwards. Strings that many wallets share are stored once per shard and referenced
// by number.

// names is the table of shared strings. They are numbered in order of first use, which
// is the same on every replica.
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

// name reads a string number and returns that string from list.
func (r *reader) name(list []string) string {
	i := r.uint()
	if i >= uint64(len(list)) {
		r.fail(fmt.Errorf("name %d of %d: %w", i, len(list), ErrDamaged))
		return ""
	}
	return list[i]
}

// briefBytes is the length to which a wallet truncates two kinds of digests: those of
// requests, and those of closed sessions' idempotency keys. Short digests are safe
// here. A collision would make a request look like a retry and return an earlier
// result of the same wallet, but would never execute anything.
const briefBytes = 8

// brief zeroes all but the first briefBytes of a digest.
func brief(h Hash) Hash {
	clear(h[briefBytes:])
	return h
}

func briefOf(text string) string {
	sum := sha256.Sum256([]byte(text))
	return string(sum[:briefBytes])
}

// account returns a wallet, or nil if it does not exist. Since version 3 it returns an
// unpacked copy. During Apply the copy is valid for the current operation, and save
// writes it back.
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
	if s.applying {
		s.work = s.unpackInto(&s.scratch, id, b)
		return s.work
	}
	return s.unpackInto(&account{}, id, b)
}

// unpackInto replaces a with the packed wallet b, reusing its memory, and returns a.
func (s *Shard) unpackInto(a *account, id ID, b []byte) *account {
	*a = account{id: id, sessions: a.sessions[:0]}
	if err := a.unpack(b, s.names.list); err != nil {
		// This cannot happen: every wallet was either validated by Restore or packed
		// by this process.
		panic(fmt.Sprintf("wallet %s: %v", id, err))
	}
	return a
}

// add inserts a new wallet.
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
	s.indexRounds(s.work)
	s.indexOutbox(s.work)
	s.wallets.put(s.work.id, s.pack.b) // last, because it overwrites the bytes that s.work aliases
}

// The high bits of a packed wallet's exponent byte flag its optional fields, which
// follow the open sessions. A wallet without optional fields has the same encoding as
// in version 3, so adding a field does not require repacking existing wallets.
const (
	walletExponent  = 0x0f
	walletDebt      = 0x10
	walletApprovals = 0x20
	walletNext      = 0x40
	walletLinks     = 0x80
)

// rare returns the flags of the optional fields that are set.
func (a *account) rare() (bits byte) {
	if a.debt != 0 {
		bits |= walletDebt
	}
	if len(a.approvals) != 0 {
		bits |= walletApprovals
	}
	if a.next != nil {
		bits |= walletNext
	}
	if a.links.last != 0 {
		bits |= walletLinks
	}
	return bits
}

// pack encodes the wallet. The currency and the balance are near the start, so that
// Sums can skip the rest.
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
	if rare&walletApprovals != 0 {
		w.uint(uint64(len(a.approvals)))
		for i := range a.approvals {
			a.approvals[i].pack(w)
		}
	}
	if rare&walletNext != 0 {
		a.next.pack(w, n)
	}
	if rare&walletLinks != 0 {
		a.packLinks(w)
	}
	if len(a.packedGrants) != 0 {
		w.byte(tagFreeRounds)
		w.bytes(a.packedGrants)
	}
	if len(a.packedRedemptions) != 0 {
		w.byte(tagRedemptions)
		w.bytes(a.packedRedemptions)
	}
	a.packProtection(w)
	a.lastGame.pack(w, n)
	if a.carryFraction != 0 {
		w.byte(tagCarry)
		w.fraction(a.carryFraction)
	}
	if a.next != nil && a.next.seq != 0 {
		w.byte(tagSeedSeq)
		w.uint(a.next.seq)
	}
	if a.seamless() {
		w.byte(tagSeamless)
		w.bytes(a.packedOutbox)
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

// openSessions returns the number of open sessions in a packed wallet.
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
	if first&walletApprovals != 0 {
		for range r.items() {
			var given approval
			given.unpack(r)
			a.approvals = append(a.approvals, given)
		}
	}
	if first&walletNext != 0 {
		a.next = &Committed{}
		a.next.unpack(r, list)
	}
	if first&walletLinks != 0 {
		a.unpackLinks(r)
	}
	if r.tagged(tagFreeRounds) {
		a.packedGrants = r.limited()
		r.set(len(a.packedGrants) != 0)
	}
	if r.tagged(tagRedemptions) {
		a.packedRedemptions = r.limited()
		r.set(len(a.packedRedemptions) != 0)
	}
	a.unpackProtection(r)
	a.lastGame.unpack(r, list)
	if r.tagged(tagCarry) {
		a.carryFraction = r.fraction()
		r.set(a.carryFraction != 0)
	}
	if a.next != nil && r.tagged(tagSeedSeq) {
		a.next.seq = r.uint()
		r.set(a.next.seq != 0)
	}
	if r.tagged(tagSeamless) {
		a.packedOutbox = r.limited()
		r.set(a.seamless())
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

// spare appends an empty session and returns it, reusing a previously allocated one if
// possible.
func (a *account) spare() *session {
	n := len(a.sessions)
	if n == cap(a.sessions) || a.sessions[:n+1][n] == nil {
		a.sessions = append(a.sessions, &session{recent: make([]decidedStep, 0, retainedResults+1)})
		return a.sessions[n]
	}
	a.sessions = a.sessions[:n+1]
	ses := a.sessions[n]
	*ses = session{recent: ses.recent[:0], scratch: ses.scratch}
	return ses
}

// closedSessions returns the retained closed sessions. It unpacks them on first use,
// because most operations do not need them.
func (a *account) closedSessions() []*session {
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
		w.uint(d.saved.seq)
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
		if s.scratch == nil {
			s.scratch = &round{}
		}
		s.round = s.scratch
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
		d.saved.seq = r.uint()
		s.recent = append(s.recent, d)
	}
	if r.bool() {
		s.resolved = &resolved{}
		s.resolved.unpack(r)
	}
}

// retire shrinks a closed session. It keeps only the data needed to respond to retries
// of four requests: OpenSession, the last step, CloseSession and Resolve.
func (s *session) retire() {
	s.briefKey, s.fixed, s.openedMS, s.nonce, s.rounds = briefOf(s.fixedPart().key), fixed{}, 0, 0, 0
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
		w.uint(s.recent[0].saved.seq)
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
		d.saved.seq = r.uint()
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

// skipClosed validates and skips one packed closed session.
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
	w.uint(d.saved.seq)
}

func (d *resolved) unpack(r *reader) {
	d.round, d.brief, d.approvers = r.uint(), r.bool(), [2]string{r.string(), r.string()}
	d.resolution, d.saved.seq = Resolution(r.byte()), r.uint()
}

// fixed holds the immutable fields of an open session. Since version 3 they stay
// packed until they are needed.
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

// fixedPart returns the session's immutable fields, unpacking them on first use.
func (s *session) fixedPart() *fixed {
	if s.fixed.packed != nil {
		if err := s.fixed.unpack(); err != nil {
			panic(fmt.Sprintf("session %d: %v", s.number, err))
		}
		s.fixed.packed = nil
	}
	return &s.fixed
}

// openedBy returns the session that was opened with the idempotency key, or nil. It
// hashes the key at most once.
func (a *account) openedBy(key string) *session {
	brief := ""
	for _, list := range [][]*session{a.sessions, a.closedSessions()} {
		for _, ses := range list {
			if ses.briefKey == "" {
				if ses.fixedPart().key == key {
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

// by reports whether person was one of the two approvers.
func (d *resolved) by(person string) bool {
	if d.brief {
		person = briefOf(person)
	}
	return slices.Contains(d.approvers[:], person)
}
