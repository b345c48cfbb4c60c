package keyfiles

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/wallet"
)

// Method is the mesh call with which voters exchange key files. A request names a file by its
// number of keys (4 bytes, big-endian) and its digest. If the content follows, the receiver
// stores it. If one byte follows, the receiver makes the file from the keys in its memory, and
// responds with one byte if it could. Otherwise it responds with the content, which is empty if it
// has written the file off.
const Method = "key-file"

const (
	headerBytes = 4 + len(wallet.Hash{})
	makeFile    = "m"
)

// Serve handles [Method].
func (k *Keeper) Serve(request []byte) ([]byte, error) {
	if len(request) < headerBytes {
		return nil, errors.New("the request names no key file")
	}
	f := wallet.KeyFile{Keys: binary.BigEndian.Uint32(request), Digest: wallet.Hash(request[4:headerBytes])}
	switch content := request[headerBytes:]; len(content) {
	case 0:
		return k.cfg.Dir.Export(f)
	case len(makeFile):
		if k.cfg.Group.View(func(sh *wallet.Shard) { content = sh.NextKeyFile(f.Keys) }); digestOf(content) != f.Digest {
			return nil, nil
		}
		return []byte(makeFile), k.store(f, content)
	default:
		return nil, k.storeMissing(f, content)
	}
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

// replicate has the other voters store a file, and returns once a quorum has it.
func (k *Keeper) replicate(ctx context.Context, f wallet.KeyFile) (failed error) {
	others, copies := k.otherVoters(), 1
	results := make(chan error, len(others))
	for _, voter := range others {
		k.running.Go(func() { results <- k.send(ctx, voter, f) })
	}
	for pending := len(others); 2*copies <= len(others)+1; pending-- {
		if pending == 0 {
			return fmt.Errorf("no quorum has stored key file %s: %w", f.Digest, failed)
		}
		if err := <-results; err != nil {
			failed = errors.Join(failed, err)
		} else {
			copies++
		}
	}
	return nil
}

// send transfers a file only to a voter that cannot make it, for example because it lags.
func (k *Keeper) send(ctx context.Context, voter string, f wallet.KeyFile) error {
	made, err := k.call(ctx, voter, f, []byte(makeFile))
	if err == nil && len(made) > 0 || err != nil && !k.cfg.Up(voter) { // a running voter that has failed may still take the content
		return err
	}
	content, err := k.cfg.Dir.Read(f)
	if err == nil {
		_, err = k.call(ctx, voter, f, content)
	}
	return err
}

// fetch copies a file from one of the running voters. It takes over a write-off only if none of
// them supplies the file, and most of the other voters have written it off.
func (k *Keeper) fetch(ctx context.Context, f wallet.KeyFile) error {
	voters := slices.DeleteFunc(k.otherVoters(), func(voter string) bool { return !k.cfg.Up(voter) })
	if i := slices.Index(voters, k.supplier); i > 0 { // so that a voter that hangs costs only one timeout
		voters[0], voters[i] = voters[i], voters[0]
	}
	failed, writeOffs := errors.New("no other voter is running"), 0
	for _, voter := range voters {
		content, err := k.call(ctx, voter, f, nil)
		switch {
		case err != nil:
			failed = err
		case len(content) == 0:
			writeOffs++
		default:
			k.supplier = voter
			return k.storeMissing(f, content)
		}
	}
	if 2*writeOffs <= len(k.otherVoters()) {
		return failed
	}
	k.cfg.Log.WarnContext(ctx, "the other voters have written off a key file, so this one does too", "file", k.cfg.Dir.Path(f))
	defer k.indexing.wakeUp()
	return k.cfg.Dir.Import(f, nil)
}
