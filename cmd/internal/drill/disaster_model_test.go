package drill_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/tier"
)

type disaster string

const (
	wholeRestore  disaster = "restore"
	timeRestore   disaster = "restore to a time"
	wholeRecovery disaster = "recovery"
	areaRestore   disaster = "area restore"
	areaRecovery  disaster = "area recovery"
	// oldDiskRecovery follows an areaRecovery, and gets the disk that the latter has replaced.
	oldDiskRecovery disaster = "recovery with a replaced disk"
)

// fixedDisasterSeeds together draw every disaster.
var fixedDisasterSeeds = []uint64{3, 6, 7, 12}

func TestDisasters_Model(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	var drawn []disaster
	for _, seed := range fixedDisasterSeeds {
		drawn = append(drawn, drawDisasters(seed)...)
	}
	for _, d := range []disaster{wholeRestore, timeRestore, wholeRecovery, areaRestore, areaRecovery, oldDiskRecovery} {
		if !slices.Contains(drawn, d) {
			t.Errorf("no seed draws a %s", d)
		}
	}
	runDisasterSeeds(t, fixedDisasterSeeds)
}

// TestLong_DisastersModel runs $EDGEREEL_SIM_SEEDS seeds from $EDGEREEL_SIM_SEED on. The latter alone runs one.
func TestLong_DisastersModel(t *testing.T) {
	tier.Long(t)
	first, count := os.Getenv("EDGEREEL_SIM_SEED"), os.Getenv("EDGEREEL_SIM_SEEDS")
	if first == "" {
		first, count = "100", cmp.Or(count, tier.Soak("30", "200"))
	}
	var seeds []uint64
	for i := range must(strconv.ParseUint(cmp.Or(count, "1"), 10, 64))(t) {
		seeds = append(seeds, must(strconv.ParseUint(first, 10, 64))(t)+i)
	}
	runDisasterSeeds(t, seeds)
}

func runDisasterSeeds(t *testing.T, seeds []uint64) {
	t.Helper()
	for _, seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			t.Logf("seed %d: %q; to repeat it: EDGEREEL_LONG=1 EDGEREEL_SIM_SEED=%[1]d go test -run TestLong_DisastersModel", seed, drawDisasters(seed))
			loopback.Simulate(t, func(t *testing.T) { runDisasters(t, seed) })
		})
	}
}

func drawDisasters(seed uint64) []disaster {
	random := rand.New(rand.NewPCG(seed, 1))
	kinds := []disaster{wholeRestore, timeRestore, timeRestore, wholeRecovery, areaRestore, areaRecovery}
	first := oneOf(random, kinds...)
	switch {
	case first == areaRecovery && random.IntN(2) == 0:
		return []disaster{first, oldDiskRecovery}
	case random.IntN(2) == 0:
		return []disaster{first}
	case first == wholeRecovery: // it leaves one voter, and so no area to lose
		kinds = kinds[:4]
	}
	return []disaster{first, oneOf(random, kinds...)}
}

func oneOf[T any](random *rand.Rand, among ...T) T {
	return among[int(random.Float64()*float64(len(among)))] // one number, however many there are
}

// disasterModel plays two casinos, their players and their staff through disasters, and keeps its own
// books. A seed fixes the disasters and the draws, but not the cluster's keys or the rounds' results.
type disasterModel struct {
	*world

	random  *rand.Rand
	serial  int
	books   *books
	players []player
	// accounts, walletIDs, acknowledged and gone are the casinos' records, which no disaster touches.
	accounts     []account
	walletIDs    map[account]string
	acknowledged []call
	gone         map[player]bool
	// remains is what the coming disaster will leave. safe counts the calls that it will not touch.
	remains remains
	safe    int
	// oldDisk is the survivor of an area's recovery, and oldBooks what it holds.
	oldDisk  string
	oldBooks *books
}

func runDisasters(t *testing.T, seed uint64) {
	t.Helper()
	m := &disasterModel{world: newWorld(t), random: rand.New(rand.NewPCG(seed, 2)), books: newBooks(), walletIDs: map[account]string{}, gone: map[player]bool{}}
	steps := slices.Repeat([]func(){m.newPlayer}, 3)
	for _, d := range drawDisasters(seed) {
		m.backUp()
		m.remains, m.safe = remains{ends: map[uint32]*books{}}, -1
		before := m.epochs()
		omens, strike := m.prepare(d)
		m.take(m.interleave(append(steps, slices.Repeat([]func(){m.newCall}, 30)...), omens))
		t.Logf("DISASTER: %s", d)
		strike()
		m.account(d, before)
		steps = m.aftermath()
	}
	m.take(steps)
	m.probe()
}

func (m *disasterModel) take(steps []func()) {
	for _, step := range steps {
		step()
	}
}

// interleave inserts the extra steps at random places after the first quarter, and keeps their order.
func (m *disasterModel) interleave(steps, extra []func()) []func() {
	var places []int
	for range extra {
		places = append(places, len(steps)-m.random.IntN(len(steps)*3/4+1))
	}
	slices.Sort(places)
	for i, place := range slices.Backward(places) {
		steps = slices.Insert(steps, place, extra[i])
	}
	return steps
}

// prepare draws the moments at which parts of the backup or the survivors end, and returns the disaster itself.
func (m *disasterModel) prepare(d disaster) (omens []func(), strike func()) {
	eu, us := oneOf(m.random, votersOf("eu")...), oneOf(m.random, votersOf("us")...)
	switch d {
	case wholeRestore, timeRestore:
		var flags []string
		if d == timeRestore {
			omens = append(omens, func() { flags = []string{"--time", m.markTime()} })
		}
		return append(omens, m.drawUploadEnds("")...), func() { m.endBackup(shardsOf("")...); m.restoreAll(flags...) }
	case areaRestore:
		return m.drawUploadEnds("us"), func() { m.endBackup(shardsOf("us")...); m.restoreArea("") }
	case areaRecovery:
		omens = append(m.drawUploadEnds("us"), func() { m.endSurvivor(us); m.oldDisk, m.oldBooks = m.config(us).Data, m.books.clone() })
		return omens, func() { m.restoreArea(us) }
	case oldDiskRecovery:
		return []func(){func() { m.endSurvivor(eu) }}, func() {
			for _, shard := range shardsOf("us") {
				m.remains.ends[shard] = m.oldBooks
			}
			m.safe = 0
			m.recoverAll(eu, true, m.oldDisk)
		}
	case wholeRecovery:
	}
	if len(m.running) == 1 {
		only := slices.Collect(maps.Keys(m.running))[0]
		return nil, func() { m.recoverAll(only, false) }
	}
	omens = []func(){func() { m.endSurvivor(eu) }, func() { m.endSurvivor(us) }}
	m.random.Shuffle(2, func(a, b int) { omens[a], omens[b] = omens[b], omens[a] })
	return omens, func() { m.recoverAll(eu, false, m.config(us).Data) }
}

// drawUploadEnds lets the backups of single shards or whole areas end early, within one area unless that is "".
func (m *disasterModel) drawUploadEnds(area string) (omens []func()) {
	for range m.random.IntN(5) {
		shards := []uint32{oneOf(m.random, shardsOf(area)...)}
		if m.random.IntN(2) == 0 {
			shards = shardsOf(areaVoters[shards[0]-1][:2])
		}
		omens = append(omens, func() { m.endBackup(shards...) })
	}
	return omens
}

// end notes that some shards will keep nothing later than this moment.
func (m *disasterModel) end(what string, shards []uint32) {
	if m.t.Logf("%s of shards %v", what, shards); m.safe < 0 {
		m.safe = len(m.acknowledged)
	}
	now := m.books.clone()
	for _, shard := range shards {
		m.remains.ends[shard] = now
	}
}

func (m *disasterModel) endBackup(shards ...uint32) {
	m.end("END OF THE BACKUP", m.endBackups(shards...))
}

// endSurvivor stops a voter while the others of its area go on. Their backup ends no later.
func (m *disasterModel) endSurvivor(name string) {
	m.endBackups(shardsOf(name[:2])...)
	m.awaitReplicas()
	m.stop(name)
	m.end("END OF THE SURVIVOR "+name, shardsOf(name[:2]))
}

func (m *disasterModel) markTime() string {
	const margin = 100 * time.Millisecond
	m.end("TIME TO RESTORE", nil)
	m.remains.mark = m.books.clone()
	defer func() { <-time.After(margin) }()
	return restore.TimeText((<-time.After(margin)).UnixMilli())
}

// account brings the books to what has survived, and compares them with the new ledger.
func (m *disasterModel) account(d disaster, epochsBefore map[uint32]uint32) {
	for _, shard := range shardsOf("") {
		m.remains.ends[shard] = cmp.Or(m.remains.ends[shard], m.books)
	}
	var open doubts
	m.books, open = m.remains.survive(m.books, m.players)
	m.resolve(open)
	m.compare(m.players...)
	for shard, epoch := range m.epochs() {
		playsOn := (d == areaRestore || d == areaRecovery) && slices.Contains(shardsOf("eu"), shard)
		if !playsOn && epoch <= epochsBefore[shard] {
			m.t.Fatalf("shard %d starts epoch %d, although it has been in epoch %d", shard, epoch, epochsBefore[shard])
		}
	}
}

// aftermath draws up to two replays and the staff's steps in any order, with new calls among them.
func (m *disasterModel) aftermath() (steps []func()) {
	var replay []func()
	for _, c := range m.acknowledged[m.random.IntN(max(m.safe, 0)+1):] {
		replay = append(replay, func() {
			if !m.gone[c.player] || c.kind == callErase {
				m.do("replay", c)
			}
		})
	}
	parts := [][]func(){replay, replay, {func() { m.rebook("acme") }}, {func() { m.rebook("nova") }}, {m.cancelUndone, m.cancelUndone}, {m.overdraw}, {m.newCall, m.newCall}}
	for _, i := range m.random.Perm(len(parts)) {
		if m.random.IntN(3) > 0 {
			steps = append(steps, parts[i]...)
		}
	}
	return m.interleave(steps, slices.Repeat([]func(){m.newCall}, oneOf(m.random, 0, 4, 12)))
}

func (m *disasterModel) next() int {
	m.serial++
	return m.serial
}

// first makes a call with a new key, which later replays repeat if it succeeds.
func (m *disasterModel) first(c call) bool {
	c.key = fmt.Sprint("k", m.next())
	ok := m.do("casino", c)
	if ok {
		m.acknowledged = append(m.acknowledged, c)
	}
	return ok
}

func (m *disasterModel) newPlayer() {
	p := player{[]string{"nova", "acme"}[len(m.players)%2], fmt.Sprint("player-", len(m.players))}
	m.players = append(m.players, p)
	m.newWallet(account{p, "EUR"})
}

func (m *disasterModel) newWallet(a account) {
	if m.first(call{account: a, kind: callOpen, names: oneOf(m.random, areaVoters...)}) {
		if !slices.Contains(m.accounts, a) {
			m.accounts = append(m.accounts, a)
		}
		m.first(call{account: a, kind: callDeposit, amountMinor: m.amountMinor()})
	}
}

func (m *disasterModel) amountMinor() int64 { return 100 + m.random.Int64N(900) }

// newCall draws what a casino or a player does next. Its choices follow the books, so most succeed.
func (m *disasterModel) newCall() {
	if len(m.accounts) < 2 {
		m.newPlayer()
	}
	a := oneOf(m.random, m.accounts...)
	w, amountMinor := cmp.Or(m.books.wallets[m.walletIDs[a]], &walletBook{}), m.amountMinor()
	switch draw := m.random.IntN(24); {
	case draw < 2:
		m.newPlayer()
	case draw < 4:
		m.newWallet(account{a.player, oneOf(m.random, "EUR", "USD", "USD")})
	case draw < 5:
		m.first(call{account: a, kind: callDeposit, amountMinor: amountMinor})
	case draw < 8:
		m.first(call{account: a, kind: callWithdraw, amountMinor: -max(oneOf(m.random, w.netMinor, w.availableMinor(), w.availableMinor()/2), 1)})
	case draw < 9:
		m.first(call{account: a, kind: callChargeback, amountMinor: -amountMinor / 2})
	case draw < 10:
		m.first(call{account: a, kind: callCorrect, amountMinor: amountMinor / oneOf[int64](m.random, 2, -2)})
	case draw < 11:
		if i := slices.IndexFunc(w.booked, func(c call) bool { return c.kind == callDeposit }); i >= 0 {
			m.first(call{account: a, kind: callReverse, names: w.booked[i].key})
		}
	case draw < 13:
		m.first(call{account: a, kind: callLimit, amountMinor: amountMinor})
	case draw < 16:
		m.changeGrants(a)
	case draw < 21:
		m.changeBlocks(a)
	case draw < 23:
		m.stake(a)
	default:
		m.leave(a.player)
	}
}

// changeGrants cancels any player's grant, or makes one.
func (m *disasterModel) changeGrants(a account) {
	for _, other := range m.accounts {
		if w := m.books.wallets[m.walletIDs[other]]; w != nil && len(w.activeGrants()) > 0 && m.random.IntN(3) > 0 {
			m.first(call{account: other, kind: callUngrant, names: w.activeGrants()[0]})
			return
		}
	}
	m.first(call{account: a, kind: callGrant})
}

// changeBlocks lifts any player's block, places one, or both. It reuses the IDs of lifted blocks.
func (m *disasterModel) changeBlocks(a account) {
	for _, other := range m.accounts {
		inForce := m.books.blocks[other.player].inForce
		if len(inForce) == 0 || m.random.IntN(3) == 0 {
			continue
		}
		id := oneOf(m.random, slices.Sorted(maps.Keys(inForce))...)
		if !inForce[id].needsID && !inForce[id].freezes {
			id = ""
		}
		if m.first(call{account: other, kind: callUnblock, names: id}) {
			if a = other; m.random.IntN(2) == 0 {
				return
			}
			break
		}
	}
	c := call{account: a, kind: callBlock, names: oneOf(m.random, "", "review")}
	if c.terms = (blockTerms{freezes: m.random.IntN(3) == 0, needsID: c.names != ""}); m.random.IntN(8) == 0 {
		c.names, c.terms = "exclusion", blockTerms{excludes: true, needsID: true}
	}
	m.first(c)
}

// leave empties a player's wallets and erases the player, who does not register again.
func (m *disasterModel) leave(p player) {
	for _, a := range m.accounts {
		if w := m.books.wallets[m.walletIDs[a]]; w != nil && a.player == p && w.availableMinor() > 0 {
			m.first(call{account: a, kind: callWithdraw, amountMinor: -w.availableMinor()})
		}
	}
	if m.gone[p] = m.first(call{account: account{player: p}, kind: callErase}); m.gone[p] {
		m.accounts = slices.DeleteFunc(m.accounts, func(a account) bool { return a.player == p })
	}
}

// cancelUndone has the staff cancel an undone payment that no undone reversal names.
func (m *disasterModel) cancelUndone() {
	var candidates []call
	for _, a := range m.accounts {
		w := cmp.Or(m.books.wallets[m.walletIDs[a]], &walletBook{})
		for _, c := range w.undone {
			if c.kind != callReverse && !slices.ContainsFunc(w.undone, reversalOf(c.key)) {
				candidates = append(candidates, c)
			}
		}
	}
	if len(candidates) > 0 {
		c := oneOf(m.random, candidates...)
		m.do("staff", call{account: c.account, kind: callReverse, key: fmt.Sprint("k", m.next()), names: c.key})
	}
}

// overdraw tries to withdraw and to stake reserved money.
func (m *disasterModel) overdraw() {
	for _, a := range m.accounts {
		if w := m.books.wallets[m.walletIDs[a]]; w != nil && w.reservedMinor() > 0 {
			m.first(call{account: a, kind: callWithdraw, amountMinor: -w.availableMinor() - 1})
			m.stake(a)
		}
	}
}

// probe ends a run. No reserved money can leave, and a new self-exclusion stops every wallet.
func (m *disasterModel) probe() {
	m.overdraw()
	for _, a := range m.accounts {
		m.first(call{account: a, kind: callBlock, names: "exclusion", terms: blockTerms{excludes: true, needsID: true}})
		m.first(call{account: a, kind: callDeposit, amountMinor: 1})
	}
	m.compare(m.players...)
}
