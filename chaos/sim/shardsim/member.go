package shardsim

import (
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/storage/memfs"
)

// member is a simulated host. Its name, files, disk and clock persist across restarts.
type member struct {
	name   string
	number int
	dir    string
	disk   disk
	files  *memfs.FS // all of the node's files
	// crashes randomly decides which unsynced data survives a power loss.
	crashes *rand.Rand
	starts  int
	// corruptShard is the shard whose log entries corruptingLog alters, or 0.
	corruptShard atomic.Uint32
	// joins is true if the node was added after the cluster was bootstrapped.
	joins bool
	// mayReplace is set while a fault expects the node to replace one of its replicas.
	mayReplace bool
	// The member's clock reads:
	//
	//	now + ahead + drift*(now - began)
	//
	// Cluster.mu guards all of the following fields except c.
	began       time.Time
	ahead       time.Duration
	drift       float64
	build       uint8
	incarnation *incarnation // nil while the node is down
	gone        time.Time    // when the peers saw the process exit, or zero
	c           *Cluster
}

// A node's directories. Journals and snapshots have a subdirectory per replica.
const (
	logFolder      = "log"
	journalFolder  = "journal"
	snapshotFolder = "snapshots"
)

// of returns a replica's journal or snapshot directory. kind is journalFolder or
// snapshotFolder.
func of(storeID uint32, files *memfs.FS, kind string) memfs.Folder {
	return files.In(fmt.Sprintf("%s/%d", kind, storeID))
}

func (m *member) nodeFile() nodeFile {
	return nodeFile{filepath.Join(m.dir, nodeFileName), m.files}
}

func (m *member) now() time.Time {
	m.c.mu.Lock()
	defer m.c.mu.Unlock()
	now := time.Now().Round(0)
	return now.Add(m.ahead + time.Duration(m.drift*float64(now.Sub(m.began))))
}
