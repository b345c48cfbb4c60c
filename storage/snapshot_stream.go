package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/storage/internal/disk"
)

// syncEvery is the number of snapshot bytes between fsyncs. The Raft log's fsyncs wait
// behind each of them, so a larger number would stall every shard of the node for longer.
const syncEvery = 1 << 20

// snapshotSink writes one snapshot. It is not safe for concurrent use.
type snapshotSink struct {
	store  *Snapshots
	file   File
	meta   raft.SnapshotMeta
	seed   uint32
	block  []byte // the block being filled, including its header
	blocks uint64
	at     int64 // offset of the next write
	synced int64
	ended  bool
	err    error // the first error, which later writes also return
}

func newSnapshotSink(s *Snapshots, f File, meta raft.SnapshotMeta) *snapshotSink {
	return &snapshotSink{store: s, file: f, meta: meta}
}

func (k *snapshotSink) begin() error {
	head := encodeSnapshotHead(k.meta)
	k.seed = binary.BigEndian.Uint32(head[len(head)-disk.CRCSize:])
	k.block = make([]byte, blockHeader, blockHeader+snapshotBlock)
	return k.write(head)
}

func (k *snapshotSink) write(b []byte) error {
	if err := k.store.cfg.Room(); err != nil {
		return err
	}
	if _, err := k.file.WriteAt(b, k.at); err != nil {
		return err
	}
	k.at += int64(len(b))
	if k.at-k.synced < syncEvery {
		return nil
	}
	return k.sync()
}

func (k *snapshotSink) sync() error {
	if err := k.file.Sync(); err != nil {
		return k.store.failed(err)
	}
	k.synced = k.at
	return nil
}

// ID implements raft.SnapshotSink.
func (k *snapshotSink) ID() string { return k.meta.ID }

// Write appends to the snapshot. It buffers at most one block.
func (k *snapshotSink) Write(p []byte) (int, error) {
	n := 0
	for n < len(p) && k.refused() == nil {
		m := min(len(p)-n, cap(k.block)-len(k.block))
		k.block = append(k.block, p[n:n+m]...)
		n += m
		if len(k.block) == cap(k.block) {
			if k.err = k.flush(); k.err != nil {
				// Free the disk space now instead of waiting for the caller to cancel.
				k.err = errors.Join(k.err, k.Cancel())
			}
		}
	}
	if err := k.refused(); err != nil {
		return n, fmt.Errorf("write snapshot %s: %w", k.meta.ID, err)
	}
	return n, nil
}

func (k *snapshotSink) refused() error {
	if k.err == nil && k.ended {
		return ErrClosed
	}
	return k.err
}

func (k *snapshotSink) flush() error {
	if len(k.block) == blockHeader {
		return nil
	}
	sealBlock(k.block, k.seed, k.blocks)
	if err := k.write(k.block); err != nil {
		return err
	}
	k.blocks++
	k.meta.Size += int64(len(k.block) - blockHeader)
	k.block = k.block[:blockHeader]
	return nil
}

// Close makes the snapshot durable and visible. If it cannot be written, the partial
// file is removed. Raft may call Close again after Close or Cancel, which has no
// effect.
func (k *snapshotSink) Close() error {
	if k.ended {
		return k.err
	}
	if k.err == nil {
		k.err = k.flush()
	}
	if k.err == nil {
		k.err = k.write(encodeSnapshotTrailer(k.seed, k.blocks, k.meta.Size))
	}
	if k.err == nil {
		k.err = k.sync()
	}
	if k.err != nil {
		return errors.Join(fmt.Errorf("finish snapshot %s: %w", k.meta.ID, k.err), k.Cancel())
	}
	k.ended = true
	err := k.file.Close()
	if err == nil {
		err = k.store.install(k.meta.ID)
	}
	if k.err = err; err != nil {
		return fmt.Errorf("finish snapshot %s: %w", k.meta.ID, err)
	}
	return nil
}

// Cancel removes what was written; after Close it does nothing.
func (k *snapshotSink) Cancel() error {
	if k.ended {
		return nil
	}
	k.ended = true
	err := k.file.Close()
	if rerr := k.store.fs.Remove(k.meta.ID + snapshotSuffix + unfinishedSuffix); err == nil {
		err = rerr
	}
	if err != nil {
		return fmt.Errorf("cancel snapshot %s: %w", k.meta.ID, err)
	}
	return nil
}

// snapshotReader reads a snapshot and verifies each block before returning any of it.
// It is not safe for concurrent use.
type snapshotReader struct {
	file  File
	name  string
	seed  uint32
	at    int64 // offset of the next block
	end   int64 // offset of the trailer
	next  uint64
	block []byte
	rest  []byte // unread part of the current block
	err   error
	// onDamage is called before Read returns a corruption error.
	onDamage func(error)
}

func newSnapshotReader(f File, name string, h snapshotHead, size int64) *snapshotReader {
	return &snapshotReader{file: f, name: name, seed: h.sum, at: h.size, end: size - snapshotTrailer}
}

// Read implements io.Reader.
func (r *snapshotReader) Read(p []byte) (int, error) {
	if len(r.rest) == 0 && r.err == nil {
		r.err = r.fill()
	}
	if r.err != nil {
		return 0, r.err
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

// fill reads the next block.
func (r *snapshotReader) fill() error {
	if r.at == r.end {
		return io.EOF
	}
	damage := func(reason string) error {
		err := &DamageError{File: r.name, Offset: r.at, Reason: reason}
		r.onDamage(err)
		return err
	}
	if r.block == nil {
		r.block = make([]byte, blockHeader+snapshotBlock)
	}
	b := r.block[:min(int64(len(r.block)), r.end-r.at)]
	if _, err := r.file.ReadAt(b, r.at); err != nil {
		err = fmt.Errorf("read %s: %w", r.name, err)
		if disk.IsDataLoss(err) {
			r.onDamage(err)
		}
		return err
	}
	if len(b) <= blockHeader {
		return damage("block is incomplete")
	}
	n := int64(binary.BigEndian.Uint32(b))
	if n == 0 || n > int64(len(b)-blockHeader) {
		return damage("block has an impossible length")
	}
	data := b[blockHeader : blockHeader+n]
	if blockSum(r.seed, r.next, data) != binary.BigEndian.Uint32(b[4:]) {
		return damage("checksum of the block does not match")
	}
	r.rest = data
	r.at += blockHeader + n
	r.next++
	return nil
}

// Close implements io.Closer.
func (r *snapshotReader) Close() error { return r.file.Close() }
