package registry

import (
	"context"
	"encoding/json"
	"fmt"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
)

// ServeState handles a [MethodState] call from another node. A new leader first applies its log,
// because [Service.CatchUp] relies on its sequence number.
func (s *Service) ServeState(ctx context.Context, body []byte) (_ []byte, err error) {
	var req edgereelv1.RegistryStateRequest
	if err := proto.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read registry state request: %w", err)
	}
	if _, err := s.AwaitLead(ctx); err != nil {
		return nil, err
	}
	state := s.State()
	reply := &edgereelv1.RegistryStateReply{Version: messageVersion, RegistrySeq: state.Seq()}
	if state.Seq() > req.GetRegistrySeq() {
		var at position
		if err := json.Unmarshal(req.GetPosition(), &at); err != nil {
			return nil, fmt.Errorf("read the position in a registry state request: %w", err)
		}
		if at.Seen.Seq <= state.Seq() {
			if reply.Piece, err = state.pieceFrom(at, req.GetRules(), pieceBytes); err != nil {
				return nil, err
			}
		}
	}
	return proto.Marshal(reply) //nolint:wrapcheck // a message of this program
}

// learn polls the voters to keep a non-voter's state up to date.
func (s *Service) learn(ctx context.Context) {
	for {
		// Staying with a voter saves each piece the wait for one that is down.
		for voter := s.learnOnce(ctx); voter != ""; {
			if more, _ := s.learnFrom(ctx, voter); !more { // the next poll retries
				break
			}
		}
		if !wait.For(ctx, learnEvery) {
			return
		}
	}
}

// learnOnce tries the voters until one responds, and returns it if it has further pieces. The
// starting voter rotates over time.
func (s *Service) learnOnce(ctx context.Context) string {
	voters := s.Presumed()
	first := int(s.cfg.Now().Unix()) % len(voters)
	for i := range voters {
		voter := voters[(first+i)%len(voters)]
		more, err := s.learnFrom(ctx, voter)
		if more {
			return voter
		}
		if err == nil || ctx.Err() != nil {
			break
		}
		s.cfg.Logger.Debug("cannot fetch the registry state", "peer", voter, "error", err)
	}
	return ""
}

// learnFrom fetches one piece.
func (s *Service) learnFrom(ctx context.Context, voter string) (more bool, _ error) {
	ctx, cancel := stall.WithTimeout(ctx, learnTimeout)
	defer cancel()
	unfinished, state := s.transfer.Load(), s.State()
	t := unfinished
	if t == nil || t.state.seq <= state.seq {
		t = transferAfter(state)
	}
	at, err := json.Marshal(t.at)
	if err != nil {
		return false, err
	}
	var reply edgereelv1.RegistryStateReply
	request := &edgereelv1.RegistryStateRequest{Version: messageVersion, RegistrySeq: state.seq, Rules: newestRules, Position: at}
	if err := meshcall.Ask(ctx, s.cfg.Mesh, voter, MethodState, request, &reply); err != nil {
		return false, err
	}
	if len(reply.GetPiece()) == 0 {
		return false, nil
	}
	t, complete, err := t.with(reply.GetPiece())
	if complete {
		s.cfg.Machine.learn(t.state)
		t = nil
	}
	// If another call was faster, its progress counts.
	s.transfer.CompareAndSwap(unfinished, t)
	return t != nil, err
}
