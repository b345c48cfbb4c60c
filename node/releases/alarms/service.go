package alarms

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/canary"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/wallet"
)

const (
	raiseTimeout = 5 * time.Second
	// startTimeout limits how long a registry without a quorum delays play after a start.
	startTimeout = 10 * time.Second
	startPoll    = 20 * time.Millisecond
)

// Registry is the part of [registry.Service] that alarms need.
type Registry interface {
	State() *registry.State
	Submit(ctx context.Context, op registry.Op) (registry.Result, error)
}

// Metrics publishes the alarms.
type Metrics interface {
	RTPAlarms(raised []telemetry.RTPAlarm)
	LiveAlarm(game string)
}

// Service raises alarms and enforces suspensions on a voter. It is safe for concurrent use.
type Service struct {
	Registry Registry
	Blobs    *blobs.Store
	// Suspend is false on an edge, which decides no rounds, and in a preview that repeats one round.
	Suspend bool
	// Builtin lists the modules of the built-in games, which have no report and so get no alarms.
	Builtin []wallet.Hash
	Metrics Metrics
	Log     *slog.Logger

	registryCurrent atomic.Bool
	limits          sync.Map // by the digest of the report
	found           sync.Map // the reason for each registry.RaiseAlarm of this node that the registry still lacks
}

var errStarting = errors.New("the node has not read the suspended modes yet")

// Suspended reports whether a mode takes no new rounds. It does not block. It fails while a
// restarted node's registry may still lack a suspension.
func (s *Service) Suspended(game string, module wallet.Hash, mode string) (bool, error) {
	if s.Suspend && !s.registryCurrent.Load() && !slices.Contains(s.Builtin, module) {
		return false, errStarting
	}
	// A node that is cut off from the registry acts on its own evidence. It reads the registry last,
	// because a finding is deleted once the registry has it.
	for key := range s.found.Range {
		if op := key.(registry.RaiseAlarm); op.Suspend && op.Game == game && op.Mode == mode {
			if r := s.Registry.State().Release(game, op.Version); r != nil && r.Module == registry.Digest(module) && op.Escalates(r.Alarm(mode)) {
				return true, nil
			}
		}
	}
	return s.Registry.State().Suspended(game, registry.Digest(module), mode), nil
}

// Run publishes the registry's alarms as metrics until ctx is done. It also records this node's findings
// once the registry can be reached, and suspends modes that have only an alarm. caughtUp reports
// whether the local registry is current.
func (s *Service) Run(ctx context.Context, caughtUp func(context.Context) bool) {
	s.awaitRegistry(ctx, caughtUp)
	for {
		var raised []telemetry.RTPAlarm
		for _, r := range s.Registry.State().TakingRounds() {
			for _, a := range r.Alarms {
				if a.Kind != "" {
					raised = append(raised, telemetry.RTPAlarm{Game: r.Game, Version: r.Version, Mode: a.Mode, Kind: string(a.Kind), Suspended: a.Suspended})
					s.raise(ctx, registry.RaiseAlarm{Game: r.Game, Version: r.Version, Mode: a.Mode, Kind: a.Kind, SinceMS: a.ClearedMS}, a.Reason)
				}
			}
		}
		s.Metrics.RTPAlarms(raised)
		for op, reason := range s.found.Range {
			s.raise(ctx, op.(registry.RaiseAlarm), reason.(string))
		}
		if !wait.For(ctx, followEvery) {
			return
		}
	}
}

func (s *Service) awaitRegistry(ctx context.Context, caughtUp func(context.Context) bool) {
	defer s.registryCurrent.Store(true)
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	for !caughtUp(ctx) {
		if !wait.For(ctx, startPoll) {
			if s.Suspend && errors.Is(ctx.Err(), context.DeadlineExceeded) {
				s.Log.Warn("the registry has not caught up; suspended modes may take rounds until it does")
			}
			return
		}
	}
}

// Raise records a finding about all rounds of a version. Those include the rounds before an
// alarm was cleared, so it never raises that alarm again.
func (s *Service) Raise(ctx context.Context, c canary.Canary, f canary.Finding) {
	op := registry.RaiseAlarm{Game: c.Game, Version: c.Version, Mode: f.Mode, Kind: registry.Deviates}
	if f.Overpays {
		op.Kind = registry.Overpays
	}
	s.raise(ctx, op, strings.TrimPrefix(f.Reason, fmt.Sprintf("mode %q: ", f.Mode)))
}

// Overpayment returns the evidence against the first mode of a version that overpays, or "".
func (s *Service) Overpayment(c canary.Canary) string {
	if r := s.Registry.State().Release(c.Game, c.Version); r != nil {
		for _, a := range r.Alarms {
			if a.Kind == registry.Overpays {
				return fmt.Sprintf("mode %q: %s", a.Mode, a.Reason)
			}
		}
	}
	return ""
}

// raise makes one attempt to record an alarm, unless the registry already has it.
func (s *Service) raise(ctx context.Context, op registry.RaiseAlarm, reason string) {
	op.Suspend = s.Suspend && op.Kind == registry.Overpays
	state := s.Registry.State()
	if r := state.Release(op.Game, op.Version); r == nil || !op.Escalates(r.Alarm(op.Mode)) {
		s.found.Delete(op)
		return
	}
	// The log and the counter work even if the registry cannot record the alarm.
	if _, logged := s.found.LoadOrStore(op, reason); !logged {
		s.Metrics.LiveAlarm(op.Game)
		s.Log.Error("the results of a live version do not match its report", "game", op.Game, "version", op.Version, "mode", op.Mode, "kind", op.Kind, "reason", reason)
	}
	ctx, cancel := context.WithTimeout(ctx, raiseTimeout)
	defer cancel()
	res, err := s.Registry.Submit(ctx, registry.Op{Person: registry.Watcher, Reason: reason, RaiseAlarm: &op})
	if err != nil && (res.Refusal == nil || res.Refusal.Code != registry.CodeStale) {
		s.Log.Warn("cannot record an RTP alarm; retrying", "game", op.Game, "version", op.Version, "mode", op.Mode, "error", err)
	}
}
