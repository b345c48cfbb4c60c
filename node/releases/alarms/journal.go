package alarms

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

const (
	followEvery = time.Second
	// rereadRecords is how far back a new leader starts, so that recent evidence survives a failover.
	rereadRecords = 50_000
)

// Journal reads a shard's committed operations.
type Journal interface {
	Last() (seq uint64, hash [32]byte)
	Scan(from, to uint64, fn func(journal.Record) error) error
}

// Follow tests a shard's rounds while this node leads it, until ctx is done.
func (s *Service) Follow(ctx context.Context, shard uint32, leads func() bool, journal Journal) {
	var f *follower
	for wait.Next(ctx, followEvery) {
		if !leads() || !s.registryCurrent.Load() {
			f = nil
			continue
		}
		if f == nil {
			f = &follower{service: s, journal: journal, detector: newDetector(shard)}
		}
		f.poll(ctx)
	}
}

// follower feeds a detector during one period of leadership.
type follower struct {
	*detector
	service *Service
	journal Journal
	// seq is the last record that was read, and state is the registry that modes reflects.
	seq   uint64
	state *registry.State
}

func (f *follower) poll(ctx context.Context) {
	f.watchReleases()
	if len(f.modes) == 0 {
		f.detector, f.seq = newDetector(f.shard), 0
		return
	}
	last, _ := f.journal.Last()
	if f.seq == 0 {
		f.seq = last - min(last, rereadRecords)
		if j, ok := f.journal.(interface{ Boundary() journal.Boundary }); ok {
			f.seq = max(f.seq, j.Boundary().Seq)
		}
	}
	err := f.journal.Scan(f.seq+1, last, func(rec journal.Record) error {
		if err := ctx.Err(); err != nil {
			return err
		}
		return f.read(&rec)
	})
	if f.seq = last; err != nil && ctx.Err() == nil {
		// Waiting for a lost or archived segment would leave new rounds untested.
		f.service.Log.Warn("some rounds were not tested for overpayment", "shard", f.shard, "error", err)
		clear(f.open)
	}
	for key, m := range f.modes {
		if m.reason != "" {
			f.service.raise(ctx, registry.RaiseAlarm{Game: m.game, Version: m.version, Mode: key.name, Kind: registry.Overpays, SinceMS: m.sinceMS}, m.reason)
		}
	}
}

func (f *follower) watchReleases() {
	state := f.service.Registry.State()
	if f.state != nil && state.Seq() == f.state.Seq() {
		return
	}
	old := f.modes
	f.state, f.modes = state, map[modeKey]*watchedMode{}
	for _, r := range state.TakingRounds() {
		if r.Report.IsZero() {
			continue
		}
		limits, err := f.service.limitsOf(r)
		if err != nil {
			f.state = nil // try again, because the node may still be downloading the documents
			f.service.Log.Debug("cannot read the RTP limits of a release", "game", r.Game, "version", r.Version, "error", err)
			continue
		}
		for _, mode := range r.Modes {
			key, sinceMS := modeKey{wallet.Hash(r.Module), mode.Name}, r.Alarm(mode.Name).ClearedMS
			m := old[key]
			if m == nil || m.sinceMS != sinceMS {
				m = &watchedMode{game: r.Game, version: r.Version, costX100: mode.CostX100, maxRTP: limits[mode.Name].MaxRTP, sinceMS: sinceMS}
			}
			f.modes[key] = m
		}
	}
}

func (f *follower) read(rec *journal.Record) error {
	res, err := wallet.DecodeResult(rec.Result)
	if err != nil || res.Effect != wallet.Applied {
		return err
	}
	if res.Resolved {
		delete(f.open, wallet.Ref{Wallet: res.Wallet, Number: res.Round})
	}
	if res.Kind != wallet.KindPlay {
		return nil
	}
	op, err := wallet.DecodeOp(rec.Input)
	if play, ok := op.(*wallet.Play); ok && f.step(play, res) {
		f.service.Log.Warn("a round completed the evidence of overpayment", "game", res.Game, "shard", f.shard, "seq", rec.Seq, "wallet", res.Wallet.String())
	}
	return err
}
