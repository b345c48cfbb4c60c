// Package checkpoint signs and verifies statements about the size and root of a shard's Merkle
// tree, in the format of c2sp.org/tlog-checkpoint.
package checkpoint

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

// ErrUnknownKey means that none of the given keys has signed a checkpoint.
var ErrUnknownKey = errors.New("none of the pinned keys has signed the checkpoint")

// ErrRecoded means that the only character of a checkpoint that is not ASCII has changed.
var ErrRecoded = errors.New("the dash (—) before the checkpoint's signature has changed, probably with the file's encoding; put it back")

// Origin names a tree. A restore or a recovery changes Cluster and raises Epoch.
type Origin struct {
	Cluster      string
	Shard, Epoch uint32
}

func (o Origin) String() string { return fmt.Sprintf("%s/%d/%d", o.Cluster, o.Shard, o.Epoch) }

// Checkpoint states the root of a shard's first Size records.
type Checkpoint struct {
	Origin Origin
	Size   int64
	Root   tlog.Hash
	// Signer is the name of the key that Open verified.
	Signer string
}

func (c Checkpoint) text() string { return fmt.Sprintf("%s\n%d\n%s\n", c.Origin, c.Size, c.Root) }

// Sign returns the checkpoint as a signed note.
func (c Checkpoint) Sign(signer note.Signer) (string, error) {
	signed, err := note.Sign(&note.Note{Text: c.text()}, signer)
	if err != nil {
		return "", fmt.Errorf("sign the checkpoint: %w", err)
	}
	return string(signed), nil
}

// Open verifies a signed note and parses it.
func Open(signed string, keys Keys) (Checkpoint, error) {
	if _, signatures, _ := strings.Cut(signed, "\n\n"); signatures != "" && !strings.HasPrefix(signatures, "— ") {
		return Checkpoint{}, ErrRecoded
	}
	verifiers, err := keys.verifiers()
	if err != nil {
		return Checkpoint{}, err
	}
	n, err := note.Open([]byte(signed), verifiers)
	if unknown, ok := errors.AsType[*note.UnverifiedNoteError](err); ok && len(unknown.Note.UnverifiedSigs) > 0 {
		by := unknown.Note.UnverifiedSigs[0]
		return Checkpoint{}, fmt.Errorf("%w, which names the key %q", ErrUnknownKey, fmt.Sprintf("%s+%08x", by.Name, by.Hash))
	}
	if err != nil {
		return Checkpoint{}, fmt.Errorf("the checkpoint does not verify: %w", err)
	}
	c := parse(n.Text)
	if c.Size <= 0 || c.text() != n.Text {
		return Checkpoint{}, fmt.Errorf("the signed text is not a checkpoint of a shard: %.200q", n.Text)
	}
	c.Signer = n.Sigs[0].Name
	return c, nil
}

// parse ignores errors, because Open compares the result's text with the original.
func parse(text string) (c Checkpoint) {
	lines := strings.Split(text, "\n")
	origin := strings.Split(lines[0], "/")
	if len(lines) < 3 || len(origin) != 3 {
		return c
	}
	shard, _ := strconv.ParseUint(origin[1], 10, 32)
	epoch, _ := strconv.ParseUint(origin[2], 10, 32)
	c.Origin = Origin{origin[0], uint32(shard), uint32(epoch)}
	c.Size, _ = strconv.ParseInt(lines[1], 10, 62) // tlog cannot index larger trees
	c.Root, _ = tlog.ParseHash(lines[2])
	return c
}
