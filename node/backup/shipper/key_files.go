package shipper

import (
	"context"
	"io"
	"sort"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/wallet"
)

func (s Shard) keyFiles() (files []wallet.KeyFile) {
	if s.KeyFiles != "" {
		s.View(func(sh *wallet.Shard) { files = sh.KeyFiles() })
	}
	return files
}

// Requires implements [Source]. Key files are uploaded in order, so the newest stands for all. If
// this node lacks any, it requires none, because a lost file must not stop the backup.
func (s Shard) Requires(known func(backup.Manifest) bool) []backup.Manifest {
	files := s.keyFiles()
	if len(files) == 0 {
		return nil
	}
	last := len(files) - 1
	newest := backup.KeyFileManifest(s.ID, last, files[last].Digest)
	if known(newest) || len(s.KeyFiles.Missing(files)) > 0 {
		return nil
	}
	return []backup.Manifest{newest}
}

// uploadKeyFiles uploads the key files that follow those in the target.
func (s Shard) uploadKeyFiles(ctx context.Context, w *backup.Writer, h *History, more func() bool) error {
	files := s.keyFiles()
	defer func() { h.lacksKeyFiles = h.keyFiles < len(files) }()
	if h.keyFiles == 0 && len(files) > 0 {
		absent := func(i int) bool {
			return checkStored(ctx, w, backup.KeyFileManifest(s.ID, i, files[i].Digest)) != nil
		}
		if h.keyFiles = len(files); absent(len(files) - 1) {
			h.keyFiles = sort.Search(len(files)-1, absent)
		}
	}
	for ; h.keyFiles < len(files) && more(); h.keyFiles++ {
		if err := s.uploadKeyFile(ctx, w, h.keyFiles, files[h.keyFiles]); err != nil {
			return err
		}
	}
	return nil
}

func (s Shard) uploadKeyFile(ctx context.Context, w *backup.Writer, number int, f wallet.KeyFile) error {
	content, err := s.KeyFiles.Export(f)
	if err == nil {
		_, err = w.Ensure(ctx, backup.KeyFileManifest(s.ID, number, f.Digest), func(out io.Writer) error {
			_, err := out.Write(content)
			return err
		})
	}
	return err
}

// replaceKeyFiles uploads the key files that have vanished from the target.
func (s Shard) replaceKeyFiles(ctx context.Context, w *backup.Writer, h History, search *Search, more func() bool) (done bool, err error) {
	if h.keyFiles == 0 {
		return true, nil
	}
	whole := map[string]bool{}
	for l, err := range w.Inventory(ctx, backup.KindKeyFile, s.ID, 0) {
		if err != nil {
			return false, err
		}
		whole[l.Name] = l.Whole
	}
	for i, f := range s.keyFiles() {
		if i >= h.keyFiles || whole[w.NameOf(backup.KeyFileManifest(s.ID, i, f.Digest))] {
			continue
		}
		search.Found()
		if err := s.uploadKeyFile(ctx, w, i, f); err != nil || !more() {
			return false, err
		}
	}
	return true, nil
}
