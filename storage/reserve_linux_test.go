package storage

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

// Votes, terms and marks go on while the disk is full: the node file has its room from the
// start on, also one that an earlier release made.
func TestStore_VotesNeedNoRoom(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, nodeFileName)
	room := func() (size, blocks int64) {
		var s syscall.Stat_t
		if err := syscall.Stat(path, &s); err != nil {
			t.Fatal(err)
		}
		return s.Size, s.Blocks
	}
	s := openKind(t, dir, LogSegments)
	size, blocks := room()
	for term := range uint64(40) {
		for id := range uint32(16) {
			g := s.Group(id)
			err := errors.Join(g.SetUint64([]byte("CurrentTerm"), term), g.Set([]byte("LastVoteCand"), fmt.Append(nil, "node-", term)),
				s.SetMark(fmt.Sprint("voter-", id), fmt.Append(nil, term)))
			if err != nil {
				t.Fatal(err)
			}
		}
	}
	// Writes split reserved extents. ext4 then needs one block for their index, which it
	// takes from a reserve of its own on a full disk.
	const indexBlocks = 4096 / 512
	if nowSize, now := room(); blocks*512 < size || now > blocks+indexBlocks || nowSize != size {
		t.Errorf("the node file had %d bytes in %d blocks, and has %d in %d", size, blocks, nowSize, now)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}

	// As an earlier release leaves it: long, but with holes.
	if err := errors.Join(os.Truncate(path, size/2), os.Truncate(path, size)); err != nil {
		t.Fatal(err)
	}
	_, sparse := room()
	s = openKind(t, dir, LogSegments)
	if now, blocks := room(); now != size || blocks <= sparse || blocks*512 < size {
		t.Errorf("%d bytes with %d blocks were opened, now it is %d bytes with %d blocks", size, sparse, now, blocks)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
}
