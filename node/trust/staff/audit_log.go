package staff

import (
	"cmp"
	"context"
	"strings"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/registry"
)

const (
	defaultPageEvents = 100
	maxPageEvents     = 500
)

// ReadAuditLog returns one page of this node's replica of the audit log. It works without a
// quorum.
func (s *Service) ReadAuditLog(ctx context.Context, req *edgereelv1.ReadAuditLogRequest) (*edgereelv1.ReadAuditLogResponse, error) {
	limit, operator := int(cmp.Or(req.GetLimit(), defaultPageEvents)), cmp.Or(gateway.AuditedOperator(ctx), req.GetOperator())
	switch {
	case limit > maxPageEvents:
		return nil, api.Refuse("invalid", "the limit is %d; it must be 1 to %d", limit, maxPageEvents)
	case req.GetOperator() != "" && req.GetOperator() != operator:
		return nil, api.Refuse("wrong_role", "the token is limited to operator %s", operator)
	case !s.HasLog():
		return nil, api.Refuse("not_here", "node %s does not vote in the registry", s.Config.Node)
	}
	s.Registry.CatchUp(ctx)
	state := s.Registry.State()
	if err := state.CheckRead(); err != nil {
		return nil, err
	}
	res, action := &edgereelv1.ReadAuditLogResponse{}, strings.ToLower(req.GetAction())
	for e := range state.Events(req.GetAfterSeq()) {
		switch {
		case e.AtMS < req.GetFromMs(), req.GetToMs() != 0 && e.AtMS >= req.GetToMs():
		case operator != "" && e.Operator != operator, req.GetActor() != "" && e.Actor != req.GetActor() && e.Actor != token.AdminPrefix+req.GetActor():
		case !strings.Contains(strings.ToLower(e.Action), action):
		case len(res.GetEvents()) == limit:
			res.NextAfterSeq = res.GetEvents()[limit-1].GetSeq()
			return res, nil
		default:
			res.Events = append(res.Events, &edgereelv1.AuditEvent{
				Seq: e.Seq, AtMs: e.AtMS, Actor: e.Actor, Person: e.Person, PersonVerified: registry.Verified(e.Actor, e.Person),
				Action: e.Action, About: e.About, Reason: e.Reason, Operator: e.Operator, Outcome: e.Outcome, Node: e.Node,
			})
		}
	}
	return res, nil
}
