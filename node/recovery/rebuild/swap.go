package rebuild

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/node/shards/placement"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/storage"
)

const (
	stagingDir  = "recovering"
	planFile    = "recovery.json"
	planVersion = 1
)

// replaced lists the entries of a data directory that a rebuild replaces. It omits
// node.db, which commit handles separately.
var replaced = []string{storage.LogDir, "snapshots", "journal", datadir.BlobsDir, keystore.Folder, datadir.PlacementFile, placement.CacheFile, lineage.File, "upgrade.held", "anew"}

// ErrInterrupted means that a data directory may mix files of the old and the new cluster.
var ErrInterrupted = errors.New("a recovery was interrupted")

// plan is the content of planFile.
type plan struct {
	Version int    `json:"v"`
	Cluster string `json:"cluster"`
	// Kept is the subdirectory that receives the old content.
	Kept   string          `json:"kept"`
	Moves  []move          `json:"moves"`
	Report json.RawMessage `json:"report"`
}

// move takes an old file out of the data directory, or brings a new one in.
type move struct {
	Name string `json:"name"`
	In   bool   `json:"in"`
}

// paths returns the move's source and target paths, and whether the move has yet to be
// made. It decides that by looking in the staging directory or in the directory for
// old files. Looking in the data directory would not help, because the old and the new
// file have the same name there.
func (m move) paths(data, kept string) (from, to string, pending bool, err error) {
	if m.In {
		from = filepath.Join(data, stagingDir, m.Name)
		pending, err = exists(from)
		return from, filepath.Join(data, m.Name), pending, err
	}
	to = filepath.Join(kept, m.Name)
	done, err := exists(to)
	return filepath.Join(data, m.Name), to, !done, err
}

// checkMovable returns an error if Finish would be unable to move the old files,
// because their destination already exists or one of their directories is a mount
// point.
func checkMovable(data, kept string) error {
	if _, err := os.Lstat(filepath.Join(data, kept)); err == nil {
		return fmt.Errorf("%s already exists: move it away", filepath.Join(data, kept))
	}
	for _, name := range replaced {
		// Detect a mount point by renaming a nonexistent file out of the directory.
		// Linux returns EXDEV for a rename across mounts before it looks for the file.
		const probe = ".no-such-file"
		dir := filepath.Join(data, name)
		if info, err := os.Lstat(dir); err == nil && info.IsDir() && errors.Is(os.Rename(filepath.Join(dir, probe), filepath.Join(data, probe)), syscall.EXDEV) {
			return fmt.Errorf("%s is a mount point: copy the data directory to a single filesystem first", dir)
		}
	}
	return nil
}

// commit lists the renames for Finish and writes the plan to disk.
//
// The old node.db is moved out first and the new one is moved in last. In between, the
// other files are replaced one at a time. A half-replaced directory therefore has data
// but no node.db, so even an older Edgereel version that ignores the plan refuses to
// open it.
func commit(data string, p plan, report any) (err error) {
	moves := []move{{Name: datadir.NodeFile}}
	for _, name := range replaced {
		moves = append(moves, move{Name: name}, move{Name: name, In: true})
	}
	for _, m := range append(moves, move{Name: datadir.NodeFile, In: true}) {
		from, _, _, err := m.paths(data, filepath.Join(data, p.Kept))
		if err != nil {
			return err
		}
		if found, err := exists(from); err != nil {
			return err
		} else if found {
			p.Moves = append(p.Moves, m)
		}
	}
	p.Version = planVersion
	if p.Report, err = json.Marshal(report); err != nil {
		return err
	}
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	if err := durable.SyncDir(filepath.Join(data, stagingDir)); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(data, stagingDir, planFile), text, 0o600)
}

// discard removes the staging directory. The plan file may exist even if writing it
// returned an error. It is removed first, so that a crash cannot leave a plan that
// refers to deleted files.
func discard(dir string) error {
	err := os.Remove(filepath.Join(dir, planFile))
	if err == nil {
		err = durable.SyncDir(dir)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.RemoveAll(dir)
}

func readPlan(data string) (p plan, err error) {
	path := filepath.Join(data, stagingDir, planFile)
	text, err := os.ReadFile(path)
	if err != nil {
		return p, err
	}
	if err := json.Unmarshal(text, &p); err != nil {
		return p, fmt.Errorf("read %s: %w", path, err)
	}
	if p.Version != planVersion {
		return p, fmt.Errorf("read %s: version %d needs a newer build", path, p.Version)
	}
	return p, nil
}

func (p plan) interrupted(data string) error {
	return fmt.Errorf("%w in %s: finish it with `edgereel cluster recover --config FILE --to %s`", ErrInterrupted, data, p.Cluster)
}

// CheckFinished returns ErrInterrupted if Prepare has succeeded and Finish has not.
func CheckFinished(data string) error {
	p, err := readPlan(data)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil
	}
	if err != nil {
		return err
	}
	return p.interrupted(data)
}

// Finish moves the old cluster's files into a subdirectory, whose path it returns, and
// moves the prepared files into their place. It decodes the stored result of
// [Config.Report] into report. The caller must have closed the old store. rename is
// [os.Rename] except in tests.
func Finish(data, cluster string, report any, rename func(from, to string) error) (kept string, err error) {
	p, err := readPlan(data)
	if err != nil {
		return "", err
	}
	if p.Cluster != cluster {
		return "", p.interrupted(data)
	}
	kept = filepath.Join(data, p.Kept)
	if err = json.Unmarshal(p.Report, report); err == nil {
		err = p.execute(data, kept, rename)
	}
	if err != nil {
		return kept, errors.Join(err, CheckFinished(data))
	}
	return kept, nil
}

func (p plan) execute(data, kept string, rename func(from, to string) error) error {
	if err := durable.MakeDirs(kept); err != nil {
		return err
	}
	for _, m := range p.Moves {
		from, to, pending, err := m.paths(data, kept)
		if err == nil && pending {
			err = rename(from, to)
		}
		if err == nil { // sync even if already renamed: an earlier process may have crashed before its sync
			err = errors.Join(durable.SyncDir(filepath.Dir(to)), durable.SyncDir(filepath.Dir(from)))
		}
		if err != nil {
			return err
		}
	}
	staging := filepath.Join(data, stagingDir)
	if err := rename(filepath.Join(staging, planFile), filepath.Join(kept, planFile)); err != nil {
		return err
	}
	return errors.Join(durable.SyncDir(kept), os.RemoveAll(staging), durable.SyncDir(data))
}
