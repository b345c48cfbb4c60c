package trust

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/note"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/trust/access"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// maxCheckpointKeys keeps checkpoint keys from filling the trust record.
const maxCheckpointKeys = 2000

var errKeyRecorded = errors.New("the checkpoint key is already recorded")

// CheckpointKeys returns the verifier keys of all voters that have ever signed a checkpoint.
func (s *Service) CheckpointKeys() []string { return s.Store.View().Record().CheckpointKeys }

// CheckpointSigner returns this voter's checkpoint key. The first call creates the key and adds it
// to the trust record, so that every signature stays verifiable (PROTOCOL 51).
func (s *Service) CheckpointSigner(ctx context.Context) (note.Signer, error) {
	if key := s.checkpointKey.Load(); key != nil && slices.Contains(s.CheckpointKeys(), key.Verifier) {
		return key, nil
	}
	key, err, _ := s.preparing.Do("", func() (any, error) {
		key, err := s.Store.LoadCheckpointKey(s.Rand)
		if err != nil {
			s.Logger.ErrorContext(ctx, "cannot load the checkpoint key", "error", err)
			return nil, api.Refuse("not_here", "node %s cannot load its checkpoint key; its log has the cause", s.Store.Config().Node)
		}
		s.checkpointKey.Store(key)
		return key, s.publishCheckpointKey(ctx, key.Verifier)
	})
	if err != nil {
		return nil, err
	}
	return key.(note.Signer), nil
}

func (s *Service) publishCheckpointKey(ctx context.Context, verifier string) error {
	return s.publish(ctx, "its checkpoint key", question{CheckpointKey: verifier}, func() bool { return slices.Contains(s.CheckpointKeys(), verifier) })
}

// publish has something that checkpoints need added to the trust record. It also works on a voter
// that is not a member of the registry.
func (s *Service) publish(ctx context.Context, what string, q question, recorded func() bool) error {
	if recorded() {
		return nil
	}
	for _, voter := range s.liveVoters() {
		if _, err := s.ask(ctx, voter, q, changeTimeout); err == nil && s.Learn(ctx) == nil && recorded() {
			return nil
		}
	}
	return api.Refuse("unavailable", "node %s could not add %s to the trust record", s.Store.Config().Node, what)
}

// recordCheckpointKey adds a voter's key to the trust record.
func (s *Service) recordCheckpointKey(ctx context.Context, peer, key string) error {
	if peer != s.Store.Config().Node && !s.Trusts(peer) {
		return access.Forbidden(peer, "a checkpoint key")
	}
	verifier, err := note.NewVerifier(key)
	if err != nil || verifier.Name() != s.Store.CheckpointKeyName(peer) {
		return fmt.Errorf("%.200q is not a checkpoint key of %s", key, peer)
	}
	err = s.change(ctx, keystore.Event{By: "node " + peer, Action: "checkpoint key added", About: key}, func(_ *keystore.View, next *keystore.Record) error {
		switch {
		case slices.Contains(next.CheckpointKeys, key):
			return errKeyRecorded
		case len(next.CheckpointKeys) >= maxCheckpointKeys:
			return fmt.Errorf("the cluster has reached its limit of %d checkpoint keys", maxCheckpointKeys)
		}
		next.CheckpointKeys = append(next.CheckpointKeys, key)
		return nil
	})
	if errors.Is(err, errKeyRecorded) {
		return nil
	}
	return err
}
