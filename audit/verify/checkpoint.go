package verify

import (
	"archive/zip"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/edgereel/edgereel/internal/durable"
)

// A checkpoint holds all that the checks carry from one operation to the next, so a run
// that continues from it finds what a single run would have found. The file is a ZIP
// archive, in which every entry has a CRC-32:
//
//	checkpoint.json  the schema and each shard's position
//	SHARD/state      gob values: the chain, the wallets, auditState and the seed commitments
//	SHARD/keys       the sorted keyEntry values of all transaction IDs
//	SHARD/steps      the stepLog
const (
	checkpointSchema = 1
	checkpointIndex  = "checkpoint.json"
)

// shardEntries describes the entries that each shard has. The steps come first, because
// compacting them changes the state.
var shardEntries = []struct {
	name string
	save func(*auditor, io.Writer) error
	load func(*auditor, io.Reader) error
}{
	{"steps", (*auditor).saveSteps, func(a *auditor, r io.Reader) error { return copyAll(&a.steps, r) }},
	{"state", (*auditor).saveState, (*auditor).loadState},
	{"keys", (*auditor).saveKeys, func(a *auditor, r io.Reader) error { return copyAll(a.keys.newRun(), r) }},
}

// ErrBadCheckpoint means that a file is not a checkpoint that this build can read.
var ErrBadCheckpoint = errors.New("not a valid checkpoint")

var errOtherHistory = errors.New("the history was restored or rewritten, or the checkpoint belongs to another cluster")

// position is the end of what has been verified in a shard. The hash covers the other
// fields and all earlier operations.
type position struct {
	Cluster string `json:"cluster"`
	Epoch   uint32 `json:"epoch"`
	Seq     uint64 `json:"shard_seq"`
	Hash    string `json:"shard_hash"`
}

func (p position) String() string {
	return fmt.Sprintf("the checkpoint of cluster %q, epoch %d, has the hash %.16s at sequence %d", p.Cluster, p.Epoch, p.Hash, p.Seq)
}

// compare checks the hash that a replica has at the position's sequence number.
func (p position) compare(epoch uint32, hash string) error {
	if hash == p.Hash {
		return nil
	}
	return fmt.Errorf("%v, but this journal, now in epoch %d, has %.16s: %w", p, epoch, hash, errOtherHistory)
}

// index is the content of checkpoint.json.
type index struct {
	Schema int                 `json:"schema"`
	Shards map[uint32]position `json:"shards"`
}

// checkpoint is an open checkpoint file. The zero value has no shards. Several shards may
// be loaded concurrently.
type checkpoint struct {
	archive   *zip.ReadCloser
	positions map[uint32]position
}

func entryName(shard uint32, name string) string { return fmt.Sprintf("%d/%s", shard, name) }

// openCheckpoint opens a checkpoint file, if there is one, and verifies its checksums.
func openCheckpoint(path string) (*checkpoint, error) {
	c := &checkpoint{}
	if path == "" {
		return c, nil
	}
	// Find out now, and not after hours, if the result cannot be saved.
	probe, err := os.CreateTemp(filepath.Dir(path), ".checkpoint-")
	if err == nil {
		err = errors.Join(probe.Close(), os.Remove(probe.Name()))
	}
	if err != nil {
		return nil, fmt.Errorf("the checkpoint's directory must exist and be writable: %w", err)
	}
	c.archive, err = zip.OpenReader(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return c, nil
	case errors.Is(err, fs.ErrPermission):
		return nil, err
	case err == nil:
		err = c.readIndex()
	}
	if err != nil {
		c.close()
		return nil, fmt.Errorf("%s is %w (%w): use an earlier copy, or name a new file to verify from the start", path, ErrBadCheckpoint, err)
	}
	return c, nil
}

func (c *checkpoint) readIndex() error {
	var content index
	if err := c.read(checkpointIndex, func(r io.Reader) error { return json.NewDecoder(r).Decode(&content) }); err != nil {
		return err
	}
	if content.Schema != checkpointSchema {
		return fmt.Errorf("it has schema %d, and this build reads %d", content.Schema, checkpointSchema)
	}
	c.positions = content.Shards
	for shard := range c.positions {
		for _, entry := range shardEntries {
			if err := c.read(entryName(shard, entry.name), func(io.Reader) error { return nil }); err != nil {
				return err
			}
		}
	}
	return nil
}

// read passes an entry to use, and then reads the rest of it to verify its checksum.
func (c *checkpoint) read(name string, use func(io.Reader) error) error {
	entry, err := c.archive.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = entry.Close() }() // it was only read
	if err := use(entry); err != nil {
		return err
	}
	return copyAll(io.Discard, entry)
}

// load makes a new auditor continue from the checkpoint, if that includes its shard.
func (c *checkpoint) load(a *auditor) error {
	if _, ok := c.positions[a.shard]; !ok {
		return nil
	}
	for _, entry := range shardEntries {
		if err := c.read(entryName(a.shard, entry.name), func(r io.Reader) error { return entry.load(a, r) }); err != nil {
			return fmt.Errorf("load the checkpoint: %w", err)
		}
	}
	return nil
}

// replace atomically writes the new state of the given shards, and keeps that of the others.
func (c *checkpoint) replace(path string, shards []*inspection) error {
	content, audits := index{checkpointSchema, map[uint32]position{}}, map[uint32]*auditor{}
	maps.Copy(content.Shards, c.positions)
	for _, x := range shards {
		a := x.first.audit
		// A run that ends in a written-off range has no hash to bind a checkpoint to.
		if seq, hash := a.chain.Head(); !hash.IsZero() {
			content.Shards[a.shard], audits[a.shard] = position{a.Cluster, a.Epoch, seq, hash.String()}, a
		}
	}
	return durable.Write(path, 0o600, func(file *os.File) error {
		archive := zip.NewWriter(file)
		w, err := archive.Create(checkpointIndex)
		if err != nil {
			return err
		}
		if err := json.NewEncoder(w).Encode(content); err != nil {
			return err
		}
		for _, shard := range slices.Sorted(maps.Keys(content.Shards)) {
			if err := c.writeShard(archive, shard, audits[shard]); err != nil {
				return err
			}
		}
		return archive.Close()
	})
}

// writeShard writes an auditor's entries, or copies the old ones if a is nil.
func (c *checkpoint) writeShard(archive *zip.Writer, shard uint32, a *auditor) error {
	for _, entry := range shardEntries {
		name := entryName(shard, entry.name)
		w, err := archive.CreateHeader(&zip.FileHeader{Name: name, Method: zip.Store})
		if err != nil {
			return err
		}
		if a != nil {
			err = entry.save(a, w)
		} else {
			err = c.read(name, func(r io.Reader) error { return copyAll(w, r) })
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *checkpoint) close() {
	if c.archive != nil {
		_ = c.archive.Close() // it was only read
	}
}

func (a *auditor) saveSteps(w io.Writer) error {
	if err := a.steps.compact(a.Sessions); err != nil {
		return err
	}
	return copyAll(w, a.steps.reader())
}

// saveKeys requires that the auditor has finished, which leaves a single run.
func (a *auditor) saveKeys(w io.Writer) error { return copyAll(w, a.keys.runs[0].reader()) }

func (a *auditor) saveState(w io.Writer) error {
	to := gob.NewEncoder(w)
	return errors.Join(a.chain.Save(to), a.ledger.Save(to), to.Encode(a.auditState), to.Encode(a.seeds.version), to.Encode(a.seeds.next))
}

func (a *auditor) loadState(r io.Reader) error {
	from := gob.NewDecoder(r)
	err := errors.Join(a.chain.Load(from), a.ledger.Load(from), from.Decode(&a.auditState), from.Decode(&a.seeds.version), from.Decode(&a.seeds.next))
	a.seeds.partial = a.Partial
	return err
}

func copyAll(to io.Writer, from io.Reader) error {
	_, err := io.Copy(to, from)
	return err
}
