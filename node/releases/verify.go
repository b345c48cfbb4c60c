package releases

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/edgereel/edgereel/storage/blobs"
)

// verify calls VerifyAll every VerifyEvery, as measured by the injected clock.
func (s *Service) verify(ctx context.Context) {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	// No initial pass is needed, because the installer verifies the games that it loads and
	// the small blobs that it finds at the start.
	last := s.cfg.Now()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if s.cfg.Now().Sub(last) >= s.cfg.VerifyEvery {
			last = s.cfg.Now()
			s.VerifyAll(ctx)
		}
	}
}

// VerifyAll checks every stored blob against its digest. A corrupt game is unloaded
// and fetched again.
func (s *Service) VerifyAll(ctx context.Context) {
	list, err := s.cfg.Blobs.List()
	if err != nil {
		s.cfg.Logger.Error("cannot list the stored blobs for verification", "error", err)
		return
	}
	good := 0
	for _, d := range list {
		if ctx.Err() != nil {
			return
		}
		err := s.cfg.Blobs.VerifyContext(ctx, d)
		switch {
		case ctx.Err() != nil:
			return
		case err == nil:
			good++
			s.mu.Lock()
			if l := s.loaded[d]; l != nil {
				l.verifiedAt = s.cfg.Now()
			}
			s.mu.Unlock()
		case s.damaged(d, err):
			if err := s.stop(ctx, d); err != nil {
				s.cfg.Logger.Error("cannot unload a corrupt game", "digest", d.String(), "error", err)
			}
		default:
			s.cfg.Logger.Warn("a stored blob cannot be read", "digest", d.String(), "error", err)
		}
	}
	s.lost(list)
	s.cfg.Logger.Info("stored blobs verified", "good", good, "of", len(list))
	s.wakeInstaller()
}

// lost takes the list of blobs found on disk and marks all other blobs as missing, so
// that they are fetched again. A game that is already in memory keeps running, because
// it was verified when it was loaded.
func (s *Service) lost(list []blobs.Digest) {
	here := map[blobs.Digest]bool{}
	for _, d := range list {
		here[d] = true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.have, func(d blobs.Digest, _ bool) bool { return !here[d] })
}

// damaged reports whether err indicates a corrupt blob. If so, it marks the blob as
// missing and updates the log, the metrics and the status.
func (s *Service) damaged(d blobs.Digest, err error) bool {
	var damage *blobs.DamageError
	if !errors.As(err, &damage) {
		return false
	}
	s.cfg.Metrics.ModuleDamaged()
	s.troubled(d, damage.Error())
	s.mu.Lock()
	delete(s.have, d)
	s.mu.Unlock()
	s.cfg.Logger.Error("a stored blob is corrupt; this node will not use it until it has fetched a copy from a peer", "digest", d.String(), "error", err)
	return true
}
