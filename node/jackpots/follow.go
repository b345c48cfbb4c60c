package jackpots

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// MethodPots is the mesh call that returns a node's pots and their age.
const MethodPots = "jackpot-pots"

const applyPoll = 20 * time.Millisecond

const leadersHint = "Retry once `edgereel cluster status` shows a leader for the registry and for every shard."

var errNoLeader = errors.New("the registry has no leader that this node can reach")

type potsRequest struct {
	encoding

	// AfterSeq is the Seq of the pots that the caller has.
	AfterSeq uint64 `json:"after_seq"`
	// Recount asks the registry's leader to count the shards' contributions first.
	Recount bool `json:"recount,omitzero"`
}

type potsReply struct {
	Leads bool   `json:"leads"`
	AgeMS int64  `json:"age_ms"`
	Seq   uint64 `json:"seq"`
	// Pots is omitted unless it is newer than the caller's.
	Pots registry.Pots `json:"pots,omitzero"`
	// RecountError says why the requested count failed.
	RecountError string `json:"recount_error,omitempty"`
}

// ServeCounted handles a [MethodPots] call, including its request to count.
func (s *Service) ServeCounted(ctx context.Context, body []byte, toVoter bool) ([]byte, error) {
	leads, err := s.cfg.Registry.AwaitLead(ctx)
	if err != nil {
		return nil, err
	}
	var recountErr error
	if req := (potsRequest{}); json.Unmarshal(body, &req) == nil && req.Recount {
		if recountErr = errNoLeader; leads {
			recountErr = s.count(ctx)
		}
	}
	return s.servePots(body, toVoter, recountErr)
}

// Recount brings this node's pots up to date with every shard, or returns a retryable error.
func (s *Service) Recount(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, recountTimeout)
	defer cancel()
	leads, err := s.cfg.Registry.AwaitLead(ctx)
	if leads {
		err = s.count(ctx)
	} else if err == nil {
		err = s.follow(ctx, true)
	}
	if err != nil {
		return api.RefuseWithHint("registry_unavailable", leadersHint, "the pots cannot be counted: %s", err)
	}
	return nil
}

// servePots returns this node's pots. An edge gets neither winners nor adjustments.
func (s *Service) servePots(body []byte, toVoter bool, recountErr error) ([]byte, error) {
	var req potsRequest
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read the request for pots: %w", err)
	}
	leads := s.cfg.Registry.Leads() // before the state, which may be from the replay until then
	age, pots := s.age(), s.cfg.Registry.State().Pots()
	reply := potsReply{Leads: leads, AgeMS: age.Milliseconds(), Seq: pots.Seq}
	if recountErr != nil {
		reply.RecountError = recountErr.Error()
	}
	switch {
	case pots.Seq <= req.AfterSeq:
	case toVoter:
		reply.Pots = pots
	default:
		reply.Pots.Seq, reply.Pots.Book.Cluster = pots.Seq, pots.Book.Cluster
		for _, pot := range pots.Book.Pots {
			reply.Pots.Book.Pots = append(reply.Pots.Book.Pots, jackpot.Pot{ID: pot.ID, Total: pot.Total, PaidMinor: pot.PaidMinor, Wins: pot.Wins, LeadMinor: pot.LeadMinor})
		}
	}
	return req.encode(reply)
}

// Current returns the pots of the registry's leader, or this node's if it cannot be reached.
func (s *Service) Current(ctx context.Context) registry.Pots {
	pots, _ := s.Confirmed(ctx)
	return pots
}

// Confirmed is like [Service.Current], and also reports whether the pots are the leader's.
func (s *Service) Confirmed(ctx context.Context) (_ registry.Pots, ok bool) {
	ctx, cancel := context.WithTimeout(ctx, 2*callTimeout) // the call, and the entries that it announces
	defer cancel()
	leads, err := s.cfg.Registry.AwaitLead(ctx)
	ok = err == nil && (leads || !hasPools(s.cfg.Registry.State()) || s.follow(ctx, false) == nil)
	return s.cfg.Registry.State().Pots(), ok
}

// follow catches up with the registry's leader, and adopts the age of its pots.
func (s *Service) follow(ctx context.Context, recount bool) error {
	reg, timeout := s.cfg.Registry, callTimeout
	if recount {
		timeout = recountTimeout
	}
	req, nodes := potsRequest{encoding: encoding{AcceptsZstd: true}, AfterSeq: math.MaxUint64, Recount: recount}, []string{reg.Leader()}
	if !reg.HasReplica() {
		req.AfterSeq = reg.State().Pots().Seq
		nodes = slices.Compact(append([]string{cmp.Or(*s.source.Load(), reg.Leader())}, reg.Presumed()...))
	}
	for _, node := range nodes {
		var reply potsReply
		asked := time.Now()
		if node == "" || node == s.cfg.Node || !s.ask(ctx, timeout, node, MethodPots, req, &reply) {
			continue
		}
		if reg.LearnPots(reply.Pots); reply.Leads && s.awaitSeq(ctx, reply.Seq) {
			s.source.Store(&node)
			s.counted.Store(new(asked.Add(-time.Duration(reply.AgeMS) * time.Millisecond)))
			if reply.RecountError != "" {
				return errors.New(reply.RecountError)
			}
			return nil
		}
	}
	return errNoLeader
}

// awaitSeq reports whether this node's pots soon reach a sequence number.
func (s *Service) awaitSeq(ctx context.Context, seq uint64) bool {
	for began := time.Now(); s.cfg.Registry.State().Pots().Seq < seq; {
		if time.Since(began) > callTimeout || !wait.For(ctx, applyPoll) {
			return false
		}
	}
	return true
}
