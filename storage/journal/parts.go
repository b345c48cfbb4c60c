package journal

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// newJournal applies the defaults and connects the parts of a journal. It does no I/O.
func newJournal(cfg Config) *Journal {
	if cfg.SegmentRecords == 0 {
		cfg.SegmentRecords = defaultSegmentRecords
	}
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.Fsync == nil {
		cfg.Fsync = func(_ <-chan struct{}, sync func() error) error { return sync() }
	}
	tree := cfg.FS
	if tree == nil {
		tree = journalDir{disk.Dir(cfg.Dir)}
	}
	j := &Journal{cfg: cfg, shape: segmentShape{cfg.Shard, cfg.SegmentRecords}}
	j.lifetime, j.quit = context.WithCancel(context.Background())
	j.status = &journalStatus{logger: cfg.Logger, shape: j.shape, onFatal: cfg.OnFatal}
	j.files = &journalFiles{Tree: tree, shape: j.shape, status: j.status, fsyncHook: cfg.Fsync, abandoned: make(chan struct{})}
	var reading context.Context
	reading, j.stopReading = context.WithCancel(j.lifetime)
	archive := cfg.ArchiveStore
	if archive == nil && cfg.Archive != "" {
		archive = dirArchive{filepath.Clean(cfg.Archive), func(f *os.File) error { return j.files.fsync(f.Sync) }, reading}
	}
	packs, _ := archive.(PackArchive)
	j.index = &segmentIndex{shape: j.shape, status: j.status, files: j.files, archive: archive}
	j.table = &segmentTable{shape: j.shape, index: j.index, packs: map[uint64]packFile{}}
	j.head = &journalHead{
		shape: j.shape, status: j.status, files: j.files, table: j.table,
		turn: make(chan struct{}, 1), syncing: make(chan struct{}, 1), behind: make(chan struct{}, 1),
	}
	j.gaps = &gapReporter{
		logger: cfg.Logger, shape: j.shape, table: j.table,
		writeOffs: cfg.WriteOffs, onDamage: cfg.OnDamage, repairWanted: make(chan struct{}, 1),
	}
	j.store = &segmentStore{
		shape: j.shape, status: j.status, files: j.files, index: j.index, table: j.table, head: j.head,
		installing: make(chan struct{}, 1),
	}
	j.archive = &archiveClient{
		lifetime: j.lifetime, shape: j.shape, index: j.index, table: j.table,
		segments: archive, packs: packs,
	}
	j.origin = &originClient{
		lifetime: j.lifetime, logger: cfg.Logger, shape: j.shape, status: j.status, table: j.table,
		gaps: j.gaps, store: j.store, archive: j.archive,
		source: cfg.Origin, cache: newOriginCache(),
	}
	j.reader = &journalReader{
		lifetime: j.lifetime, shape: j.shape, status: j.status, files: j.files, table: j.table,
		head: j.head, gaps: j.gaps, archive: j.archive, origin: j.origin,
	}
	j.connectMaintenance(cfg)
	return j
}

// connectMaintenance connects the parts that maintain and recover the journal.
func (j *Journal) connectMaintenance(cfg Config) {
	j.scrubber = &scrubber{
		shape: j.shape, status: j.status, files: j.files, index: j.index, table: j.table, gaps: j.gaps,
		store: j.store, reader: j.reader,
	}
	j.packer = &packer{
		shape: j.shape, status: j.status, files: j.files, table: j.table, gaps: j.gaps, store: j.store,
		archive: j.archive, reader: j.reader,
	}
	j.pruner = &pruner{
		shape: j.shape, status: j.status, files: j.files, index: j.index, table: j.table, store: j.store,
		archive: j.archive,
	}
	j.loader = &journalLoader{
		shape: j.shape, status: j.status, files: j.files, index: j.index, table: j.table, head: j.head,
		store: j.store, pruner: j.pruner,
		setsAside: cfg.SetAside,
	}
	j.resetter = &resetter{
		lifetime: j.lifetime, shape: j.shape, status: j.status, files: j.files, index: j.index,
		table: j.table, head: j.head, gaps: j.gaps, store: j.store, reader: j.reader, scrubber: j.scrubber,
		loader: j.loader,
	}
	j.repairer = &repairer{
		logger: cfg.Logger, shape: j.shape, status: j.status, files: j.files, index: j.index,
		table: j.table, gaps: j.gaps, store: j.store, archive: j.archive, origin: j.origin,
		scrubber: j.scrubber, pruner: j.pruner,
		room: cfg.Room, boundary: cfg.Boundary,
	}
}
