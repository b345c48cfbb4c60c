package watch

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/checkpoint"
)

// claimsPerRequest leaves one of a request's 16 sizes for the newest checkpoint.
const claimsPerRequest = 15

// claim is a checkpoint that the ledger must extend, with what the voters have shown so far.
type claim struct {
	signed

	// extended is set once a voter has proved that its ledger extends the checkpoint, and undone
	// if the ledger of a later epoch does not.
	extended, undone bool
	// unreadable is the error of a voter that lacks the segment in which the checkpoint ends, and
	// pruned is set if it has permanently deleted that segment.
	unreadable error
	pruned     bool
}

// unreadableCodes are the error codes of a voter that lacks a segment.
var unreadableCodes = []string{"pruned", "history_missing", "archived"}

// check is the examination of one shard.
type check struct {
	store  *store
	result Shard
	stored []*claim
	// newest is the largest checkpoint that this run accepted. Later voters must extend it too.
	newest    *signed
	keys      checkpoint.Keys
	conflicts []signed
	silent    bool // a voter gave no usable response
}

func newCheck(s *store, shard uint32) *check {
	c := &check{store: s, result: Shard{Shard: shard, Status: First, Signers: []string{}, Notes: []string{}}}
	for _, stored := range s.byShard[shard] {
		c.stored, c.result.Status = append(c.stored, &claim{signed: stored}), Consistent
	}
	return c
}

// note records a finding, and worsens the shard's status to at least the given one.
func (c *check) note(status, format string, args ...any) {
	if rank(status) > rank(c.result.Status) {
		c.result.Status = status
	}
	c.result.Notes = append(c.result.Notes, fmt.Sprintf(format, args...))
}

// ask checks one voter against all claims. One that ends in unreadable history fails its whole
// request, so the others are then sent separately.
func (c *check) ask(ctx context.Context, cfg Config, node string) {
	responded := false
	for pending := slices.Collect(slices.Chunk(c.stored, claimsPerRequest)); len(pending) > 0 || !responded; {
		var claims []*claim
		if len(pending) > 0 {
			claims, pending = pending[0], pending[1:]
		}
		switch err := c.request(ctx, cfg, node, claims); {
		case err == nil:
			responded = true
		case !slices.Contains(unreadableCodes, cfg.CodeOf(err)) || len(claims) == 0:
			c.silent = true
			c.note(First, "%s was not checked: %v", node, err)
			return
		case len(claims) == 1:
			claims[0].unreadable, claims[0].pruned = err, cfg.CodeOf(err) == "pruned"
		default:
			pending = slices.AppendSeq(pending, slices.Chunk(claims, 1))
		}
	}
}

// request compares a voter's checkpoint with some claims, and with the newest checkpoint.
func (c *check) request(ctx context.Context, cfg Config, node string, claims []*claim) error {
	claims = slices.Clone(claims)
	if c.newest != nil {
		claims = append(claims, &claim{signed: *c.newest})
	}
	req := &edgereelv1.GetCheckpointRequest{Shard: c.result.Shard}
	for _, old := range claims {
		req.OldSizes = append(req.OldSizes, uint64(old.Size))
	}
	res, err := cfg.Ask(ctx, node, req)
	now := signed{note: res.GetCheckpoint()}
	if err == nil {
		now.Checkpoint, err = checkpoint.Open(now.note, c.store.trusted(res.GetKeys()))
	}
	if err == nil && (now.Origin.Shard != c.result.Shard || len(res.GetProofs()) != len(claims)) {
		err = fmt.Errorf("it returned a checkpoint of %s with %d proofs", now.Origin, len(res.GetProofs()))
	}
	if err != nil {
		return err
	}
	accepted := true
	for i, old := range claims {
		accepted = c.compare(old, now, res.GetProofs()[i]) && accepted
	}
	if !accepted {
		c.conflicts = append(c.conflicts, now)
		return nil
	}
	if !slices.Contains(c.result.Signers, now.Signer) {
		c.result.Signers, c.keys = append(c.result.Signers, now.Signer), append(c.keys, res.GetKeys()...)
	}
	if c.lead(now) > 0 {
		c.newest = &now
	}
	return nil
}

// lead is positive if a checkpoint is ahead of the newest one, and negative if it lags.
func (c *check) lead(now signed) int {
	if c.newest == nil {
		return 1
	}
	return cmp.Or(cmp.Compare(now.Origin.Epoch, c.newest.Origin.Epoch), cmp.Compare(now.Size, c.newest.Size))
}

// compare returns false if a voter's checkpoint contradicts an earlier one.
func (c *check) compare(old *claim, now signed, proof *edgereelv1.ConsistencyProof) bool {
	hashes, ok := checkpoint.Hashes(proof.GetHashes())
	extends := ok && now.Size >= old.Size && tlog.CheckTree(hashes, now.Size, now.Root, old.Size, old.Root) == nil
	// A lagging checkpoint is not compared with the newest one, so it could belong to a fork.
	proves := extends && c.lead(now) >= 0
	switch {
	case now.Origin.Epoch > old.Origin.Epoch:
		old.extended, old.undone = old.extended || proves, old.undone || !extends
		return true
	case now.Origin != old.Origin:
		c.note(Rewritten, "%s signs for %s, which does not succeed %s. Check that this directory belongs to this cluster.", now.Signer, now.Origin, old.Origin)
	case extends || now.Size < old.Size: // a voter may lag
		old.extended = old.extended || proves
		return true
	default:
		c.note(Rewritten, "The %d records that %s signs do not extend the %d that %s signed. Keep this directory: it has both signatures.",
			now.Size, now.Signer, old.Size, old.Signer)
	}
	if old.file == "" {
		c.conflicts = append(c.conflicts, old.signed)
	}
	return false
}

// conclude judges the stored checkpoints after all voters were asked.
func (c *check) conclude() {
	if c.newest == nil {
		c.note(Unproved, "No voter's checkpoint was accepted.")
		return
	}
	c.result.Origin, c.result.Size, c.result.Root = c.newest.Origin.String(), c.newest.Size, c.newest.Root.String()
	for _, old := range c.stored {
		switch {
		case old.undone:
			c.note(Undone, "A restore or recovery has replaced the origin %s with %s, which lacks some of the %d records of %s. "+
				"Compare this with the restore's list of undone operations, and then move that file out of the directory.",
				old.Origin, c.newest.Origin, old.Size, keptAs(old))
		case old.extended && old.Origin != c.newest.Origin:
			c.note(Restored, "A restore or recovery has replaced the origin %s with %s, and kept all %d records of %s.", old.Origin, c.newest.Origin, old.Size, old.file)
		case old.extended:
		case old.pruned:
			c.note(Unproved, "The %d records of %s cannot be compared, because the cluster says that it has pruned them. "+
				"Check that the checkpoint is older than the retention term, and then move that file out of the directory.", old.Size, keptAs(old))
		case old.unreadable != nil:
			c.note(Unproved, "The %d records of %s cannot be compared: %v", old.Size, old.file, old.unreadable)
		case c.silent:
			c.note(Unproved, "The voters that responded have fewer than the %d records of %s. Run this again when all voters are up.", old.Size, old.file)
		default:
			c.note(Rewritten, "No voter has the %d records of %s. Keep this directory.", old.Size, old.file)
		}
	}
}

// keptAs returns the name under which an undone or pruned checkpoint stays in the directory.
func keptAs(old *claim) string {
	if old.file == newestFile(old.Origin.Shard) {
		return fileOf(old.signed, checkpointSuffix)
	}
	return old.file
}

// save stores the evidence of a conflict, or else the new keys and the newest checkpoint. It
// replaces a checkpoint only with one that extends it, or after it has kept a copy.
func (c *check) save() (addedKeys []string, err error) {
	for _, conflict := range c.conflicts {
		if err := c.store.write(fileOf(conflict, conflictSuffix), conflict.note); err != nil {
			return nil, err
		}
	}
	if c.newest == nil || c.result.Status == Rewritten {
		return nil, nil
	}
	if addedKeys, err = c.store.pin(c.keys); err != nil {
		return nil, err
	}
	name := newestFile(c.result.Shard)
	for _, old := range c.stored {
		switch {
		case old.file != name || old.extended && !old.undone:
		case !old.undone && !old.pruned:
			return addedKeys, nil
		default:
			if err := c.store.write(keptAs(old), old.note); err != nil {
				return nil, err
			}
		}
	}
	return addedKeys, c.store.write(name, c.newest.note)
}
