package history

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/storage"
)

// CheckFetched returns an error while a node lacks a segment or key file that one of the voters has.
// Voters that are down are ignored.
func (s *Service) CheckFetched(ctx context.Context, shard uint32, node string, voters []string) error {
	own, err := s.ask(ctx, node, question{Shard: shard})
	if err != nil || len(own.Unavailable) == 0 && own.KeyFiles >= s.KeyFiles(shard) {
		return err
	}
	var held storage.Ranges
	keyFiles := 0
	s.askEach(ctx, voters, question{Shard: shard}, func(r response) bool {
		if r.err == nil {
			held, keyFiles = held.With(r.held()...), max(keyFiles, r.KeyFiles)
		} else if s.Up(r.voter) {
			err = fmt.Errorf("%s did not say which journal segments it has: %w", r.voter, r.err)
		}
		return true
	})
	if lacking := own.Unavailable.Within(held...); len(lacking) > 0 {
		return fmt.Errorf("%s is fetching sequences %s of the journal", node, lacking)
	}
	if own.KeyFiles < keyFiles {
		return fmt.Errorf("%s has %d of %d files of expired idempotency keys", node, own.KeyFiles, keyFiles)
	}
	return err
}

// CheckCopied returns an error unless a majority of the voters has every segment and key file
// that this node has. The node may then delete its own copies.
func (s *Service) CheckCopied(ctx context.Context, shard uint32, voters []string) error {
	own, err := s.ask(ctx, s.Node, question{Shard: shard})
	if err != nil || own.SealedSeq == 0 {
		return err
	}
	copies := 0
	s.askEach(ctx, voters, question{Shard: shard}, func(r response) bool {
		if r.err == nil && r.voter != s.Node && r.KeyFiles >= own.KeyFiles && len(own.held().Without(r.held()...)) == 0 {
			copies++
		}
		return true
	})
	if 2*copies <= len(voters) {
		return fmt.Errorf("only %d of the voters %v have all of this node's journal segments and key files", copies, voters)
	}
	return nil
}
