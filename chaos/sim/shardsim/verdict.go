package shardsim

import (
	"crypto/sha256"
	"fmt"
	"hash"

	"github.com/edgereel/edgereel/audit/check"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// judge compares the replicas with each other and with the clients' history.
func (r *Result) judge(c *Cluster, w *workload) {
	if err := c.Level(recoveryLimit); err != nil {
		r.violation("the replicas did not converge: %v", err)
	}
	r.Trace = c.trace()
	c.checkReplicas()
	if c.cfg.Build < wallet.Version && c.risen > 0 {
		r.versions(c)
	}
	ledger := check.NewLedger(nil)
	for shard := range c.shards() {
		r.judgeShard(c, shard, ledger)
	}
	r.collectViolations(c)
	c.network.mu.Lock()
	r.Lost, r.Repeated = c.network.lost, c.network.copies
	c.network.mu.Unlock()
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

// collectViolations moves the violations and counters gathered during the run into r.
func (r *Result) collectViolations(c *Cluster) {
	r.Violations = append(r.Violations, c.network.broken()...)
	c.mu.Lock()
	defer c.mu.Unlock()
	r.Looks, r.Segments, r.Stopped = c.looked, c.segments, c.stopped
	for _, wrong := range c.wrong {
		r.violation("%s", wrong)
	}
	c.wrong = nil
}

// judgeShard checks that all replicas of a shard have the same journal and state. It
// adds the first replica's operations to ledger.
func (r *Result) judgeShard(c *Cluster, shard uint32, ledger *check.Ledger) {
	var first wallet.Hash
	var state []byte
	for i, m := range c.members {
		l := c.incarnationOf(m)
		if l == nil {
			r.violation("%s is down in the end", m.name)
			continue
		}
		j := journalReader{r: r, c: c, shard: shard, node: m.name, chain: check.NewChainReader(shard, 1), sum: sha256.New()}
		if i == 0 {
			j.ledger = ledger
		}
		awaitHistory(l.journals[shard])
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

// journalReader checks one replica's journal of one shard.
type journalReader struct {
	r      *Result
	c      *Cluster
	shard  uint32
	node   string
	chain  *check.ChainReader
	sum    hash.Hash
	ledger *check.Ledger // set only for the first replica
}

func (j *journalReader) read(rec journal.Record) error {
	record := consensus.WalletRecord(rec)
	fact, err := j.chain.Read(&record)
	if err != nil {
		return err
	}
	for _, part := range [][]byte{record.Prev[:], record.Leaf[:], record.Salt[:], record.Input, record.Result} {
		fmt.Fprintf(j.sum, "%d:", len(part))
		_, _ = j.sum.Write(part) // hash writes never fail
	}
	seq, hash := j.chain.Head()
	if m, seen := j.c.observed[j.shard][position{rec.Epoch, seq}]; seen && m.hash != hash {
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

// outcome checks that a recorded step has the outcome that its nonce determines.
func (j *journalReader) outcome(record *wallet.Record) {
	op, err := wallet.DecodeOp(record.Input)
	if err != nil {
		return // already reported by the chain reader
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

// versions checks that the shards activated the ledger version that the upgraded nodes
// support.
func (r *Result) versions(c *Cluster) {
	for m, l := range c.incarnations() {
		for shard := range c.shards() {
			head := l.head(shard)
			if head.Version != c.build(m) {
				r.violation("%s: shard %d is at ledger version %d, but all builds support %d", m.name, shard, head.Version, c.build(m))
			}
		}
	}
}
