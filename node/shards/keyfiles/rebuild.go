package keyfiles

import (
	"context"
	"errors"
	"math"
	"slices"

	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// Scan reads a shard's journal as [journal.Journal.Scan] does.
type Scan func(from, to uint64, visit func(journal.Record) error) error

// errFull ends a scan of the journal.
var errFull = errors.New("the key file is full")

// fill returns the content of a builder's file, or an error unless the journal yields its digest.
func fill(ctx context.Context, b *wallet.KeyFileBuilder, scan Scan) ([]byte, error) {
	if b == nil {
		return nil, errors.New("its ids had expired before ledger version 11")
	}
	err := scan(b.FirstSeq, math.MaxUint64, func(r journal.Record) error {
		if b.Full() {
			return errFull
		}
		return errors.Join(b.Add(r.Input, r.Result), ctx.Err())
	})
	content, mismatch := b.Content() // the journal may lack only records that the file does not need
	if mismatch == nil || err == nil || errors.Is(err, errFull) {
		return content, mismatch
	}
	return nil, err
}

// Rebuild restores a key file of a shard that is not running. There is no index then, so it assumes
// that the earlier files lack the keys that the builder asks for, and reads them only if that fails.
func (d Dir) Rebuild(ctx context.Context, sh *wallet.Shard, f wallet.KeyFile, scan Scan) error {
	number, inEarlier := slices.Index(sh.KeyFiles(), f), map[wallet.ID]bool{}
	for {
		asked := map[wallet.ID]bool{}
		content, err := fill(ctx, sh.RebuildKeyFile(number, func(key wallet.ID) (bool, error) {
			asked[key] = true
			return inEarlier[key], nil
		}), scan)
		if err == nil {
			return d.Write(f, content)
		}
		known := len(inEarlier)
		for i := 0; i < number && len(asked) > known && ctx.Err() == nil; i++ {
			earlier, _ := d.Read(sh.KeyFiles()[i]) // without it, the digest does not match
			for _, r := range wallet.KeyRecords(earlier) {
				if asked[r.Key] {
					inEarlier[r.Key] = true
				}
			}
		}
		if len(inEarlier) == known {
			return err
		}
	}
}
