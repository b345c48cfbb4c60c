package shardsim

import (
	"crypto/sha256"
	"fmt"
	"hash"

	"github.com/edgereel/edgereel/chaos/check"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// judge compares the replicas with each other and with what clients saw.
func (r *Result) judge(c *Cluster, w *crowd) {
	if err := c.Level(recoveryLimit); err != nil {
		r.violation("the replicas did not come to one sequence: %v", err)
	}
	r.Trace = c.trace()
	c.lookAll()
	if c.cfg.Build < wallet.Version && c.risen > 0 {
		r.versions(c)
	}
	ledger := check.NewLedger(nil)
	for shard := range c.shards() {
		r.judgeShard(c, shard, ledger)
	}
	r.looks(c)
	c.wires.mu.Lock()
	r.Lost, r.Repeated = c.wires.lost, c.wires.copies
	c.wires.mu.Unlock()
	for _, wrong := range w.wrong {
		r.violation("%s", wrong)
	}
	evidence := check.Compare(w.history(), ledger)
	problems := append(evidence.Durable(), evidence.SameResults()...)
	problems = append(problems, ledger.Problems()...)
	problems = append(problems, evidence.NoInvention()...)
	settled := evidence.Settle()
	problems = append(problems, check.InOrder(settled)...)
	problems = append(problems, check.Linearizable(settled, check.LinearConfig{Complete: true})...)
	for _, p := range problems {
		r.violation("%s", p)
	}
}

// looks takes over what was seen whenever somebody looked at a replica.
func (r *Result) looks(c *Cluster) {
	r.Violations = append(r.Violations, c.wires.broken()...)
	c.mu.Lock()
	defer c.mu.Unlock()
	r.Looks, r.Segments, r.Stopped = c.looked, c.segments, c.stopped
	for _, wrong := range c.wrong {
		r.violation("%s", wrong)
	}
	c.wrong = nil
}

// judgeShard reads every replica's journal; the first one is the ledger.
func (r *Result) judgeShard(c *Cluster, shard uint32, ledger *check.Ledger) {
	var first wallet.Hash
	var state []byte
	for i, m := range c.members {
		l := c.lifeOf(m)
		if l == nil {
			r.violation("%s is down in the end", m.name)
			continue
		}
		j := journalReader{r: r, c: c, shard: shard, node: m.name, chain: check.NewChainReader(shard, 1), sum: sha256.New()}
		if i == 0 {
			j.ledger = ledger
		}
		if err := l.journals[shard].Scan(1, 1<<62, j.read); err != nil {
			r.violation("journal of shard %d at %s: %v", shard, m.name, err)
		}
		var head wallet.Head
		var snap []byte
		l.group(shard).View(func(s *wallet.Shard) { head, snap = s.Head(), s.Snapshot() })
		if seq, hash := j.chain.Head(); seq != head.Seq || hash != head.Hash {
			r.violation("%s: journal of shard %d ends at %d %s, its state at %d %s", m.name, shard, seq, hash, head.Seq, head.Hash)
		}
		sum := wallet.Hash(j.sum.Sum(nil))
		if i == 0 {
			first, state = sum, snap
			r.Records += int(head.Seq)
			r.Version = head.Version
			continue
		}
		if sum != first {
			r.violation("%s: journal of shard %d is another than that of %s", m.name, shard, c.members[0].name)
		}
		if string(snap) != string(state) {
			r.violation("%s: state of shard %d is another than that of %s", m.name, shard, c.members[0].name)
		}
	}
}

// journalReader follows one replica's journal of one shard.
type journalReader struct {
	r      *Result
	c      *Cluster
	shard  uint32
	node   string
	chain  *check.ChainReader
	sum    hash.Hash
	ledger *check.Ledger // nil but for one replica
}

func (j *journalReader) read(rec storage.Record) error {
	record := consensus.WalletRecord(rec)
	fact, err := j.chain.Read(&record)
	if err != nil {
		return err
	}
	for _, part := range [][]byte{record.Prev[:], record.Leaf[:], record.Salt[:], record.Input, record.Result} {
		fmt.Fprintf(j.sum, "%d:", len(part))
		_, _ = j.sum.Write(part) // a hash takes everything
	}
	seq, hash := j.chain.Head()
	if m, seen := j.c.marks[j.shard][place{rec.Epoch, seq}]; seen && m.hash != hash {
		j.r.violation("%s: shard %d at %d: the journal of %s says %s, the state was %s", m.node, j.shard, seq, j.node, hash, m.hash)
	}
	if j.ledger == nil {
		return nil
	}
	j.outcome(&record)
	if fact != nil {
		if j.c.cfg.Break.Forgets {
			fact.Key = original(fact.Key)
		}
		j.ledger.Add(fact)
	}
	return nil
}

// outcome holds a step against what its place draws.
func (j *journalReader) outcome(record *wallet.Record) {
	op, err := wallet.DecodeOp(record.Input)
	if err != nil {
		return // the chain has reported it
	}
	p, ok := op.(*wallet.Play)
	if !ok {
		return
	}
	if want := draw(p.Wallet, p.Session, p.Basis); p.DrawsDigest != want.digest || p.WinMinor > want.win || p.Closed != want.closed {
		j.r.violation("re-rolled: step %d of session %d of %s at %d is not what nonce %d draws", p.Step, p.Session, p.Wallet, record.Seq, p.Nonce)
	}
	if p.Nonce != p.Step {
		j.r.violation("re-rolled: step %d of session %d of %s has nonce %d", p.Step, p.Session, p.Wallet, p.Nonce)
	}
}

// versions sees to it that the shards follow what the builds have risen to.
func (r *Result) versions(c *Cluster) {
	for m, l := range c.lives() {
		for shard := range c.shards() {
			head := l.head(shard)
			if head.Version != c.build(m) {
				r.violation("%s: shard %d follows version %d, all builds know %d", m.name, shard, head.Version, c.build(m))
			}
		}
	}
}
