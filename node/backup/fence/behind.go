package fence

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// behindFile keeps the missing ends in the data directory, for a restart without the target.
const behindFile = "behind.json"

type behindRecord struct {
	// Cluster makes the file void after a recovery, which keeps the data directory.
	Cluster string       `json:"cluster"`
	Missing []backup.End `json:"missing"`
}

func (s State) missing() (ends []backup.End) {
	for end, level := range s.doubts {
		if level == missing {
			ends = append(ends, end)
		}
	}
	slices.SortFunc(ends, func(a, b backup.End) int { return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Index, b.Index)) })
	return ends
}

// describe names one of the missing ends, or returns "" if there is none.
func describe(ends []backup.End) string {
	if len(ends) == 0 {
		return ""
	}
	end := ends[len(ends)-1]
	return fmt.Sprintf("%s lacks the history that its backup has at sequence %d", placement.GroupName(end.Group), end.Seq)
}

func (f *Fence) loadMissing() error {
	text, err := os.ReadFile(filepath.Join(f.cfg.DataDir, behindFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var record behindRecord
	if err = cmp.Or(err, json.Unmarshal(text, &record)); err != nil || record.Cluster != f.cfg.Cluster {
		return err
	}
	for _, end := range record.Missing {
		f.raise(end, missing)
	}
	f.savedMissing = record.Missing
	return nil
}

func (f *Fence) saveMissing() {
	ends := f.State().missing()
	if slices.Equal(ends, f.savedMissing) {
		return
	}
	text, _ := json.Marshal(behindRecord{f.cfg.Cluster, ends}) // these types always encode
	if err := durable.WriteFile(filepath.Join(f.cfg.DataDir, behindFile), text, 0o600); err != nil {
		f.cfg.Log.Warn("the comparison with the backup was not saved and will be retried", "error", err)
		return
	}
	f.savedMissing = ends
}
