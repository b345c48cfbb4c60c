package storage

import (
	"fmt"
	"path/filepath"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/disk"
	"github.com/edgereel/edgereel/storage/seglog"
)

// LogKind selects how Raft logs are stored. It is recorded in the node file when the
// data directory is created and never changes.
type LogKind uint8

// The kinds of log.
const (
	// LogBolt stores the logs in the node file. A write returns once it is durable.
	// Directories that predate the segment log use this kind.
	LogBolt LogKind = 1
	// LogSegments stores the logs in segment files under LogDir. A write returns once
	// it is queued, and Await blocks until it is durable.
	LogSegments LogKind = 2
)

// String returns the name used in configuration.
func (k LogKind) String() string {
	switch k {
	case LogBolt:
		return "bolt"
	case LogSegments:
		return "segments"
	default:
		return fmt.Sprintf("log kind %d", uint8(k))
	}
}

// ParseLogKind reads the name used in configuration.
func ParseLogKind(name string) (LogKind, error) {
	for _, k := range []LogKind{LogBolt, LogSegments} {
		if k.String() == name {
			return k, nil
		}
	}
	return 0, fmt.Errorf("%q is not a valid log kind: use %s or %s", name, LogSegments, LogBolt)
}

// LogKind returns the kind of this directory's log.
func (s *Store) LogKind() LogKind {
	if s.log != nil {
		return LogSegments
	}
	return LogBolt
}

// LogDir is the subdirectory of the data directory that holds the log segments.
const LogDir = "log"

func (c Config) logDir() string { return filepath.Join(c.Dir, LogDir) }

func (c Config) logFS() FS {
	if c.LogFS != nil {
		return c.LogFS
	}
	return disk.Dir(c.logDir())
}

// openLog opens the segment log if the store uses one. Segments must already exist
// unless the store has never been opened successfully.
func (s *Store) openLog() error {
	if s.identity.log == LogBolt {
		if names, err := s.cfg.logFS().List(); err == nil && len(names) > 0 {
			return fmt.Errorf("%w: %s specifies a bolt log, but log segments exist; "+adviceIfIncomplete,
				ErrMissing, nodeFileName)
		}
		return nil
	}
	l, err := seglog.Open(seglog.Config{
		Dir: s.cfg.logDir(), Cluster: s.cfg.Cluster, Node: s.cfg.Node, Existing: s.identity.boot > 1,
		SegmentBytes: s.cfg.SegmentBytes, CacheBytes: s.cfg.CacheBytes, Logger: s.cfg.Logger, OnFatal: s.onFatal,
		Observer: s.cfg.Observer, Now: s.cfg.Now, Rand: s.cfg.Rand, Commit: s.cfg.Commit, FS: s.cfg.LogFS,
	})
	if err != nil {
		return err
	}
	s.log = l
	r := l.Report()
	s.report.Torn += r.Torn
	s.report.Notes = append(s.report.Notes, r.Notes...)
	return nil
}

// segmentGroup combines a segment log with a stable store in the node file. Writes to
// the stable store are synchronous.
type segmentGroup struct {
	*seglog.Group
	stable *Group
}

var _ GroupLog = segmentGroup{}

func (g segmentGroup) Set(key, value []byte) error    { return g.stable.Set(key, value) }
func (g segmentGroup) Get(key []byte) ([]byte, error) { return g.stable.Get(key) }
func (g segmentGroup) SetUint64(key []byte, value uint64) error {
	return g.stable.SetUint64(key, value)
}
func (g segmentGroup) GetUint64(key []byte) (uint64, error) { return g.stable.GetUint64(key) }

// Synchronous wraps g so that StoreLogs and DeleteRange return only once they are
// durable. Use it for a group that does not call Await before it acknowledges entries.
// Otherwise a crash could lose acknowledged entries.
func Synchronous(g GroupLog) GroupLog { return synchronous{g} }

type synchronous struct{ GroupLog }

func (s synchronous) StoreLog(l *raft.Log) error { return s.StoreLogs([]*raft.Log{l}) }

func (s synchronous) StoreLogs(logs []*raft.Log) error {
	if err := s.GroupLog.StoreLogs(logs); err != nil {
		return err
	}
	return s.Await(s.Ticket())
}

func (s synchronous) DeleteRange(lo, hi uint64) error {
	if err := s.GroupLog.DeleteRange(lo, hi); err != nil {
		return err
	}
	return s.Await(s.Ticket())
}

// adviceIfIncomplete ends the errors about a data directory whose files do not belong together.
const adviceIfIncomplete = "check that the right volume is mounted and was copied completely; " +
	"if the file is lost and the other voters have a quorum, move the whole directory aside and let the node rejoin as a new member"
