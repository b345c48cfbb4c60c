package shardsim

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync/atomic"

	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// Break enables deliberate bugs, to test that the checks detect them.
type Break struct {
	// EarlyAck acknowledges Raft log entries before they are durable. It works only if
	// ClusterConfig.Log is storage.LogSegments.
	EarlyAck bool
	// Forgets makes leaders forget the idempotency keys of committed transactions.
	Forgets bool
	// LosesTail makes each disk lose some recently synced writes when its node dies.
	LosesTail bool
	// Rolls makes a game step produce a different outcome each time it is evaluated.
	Rolls bool

	copies *atomic.Uint64
}

// log wraps a replica's log if EarlyAck is set.
func (b Break) log(inner storage.GroupLog) storage.GroupLog {
	if b.EarlyAck {
		return earlyAckLog{inner}
	}
	return inner
}

// earlyAckLog reports entries as durable without waiting for the disk.
type earlyAckLog struct{ storage.GroupLog }

func (earlyAckLog) Await(uint64) error { return nil }

// noSyncFS is a file system on which Sync succeeds but does nothing.
type noSyncFS struct{ storage.FS }

func (f noSyncFS) Open(name string, create bool) (storage.File, error) {
	file, err := f.FS.Open(name, create)
	if err != nil {
		return nil, err
	}
	return noSyncFile{file}, nil
}

type noSyncFile struct{ storage.File }

func (noSyncFile) Sync() error { return nil }

// copySeparator separates an idempotency key from the suffix that forget adds.
const copySeparator = "~"

// forget implements Break.Forgets. It returns a copy of a deposit or withdrawal with a
// unique suffix on its idempotency key, so that the ledger does not recognize a retry.
func (b Break) forget(op wallet.Op, key string) wallet.Op {
	key = fmt.Sprintf("%s%s%d", key, copySeparator, b.copies.Add(1))
	switch o := op.(type) {
	case *wallet.Deposit:
		again := *o
		again.TransactionID = key
		return &again
	case *wallet.Withdraw:
		again := *o
		again.TransactionID = key
		return &again
	}
	return op
}

// original removes the suffix that forget added to a key.
func original(key string) string {
	before, _, _ := strings.Cut(key, copySeparator)
	return before
}

// nonce returns the nonce from which to draw an outcome. It returns its argument, or a
// random value if b.Rolls is set.
func (b Break) nonce(nonce uint64) uint64 {
	if b.Rolls {
		return rand.Uint64() //nolint:gosec // the fault to be found
	}
	return nonce
}
