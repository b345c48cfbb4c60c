package retention

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/person"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

const (
	// approvalLifeMS is how long a first approval waits for the second.
	approvalLifeMS = dayMS
	maxPersonBytes = 64
	maxReasonBytes = 256
)

// errUnchanged ends an edit that has nothing to commit.
var errUnchanged = errors.New("the retention is unchanged")

type signedRequest interface {
	GetPerson() string
	GetReason() string
}

// eventOf returns who makes a request and why.
func eventOf(ctx context.Context, req signedRequest) (keystore.Event, error) {
	e := keystore.Event{By: gateway.ClaimsOf(ctx).Actor(), Person: person.Tidy(req.GetPerson()), Reason: strings.TrimSpace(req.GetReason())}
	switch {
	case person.Blank(e.Person) || len(e.Person) > maxPersonBytes:
		return e, api.Refuse("invalid", "the request needs the name of a person, in at most %d bytes", maxPersonBytes)
	case e.Reason == "" || len(e.Reason) > maxReasonBytes:
		return e, api.Refuse("invalid", "the request needs a reason, in at most %d bytes", maxReasonBytes)
	}
	return e, nil
}

func (s *Service) change(ctx context.Context, edit func(*keystore.Retention) (keystore.Event, error)) error {
	if err := s.cfg.Record.ChangeRetention(ctx, edit); !errors.Is(err, errUnchanged) {
		return err
	}
	return nil
}

// approve adds an approval to first, which may be zero or expired. It returns the approval that
// still waits, or zero if there are two now. The error is errUnchanged if the approver is the same.
func (s *Service) approve(first keystore.Approval, e keystore.Event) (keystore.Approval, error) {
	nowMS, byToken := s.cfg.Now().UnixMilli(), s.cfg.ByToken()
	switch {
	case first.ExpiresAtMS <= nowMS:
		return keystore.Approval{Person: e.Person, Actor: e.By, ExpiresAtMS: nowMS + approvalLifeMS}, nil
	case byToken && !person.Same(subjectOf(first.Actor), subjectOf(e.By)):
		// The names do not matter. They default to the login, which two people can share.
	case person.Same(first.Person, e.Person):
		return first, errUnchanged
	case byToken:
		return first, api.RefuseWithHint("second_person_required", "Have another administrator approve it with their own token.",
			"the token of %s has given the first approval already", subjectOf(e.By))
	}
	return keystore.Approval{}, nil
}

func subjectOf(actor string) string {
	return strings.TrimPrefix(actor[strings.LastIndexByte(actor, '/')+1:], token.AdminPrefix)
}

// approvalMessage returns nil unless the approval is still waiting.
func (s *Service) approvalMessage(a keystore.Approval) *edgereelv1.RetentionApproval {
	if a.ExpiresAtMS <= s.cfg.Now().UnixMilli() {
		return nil
	}
	return &edgereelv1.RetentionApproval{Person: a.Person, ExpiresAtMs: a.ExpiresAtMS}
}

// SetRetention records an approval of a term.
func (s *Service) SetRetention(ctx context.Context, req *edgereelv1.SetRetentionRequest) (*edgereelv1.SetRetentionResponse, error) {
	asked, err := eventOf(ctx, req)
	if err != nil {
		return nil, err
	}
	days, about := req.GetTermDays(), fmt.Sprintf("%d days", req.GetTermDays())
	if days == 0 {
		about = "no term"
	} else if days < minTermDays || days > maxTermDays {
		return nil, api.Refuse("invalid", "the term must be %d to %d days, because payments can be retried for %[1]d days", minTermDays, maxTermDays)
	}
	var pending keystore.Approval
	err = s.change(ctx, func(r *keystore.Retention) (e keystore.Event, err error) {
		e, pending = asked, keystore.Approval{}
		if days == r.TermDays {
			if s.approvalMessage(r.Proposal) == nil {
				return e, errUnchanged
			}
			e.Action, e.About = "retention proposal withdrawn", fmt.Sprintf("proposed by %s", r.Proposal.Person)
			r.Proposal, r.ProposedDays = pending, 0
			return e, nil
		}
		if days != r.ProposedDays {
			r.Proposal = keystore.Approval{}
		}
		if pending, err = s.approve(r.Proposal, e); pending == (keystore.Approval{}) {
			e.Action, e.About = "retention set", fmt.Sprintf("%s, first approved by %s", about, r.Proposal.Person)
			r.TermDays, r.TermSetAtMS, r.ProposedDays = days, s.cfg.Now().UnixMilli(), 0
		} else {
			e.Action, e.About, r.ProposedDays = "retention proposed", about, days
		}
		r.Proposal = pending
		return e, err
	})
	if err != nil {
		return nil, err
	}
	return &edgereelv1.SetRetentionResponse{Pending: s.approvalMessage(pending)}, nil
}
