package catalog

import (
	"context"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/registry"
)

// maxETagBytes keeps other text than an etag out of the registry's log.
const maxETagBytes = 64

// MoveRelease moves a release or a revision to another phase, or clears an alarm.
func (s *StudioService) MoveRelease(
	ctx context.Context, req *edgereelv1.MoveReleaseRequest,
) (*edgereelv1.MoveReleaseResponse, error) {
	op, err := decisionOf(ctx, req)
	if err != nil {
		return nil, err
	}
	if !s.latest(ctx).Applied(op.ID) {
		if err := s.decide(ctx, op); err != nil {
			return nil, err
		}
	}
	state := s.Registry.State()
	if op.ID != "" && !state.Applied(op.ID) {
		// The response would show the release as it was before the decision.
		return nil, api.Refuse("registry_undecided", "this node has not received the result yet")
	}
	r := state.ReleaseOrRevision(req.GetGame(), req.GetVersion())
	if r == nil {
		return nil, unknownRelease(req.GetGame(), req.GetVersion())
	}
	return &edgereelv1.MoveReleaseResponse{Release: releaseMessage(state, r)}, nil
}

// decisionOf returns the operation of a request. It has an id only if the request has an etag.
func decisionOf(ctx context.Context, req *edgereelv1.MoveReleaseRequest) (registry.Op, error) {
	op := registry.Op{
		Actor: gateway.ClaimsOf(ctx).Holder(), Person: req.GetPerson(), Reason: req.GetReason(), ETag: req.GetEtag(),
	}
	moves := req.GetTo() != "" || req.GetShareX10000() != 0 || req.GetAcceptReport() != ""
	switch {
	case len(op.ETag) > maxETagBytes:
		return op, api.Refuse("invalid", "etag is too long to be that of a release")
	case req.GetClearAlarm() != "" && moves:
		return op, api.Refuse("invalid", "clear_alarm cannot be combined with a move")
	case req.GetClearAlarm() != "":
		op.ClearAlarm = &registry.ClearAlarm{Game: req.GetGame(), Version: req.GetVersion(), Mode: req.GetClearAlarm()}
	default:
		op.Move = &registry.Move{
			Game: req.GetGame(), Version: req.GetVersion(), To: registry.Phase(req.GetTo()), ShareX10000: req.GetShareX10000(),
		}
		if err := op.Move.Accept.UnmarshalText([]byte(req.GetAcceptReport())); err != nil {
			return op, api.Refuse("invalid", "accept_report: %s", err)
		}
	}
	if op.ETag != "" {
		op.ID = op.DecisionID()
	}
	return op, nil
}

// decide commits a decision. Until the registry's rules compare etags, this node does so itself,
// which misses only a change that is committed at the same moment.
func (s *StudioService) decide(ctx context.Context, op registry.Op) error {
	if op.Move != nil {
		if err := s.checkMove(ctx, op.Move); err != nil {
			return err
		}
	}
	if op.ETag != "" && !s.Registry.State().ComparesETags() {
		state := s.latest(ctx)
		if refusal := state.CheckETag(&op); refusal != nil && !state.Applied(op.ID) {
			return api.RefuseByRegistry(string(refusal.Code), refusal.Hint, refusal.Text)
		}
		op.ETag = ""
	}
	return s.submit(ctx, op)
}

// checkMove makes the checks that the registry cannot make.
func (s *StudioService) checkMove(ctx context.Context, move *registry.Move) error {
	r := s.Registry.State().ReleaseOrRevision(move.Game, move.Version)
	intoPlay := move.To == registry.Canary || move.To == registry.Live
	if r != nil && r.Phase == registry.Approved && intoPlay {
		if err := s.Distribution.awaitFiles(ctx, r); err != nil {
			return err
		}
	}
	if err := s.awaitPolicy(); err != nil && move.To == registry.Approved {
		return err
	}
	return s.checkJackpots(ctx, move)
}
