package consensus

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/wallet"
)

// TestBehindGap: each letter is an entry of two records, a second after the one before. It
// was applied (a), left out (-), applied in another way (x), or is not in the log (?).
func TestBehindGap(t *testing.T) {
	const unexplained = -1
	for course, want := range map[string]int{
		"aaa": 0, "aa--": 0, "a-a": 2, "a--a-a-": 4, "aa-aaa": 6,
		"axa": unexplained, "a-ax": unexplained, "ax-a": unexplained, "a-a?": unexplained, "a-aaaaaa": unexplained,
	} {
		t.Run(course, func(t *testing.T) {
			m, fatal := testMachine(t)
			m.completeBoot()
			logs := raft.NewInmemStore()
			for i, how := range course {
				clock := &wallet.Clock{ReadingsMS: []int64{1000}}
				e := wallet.Entry{Version: 1, Proposer: "a", StampMS: int64(i) * 1000, Salt: wallet.Hash{byte(i)}, Ops: []wallet.Op{clock, clock}}
				if i == 0 {
					e.Ops[0] = &wallet.Genesis{Cluster: testCluster, Shard: testShard, Epoch: 1}
				}
				if how != '?' {
					if err := logs.StoreLog(&raft.Log{Index: uint64(i + 1), Data: e.Encode()}); err != nil {
						t.Fatal(err)
					}
				}
				if how == 'x' {
					e.Ops[1] = &wallet.Clock{ReadingsMS: []int64{1001}}
				}
				if how != '-' {
					m.Apply(&raft.Log{Data: e.Encode()})
				}
			}
			if *fatal != nil {
				t.Fatal(*fatal)
			}
			wrong, err := BehindGap(logs, raft.NewInmemSnapshotStore(), m.cfg.Journal)
			if len(wrong) != max(want, 0) || (err != nil) != (want == unexplained) {
				t.Errorf("%d records, want %d: %v", len(wrong), want, err)
			}
		})
	}
}
