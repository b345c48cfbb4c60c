package history

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/storage/journal"
)

// CheckFetched returns an error while a node lacks a segment or key file that one of the voters has.
// Voters that are down are ignored.
func (s *Service) CheckFetched(ctx context.Context, shard uint32, node string, voters []string) error {
	own, err := s.ask(ctx, node, question{Shard: shard})
	if err == nil && own.LacksKeys && len(own.MissingKeyFiles) == 0 {
		return fmt.Errorf("%s is indexing the files of idempotency keys", node)
	}
	if known, _ := s.KeyFiles(shard); err != nil || len(own.Unavailable)+len(own.MissingKeyFiles) == 0 && own.KeyFiles >= known {
		return err
	}
	var held, keyFiles journal.Ranges
	s.askEach(ctx, voters, question{Shard: shard}, func(r response) bool {
		if r.err == nil {
			held, keyFiles = held.With(r.held()...), keyFiles.With(r.heldKeyFiles()...)
		} else if s.Up(r.voter) {
			err = fmt.Errorf("%s did not say which journal segments it has: %w", r.voter, r.err)
		}
		return true
	})
	if lacking := own.Unavailable.Within(held...); len(lacking) > 0 {
		return fmt.Errorf("%s is fetching sequences %s of the journal", node, lacking)
	}
	if lacking := keyFiles.Without(own.heldKeyFiles()...); len(lacking) > 0 {
		return fmt.Errorf("%s is fetching %d of the files of idempotency keys", node, lacking.Count())
	}
	return err
}

// CheckCopied returns an error unless a majority of the voters has every segment and key file
// that this node has. The node may then delete its own copies.
func (s *Service) CheckCopied(ctx context.Context, shard uint32, voters []string) error {
	own, err := s.ask(ctx, s.Node, question{Shard: shard})
	if err != nil || own.SealedSeq == 0 && own.KeyFiles == 0 {
		return err
	}
	copies := 0
	s.askEach(ctx, voters, question{Shard: shard}, func(r response) bool {
		if r.err == nil && r.voter != s.Node && len(own.held().Without(r.held()...))+len(own.heldKeyFiles().Without(r.heldKeyFiles()...)) == 0 {
			copies++
		}
		return true
	})
	if 2*copies <= len(voters) {
		return fmt.Errorf("only %d of the voters %v have all of this node's journal segments and key files", copies, voters)
	}
	return nil
}
