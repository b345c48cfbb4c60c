package history

import (
	"context"
	"errors"
	"slices"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/storage/journal"
)

// AllowRemoval returns an error while a running voter may hold the only reachable copy of
// a segment or a key file. A voter that is down can always be removed, because the quorum comes first.
func (s *Service) AllowRemoval(ctx context.Context, shard uint32, node string) error {
	voters := s.Voters(shard)
	staying := slices.DeleteFunc(slices.Clone(voters), func(voter string) bool { return voter == node })
	if len(staying) == len(voters) || len(staying) == 0 {
		return nil
	}
	if err := s.checkKeyFilesStay(ctx, shard, node, staying); err != nil {
		return err
	}
	lacking, err := s.lackedByAll(ctx, shard, staying)
	if len(lacking) == 0 {
		return err
	}
	leaving, err := s.ask(ctx, node, question{Shard: shard})
	switch {
	case errors.Is(err, errDown):
		s.Log.WarnContext(ctx, "a stopped voter that is being removed may have the last copy of journal segments; keep its data directory",
			"shard", shard, "peer", node, "sequences", lacking.String())
		return nil
	case err == nil:
		lacking = lacking.Within(leaving.held()...)
	}
	if len(lacking) == 0 {
		return nil
	}
	return api.Refuse("last_copy", "%s may have the only copy of sequences %s of shard %d, which the other voters are still fetching", node, lacking, shard)
}

// checkKeyFilesStay fails if a running node may have a key file that no staying voter reports.
// A node that does not respond may have all of them.
func (s *Service) checkKeyFilesStay(ctx context.Context, shard uint32, node string, staying []string) error {
	leaving, err := s.ask(ctx, node, question{Shard: shard})
	if errors.Is(err, errDown) || err == nil && leaving.KeyFiles == 0 {
		return nil
	}
	silent := err != nil
	if silent {
		leaving.KeyFiles, _ = s.KeyFiles(shard)
	}
	var copied journal.Ranges
	s.askEach(ctx, staying, question{Shard: shard}, func(r response) bool {
		if r.err != nil {
			return true
		}
		if copied = copied.With(r.heldKeyFiles()...); silent {
			leaving.KeyFiles = max(leaving.KeyFiles, r.KeyFiles)
		}
		return silent || len(leaving.heldKeyFiles().Without(copied...)) > 0
	})
	if len(leaving.heldKeyFiles().Without(copied...)) > 0 {
		return api.Refuse("last_copy", "%s may have the only copy of idempotency keys of shard %d, which the other voters are still fetching", node, shard)
	}
	return nil
}

// lackedByAll returns the records that are missing on all of the voters that respond. It
// fails if some are running but none responds.
func (s *Service) lackedByAll(ctx context.Context, shard uint32, voters []string) (lacking journal.Ranges, err error) {
	var held journal.Ranges
	responded := false
	s.askEach(ctx, voters, question{Shard: shard}, func(r response) bool {
		switch {
		case r.err == nil:
			held, responded = held.With(r.held()...), true
			lacking = lacking.With(r.Unavailable...).Without(held...)
		case !errors.Is(r.err, errDown):
			err = api.Refuse("unreachable", "node %s did not say which journal segments it has", r.voter)
		}
		return true
	})
	if responded {
		return lacking, nil
	}
	return nil, err
}
