package watch

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/audit/checkpoint"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/textfile"
)

// KeysFile is the file in the directory that lists the pinned keys.
const KeysFile = "keys"

// Only files with checkpointSuffix are read.
const (
	checkpointSuffix = ".checkpoint"
	conflictSuffix   = ".conflict"
)

// signed is a verified checkpoint. file is empty if it is not stored.
type signed struct {
	checkpoint.Checkpoint

	note, file string
}

// store is an auditor's directory. Its contents are public.
type store struct {
	dir     string
	keyText []byte
	keys    checkpoint.Keys
	byShard map[uint32][]signed
}

func newestFile(shard uint32) string { return fmt.Sprintf("shard-%d%s", shard, checkpointSuffix) }

// fileOf names a checkpoint that is kept as evidence.
func fileOf(c signed, suffix string) string {
	return fmt.Sprintf("shard-%d-epoch-%d-size-%d-%x%s", c.Origin.Shard, c.Origin.Epoch, c.Size, c.Root[:4], suffix)
}

func openStore(dir string) (s *store, err error) {
	if err := os.MkdirAll(dir, 0o750); err != nil {
		return nil, err //nolint:wrapcheck // it names the directory
	}
	s = &store{dir: dir, byShard: map[uint32][]signed{}}
	if s.keyText, err = textfile.ReadUnchecked(s.path(KeysFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err //nolint:wrapcheck // it names the file
	}
	if s.keys, err = checkpoint.ParseKeys(s.keyText); err != nil {
		return nil, fmt.Errorf("%s: %w", s.path(KeysFile), err)
	}
	files, err := os.ReadDir(dir)
	for _, file := range files {
		if err == nil && strings.HasSuffix(file.Name(), checkpointSuffix) {
			err = s.load(file.Name())
		}
	}
	return s, err
}

func (s *store) path(name string) string { return filepath.Join(s.dir, name) }

func (s *store) load(name string) error {
	text, err := textfile.ReadFile(s.path(name))
	if err != nil {
		return err //nolint:wrapcheck // it names the file
	}
	// Windows adds carriage returns, and jq -r adds a line.
	note := strings.TrimRight(strings.ReplaceAll(string(text), "\r\n", "\n"), "\n") + "\n"
	c, err := checkpoint.Open(note, s.keys)
	if err != nil {
		return fmt.Errorf("%s: %w; put back an intact copy of it and of %s, or move it away", s.path(name), err, KeysFile)
	}
	s.byShard[c.Origin.Shard] = append(s.byShard[c.Origin.Shard], signed{c, note, name})
	return nil
}

func (s *store) write(name, text string) error {
	if err := durable.WriteFile(s.path(name), []byte(text), 0o644); err != nil {
		return fmt.Errorf("save %s: %w", s.path(name), err)
	}
	return nil
}

// pin appends the keys that the file does not mention yet, and returns them. A key that the
// auditor has commented out therefore stays distrusted.
func (s *store) pin(keys checkpoint.Keys) (added []string, err error) {
	text := string(s.keyText)
	for _, key := range keys {
		if !strings.Contains(text, key) {
			added, text = append(added, key), strings.TrimLeft(strings.TrimRight(text, "\n")+"\n", "\n")+key+"\n"
		}
	}
	if len(added) == 0 {
		return nil, nil
	}
	s.keyText, s.keys = []byte(text), append(s.keys, added...)
	return added, s.write(KeysFile, text)
}

// trusted returns the pinned keys, and those of offered that the auditor has not commented out.
func (s *store) trusted(offered []string) checkpoint.Keys {
	fresh := slices.DeleteFunc(slices.Clone(offered), func(key string) bool { return strings.Contains(string(s.keyText), key) })
	return slices.Concat(s.keys, fresh)
}
