package keyfiles

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/internal/util/stall"
	"github.com/edgereel/edgereel/wallet"
)

// Method is the mesh call with which voters exchange key files. A request names a file by its
// number of keys (4 bytes, big-endian) and its digest. If the content follows, the receiver
// stores it. Otherwise it responds with the content, which is empty if it has written the file off.
const Method = "key-file"

const headerBytes = 4 + len(wallet.Hash{})

// Serve handles [Method].
func (k *Keeper) Serve(request []byte) ([]byte, error) {
	if len(request) < headerBytes {
		return nil, errors.New("the request names no key file")
	}
	f := wallet.KeyFile{Keys: binary.BigEndian.Uint32(request), Digest: wallet.Hash(request[4:headerBytes])}
	if content := request[headerBytes:]; len(content) > 0 {
		return nil, k.store(f, content)
	}
	return k.cfg.Dir.Export(f)
}

func (k *Keeper) call(ctx context.Context, voter string, f wallet.KeyFile, content []byte) ([]byte, error) {
	ctx, cancel := stall.WithTimeout(ctx, callTimeout)
	defer cancel()
	response, err := k.cfg.Call(ctx, voter, slices.Concat(binary.BigEndian.AppendUint32(nil, f.Keys), f.Digest[:], content))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", voter, err)
	}
	return response, nil
}

// replicate sends a stored file to the other voters, and fails unless a quorum then has it.
func (k *Keeper) replicate(ctx context.Context, f wallet.KeyFile, content []byte) (failed error) {
	others, copies := k.otherVoters(), 1
	for _, voter := range others {
		if _, err := k.call(ctx, voter, f, content); err != nil {
			failed = errors.Join(failed, err)
		} else {
			copies++
		}
	}
	if 2*copies <= len(others)+1 {
		return fmt.Errorf("no quorum has stored key file %s: %w", f.Digest, failed)
	}
	return nil
}

// fetch copies files from the other voters. It tries all of them, and returns the first failure.
func (k *Keeper) fetch(ctx context.Context, missing []wallet.KeyFile) (failed error) {
	voters := k.otherVoters()
	for _, f := range missing {
		if err := k.fetchFile(ctx, voters, f); err != nil && failed == nil {
			failed = fmt.Errorf("no voter supplies %s: %w", k.cfg.Dir.Path(f), err)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return failed
}

// fetchFile takes over a write-off only if no voter supplies the file and most have written it off.
func (k *Keeper) fetchFile(ctx context.Context, voters []string, f wallet.KeyFile) error {
	failed, writeOffs := errors.New("there is no other voter"), 0
	for i, voter := range voters {
		content, err := k.call(ctx, voter, f, nil)
		switch {
		case err != nil:
			failed = err
		case len(content) == 0:
			writeOffs++
		default:
			voters[0], voters[i] = voter, voters[0] // so that a stopped voter costs only one timeout
			return k.store(f, content)
		}
	}
	if 2*writeOffs <= len(voters) {
		return failed
	}
	k.cfg.Log.WarnContext(ctx, "the other voters have written off a key file, so this one does too", "file", k.cfg.Dir.Path(f))
	return k.cfg.Dir.Import(f, nil)
}
