package trust

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/wallet"
)

const (
	lookEvery = time.Second
	warnEvery = time.Minute
	// askTimeout limits a call to another node, and changeTimeout limits an update of
	// the trust record.
	askTimeout    = 1500 * time.Millisecond
	changeTimeout = 4 * time.Second
)

// Members lists and changes the cluster's nodes.
type Members interface {
	// Voters returns the nodes that vote in any group. Alive returns the running
	// nodes, including this one.
	Voters() []string
	Alive() []config.Peer
	// CheckVotes returns an error if a new voter would give its region the quorum of a group.
	CheckVotes(ctx context.Context, node, region, replaces string) error
	// Admit takes one step toward making a node a voter in its Raft groups. The last
	// argument optionally names an existing voter to remove.
	Admit(ctx context.Context, node, replaces string) (done bool, err error)
	// RecordPlacement makes voters that join from now on start without shards.
	RecordPlacement(ctx context.Context) error
	// Expel takes a node out of every group that it votes in.
	Expel(ctx context.Context, node string) error
}

// Service keeps a node's Store up to date and implements TrustService. All fields except
// Dialer and AwaitTime are required.
type Service struct {
	Store    *keystore.Store
	Registry *registry.Service
	// Follows reports whether this node is a member of the registry and knows its leader.
	Follows func() bool
	// Trusts reports whether a node has the rights of a voter. RaftVoters returns a new
	// list of the voters in the configurations of this node's replicas.
	Trusts     func(node string) bool
	RaftVoters func() []string
	Members    Members
	Mesh       registry.Caller
	// Dialer lets an edge ask for its readmission. It is nil on a voter.
	Dialer Dialer
	// AwaitTime waits until the Store's clock is reliable.
	AwaitTime func(context.Context) error
	// Apply makes the node use the Store's current keys and certificates. Fatal stops
	// a node that has been revoked.
	Apply  func()
	Fatal  func(error)
	Rand   io.Reader
	Logger *slog.Logger

	// cutOff is true if no voter responded to the last request for the trust record.
	cutOff atomic.Bool
	// renewals maps node names to a *rate.Limiter.
	renewals sync.Map
	// checkpointKey is nil until it is first needed. preparing lets one call at a time load it.
	checkpointKey atomic.Pointer[keystore.CheckpointKey]
	preparing     singleflight.Group
	// reading guards eventsRead, the number of audit events that the Store's tokens cover.
	reading    sync.Mutex
	eventsRead uint64
}

// Run runs the background jobs until ctx is done. Each job has its own goroutine, so a
// revocation never waits for the disk or a key service.
func (s *Service) Run(ctx context.Context) {
	var jobs sync.WaitGroup
	defer jobs.Wait()
	jobs.Go(func() { s.repeat(ctx, "learn the trust record", s.learn) })
	jobs.Go(func() { s.repeat(ctx, "store keys", s.keep) })
	jobs.Go(func() { s.repeat(ctx, "renew the certificate", s.certification()) })
	jobs.Go(func() { s.repeat(ctx, "admit invited nodes", s.admit) })
	jobs.Go(func() { s.repeat(ctx, "record the voters", s.recordVoters) })
	jobs.Go(func() { s.migrateEdges(ctx) })
	jobs.Go(func() { s.repeat(ctx, "read the issued tokens", s.readTokens) })
	for logged := s.Store.SavedSeq(); ; {
		state, changed := s.Registry.Changed()
		if err := s.takeFrom(state); err != nil {
			s.Fatal(err)
		}
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-s.Store.Changed():
			logged = s.apply(logged)
		}
	}
}

// apply makes the node use the Store's current keys and certificates. It also logs the
// trust events after the given sequence number, and returns the sequence number to
// pass to the next call.
func (s *Service) apply(logged uint64) uint64 {
	v := s.Store.View()
	for _, e := range v.Record().Log {
		if e.Seq > logged {
			s.Logger.Info("trust changed", "trust_seq", e.Seq, "action", e.Action, "about", e.About, "holder", e.By, "person", e.Person, "why", e.Reason)
		}
	}
	if errors.Is(v.Unfit, transport.ErrRevoked) {
		s.Fatal(v.Unfit)
	}
	s.Apply()
	return v.Record().Seq
}

// repeat runs a job each second, and warns once a minute while it fails.
func (s *Service) repeat(ctx context.Context, name string, job func(context.Context) error) {
	tick := time.NewTicker(lookEvery)
	defer tick.Stop()
	for fine := time.Now(); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if err := job(ctx); err == nil {
			fine = time.Now()
		} else if time.Since(fine) > warnEvery {
			fine = time.Now()
			s.Logger.Warn("a trust job keeps failing", "job", name, "error", err)
		}
	}
}

func (s *Service) takeFrom(state *registry.State) error {
	if t := state.Trust(); t != nil && (&keystore.Record{Seq: t.Seq, Origin: keystore.FromRegistry}).Outranks(s.Store.View().Record()) {
		return s.Store.UpdateRecord(t.Record, keystore.FromRegistry)
	}
	return nil
}

// latest catches up with the registry and returns a snapshot of the key store whose
// trust record is current enough to be edited.
func (s *Service) latest(ctx context.Context) (*keystore.View, error) {
	if !s.Follows() || s.Store.View().Ring == nil {
		return nil, api.Refuse("not_here", "node %s does not vote, or reaches no leader of the registry", s.Store.Config().Node)
	}
	s.Registry.CatchUp(ctx)
	if err := s.takeFrom(s.Registry.State()); err != nil {
		return nil, err
	}
	v := s.Store.View()
	if r := v.Record(); r.Seq > 0 && r.Origin != keystore.FromRegistry {
		return nil, api.Refuse("not_here", "the registry replica of node %s has not caught up yet", s.Store.Config().Node)
	}
	return v, nil
}

// change runs the edit callback on a copy of the newest trust record and commits the
// result. If another update commits first, change starts over, so the callback's
// checks always apply to the record that is being replaced.
func (s *Service) change(ctx context.Context, e keystore.Event, edit func(v *keystore.View, next *keystore.Record) error) error {
	return s.changeLogged(ctx, func(v *keystore.View, next *keystore.Record) (keystore.Event, error) { return e, edit(v, next) })
}

// changeLogged is like change, for an edit that determines its own event.
func (s *Service) changeLogged(ctx context.Context, edit func(v *keystore.View, next *keystore.Record) (keystore.Event, error)) error {
	ctx, cancel := context.WithTimeout(ctx, changeTimeout)
	defer cancel()
	for {
		v, err := s.latest(ctx)
		if err != nil {
			return err
		}
		if s.AwaitTime != nil {
			if err := s.AwaitTime(ctx); err != nil {
				return api.Refuse("unavailable", "%s", err)
			}
		}
		next := v.Record().Next()
		e, err := edit(v, next)
		if err != nil {
			return err
		}
		if err := s.commit(ctx, e, next); !errors.Is(err, errOvertaken) {
			return err
		}
	}
}

var errOvertaken = errors.New("another change came first")

func (s *Service) commit(ctx context.Context, e keystore.Event, next *keystore.Record) error {
	e.Seq, e.AtMS = next.Seq, s.Store.Now().UnixMilli()
	text, err := next.Note(e)
	if err != nil {
		return err
	}
	op := registry.Op{Person: e.Person, Reason: e.Reason, Trust: &registry.Trust{Seq: next.Seq, Record: text}}
	if op.Person == "" {
		op.Person = "node " + s.Store.Config().Node
	}
	_, err = s.Registry.Submit(ctx, op)
	var refusal *registry.Refusal
	var failed *registry.Error
	switch {
	case err == nil:
		return s.Store.UpdateRecord(text, keystore.FromRegistry)
	case errors.As(err, &refusal) && refusal.Code == registry.CodeStale:
		return errOvertaken
	case refusal != nil:
		return api.Refuse("invalid", "%s", refusal.Text)
	case errors.As(err, &failed) && failed.Effect == wallet.NotAppliedRetryable:
		return api.Refuse("registry_unavailable", "the registry has no leader")
	}
	return api.Refuse("trust_undecided", "the registry did not answer in time")
}

func (s *Service) alive(node string) bool {
	return slices.ContainsFunc(s.Members.Alive(), func(p config.Peer) bool { return p.Node == node })
}

// live returns the running nodes except revoked ones, which gossip keeps listing for a
// few seconds.
func (s *Service) live() []config.Peer {
	out := s.Store.View().Record().Out
	return slices.DeleteFunc(s.Members.Alive(), func(p config.Peer) bool { return out[p.Node] })
}
