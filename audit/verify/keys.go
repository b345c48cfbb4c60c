package verify

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"io"
	"slices"
)

const (
	keyDigestBytes = 16
	keyEntryBytes  = keyDigestBytes + 8
	// keysInMemory is the number of keys that are sorted at a time.
	keysInMemory = 16384
)

// keyEntry is the digest of a key, followed by its big-endian sequence number.
type keyEntry [keyEntryBytes]byte

func (e *keyEntry) seq() uint64 { return binary.BigEndian.Uint64(e[keyDigestBytes:]) }

func compareKeys(a, b keyEntry) int { return bytes.Compare(a[:], b[:]) }

// keySet finds repeated keys with an external merge sort. Each run is more than twice as
// long as the next, so a billion keys need at most 16 files.
type keySet struct {
	dir    string
	recent []keyEntry
	runs   []*spool
	// duplicate is called for each repeated key, at the latest by finish.
	duplicate func(firstSeq, seq uint64)
}

func (k *keySet) add(key string, seq uint64) error {
	digest := sha256.Sum256([]byte(key))
	entry := keyEntry(digest[:keyEntryBytes])
	binary.BigEndian.PutUint64(entry[keyDigestBytes:], seq)
	if k.recent = append(k.recent, entry); len(k.recent) < keysInMemory {
		return nil
	}
	err := k.sortRecent()
	for n := len(k.runs); err == nil && n > 1 && k.runs[n-2].size() <= 2*k.runs[n-1].size(); n-- {
		err = k.mergeLast()
	}
	return err
}

// finish merges all keys into a single run.
func (k *keySet) finish() error {
	err := k.sortRecent()
	for err == nil && len(k.runs) > 1 {
		err = k.mergeLast()
	}
	return err
}

func (k *keySet) newRun() *spool {
	run := &spool{dir: k.dir}
	k.runs = append(k.runs, run)
	return run
}

// writer starts a run. It returns a function that takes entries in ascending order, and
// reports repeated keys instead of writing them.
func (k *keySet) writer() func(keyEntry) error {
	run := k.newRun()
	var last keyEntry
	return func(entry keyEntry) error {
		if run.size() > 0 && bytes.Equal(last[:keyDigestBytes], entry[:keyDigestBytes]) {
			k.duplicate(last.seq(), entry.seq())
			return nil
		}
		last = entry
		_, err := run.Write(last[:])
		return err
	}
}

func (k *keySet) sortRecent() error {
	slices.SortFunc(k.recent, compareKeys)
	write := k.writer()
	for _, entry := range k.recent {
		if err := write(entry); err != nil {
			return err
		}
	}
	k.recent = k.recent[:0]
	return nil
}

// mergeLast replaces the last two runs with one.
func (k *keySet) mergeLast() error {
	n := len(k.runs) - 2
	defer k.runs[n].close()
	defer k.runs[n+1].close()
	a, b := newKeyCursor(k.runs[n]), newKeyCursor(k.runs[n+1])
	k.runs = k.runs[:n]
	write := k.writer()
	for a.left > 0 || b.left > 0 {
		if a.left == 0 || b.left > 0 && compareKeys(b.entry, a.entry) < 0 {
			a, b = b, a
		}
		if a.err != nil {
			return a.err
		}
		if err := write(a.entry); err != nil {
			return err
		}
		a.advance()
	}
	return nil
}

func (k *keySet) close() {
	for _, run := range k.runs {
		run.close()
	}
}

// keyCursor reads the entries of a run.
type keyCursor struct {
	from  io.Reader
	left  int64 // the remaining entries, including the current one
	entry keyEntry
	err   error // why the current entry could not be read
}

func newKeyCursor(run *spool) *keyCursor {
	c := &keyCursor{from: bufio.NewReaderSize(run.reader(), 64<<10), left: run.size()/keyEntryBytes + 1}
	c.advance()
	return c
}

func (c *keyCursor) advance() {
	if c.left--; c.left > 0 {
		_, c.err = io.ReadFull(c.from, c.entry[:])
	}
}
