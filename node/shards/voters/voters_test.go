package voters

import (
	"context"
	"errors"
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// script records each step and fails it with the next error, until none is left.
type script struct {
	errs  []error
	steps []string
}

func (s *script) next(step string) (err error) {
	s.steps = append(s.steps, step)
	if len(s.errs) > 0 {
		err, s.errs = s.errs[0], s.errs[1:]
	}
	return err
}

func (s *script) AddVoter(_ context.Context, req *edgereelv1.AddVoterRequest) (*edgereelv1.AddVoterResponse, error) {
	err := s.next("+" + req.GetNode())
	if errors.Is(err, ErrCatchingUp) {
		return &edgereelv1.AddVoterResponse{}, nil
	}
	return &edgereelv1.AddVoterResponse{Voter: err == nil}, err
}

func (s *script) RemoveVoter(_ context.Context, req *edgereelv1.RemoveVoterRequest) (*edgereelv1.RemoveVoterResponse, error) {
	return &edgereelv1.RemoveVoterResponse{}, s.next("-" + req.GetNode())
}

func TestAdd_RemovesOnlyAfterPromotion(t *testing.T) {
	noLeader, rejected := errors.New("no leader"), errors.New("rejected")
	retry := func(_ context.Context, err error) error {
		if errors.Is(err, rejected) {
			return err
		}
		return nil
	}
	for name, c := range map[string]struct {
		retry func(context.Context, error) error
		errs  []error
		steps string
		want  error
	}{
		"one attempt": {nil, []error{ErrCatchingUp}, "+new", ErrCatchingUp},
		"retried":     {retry, []error{noLeader, ErrCatchingUp, nil, noLeader}, "+new +new +new -old -old", nil},
		"rejected":    {retry, []error{ErrCatchingUp, rejected}, "+new +new", rejected},
	} {
		s := &script{errs: c.errs}
		_, err := Changer{Cluster: s, Retry: c.retry}.Add(t.Context(), 1, "new", "old")
		if steps := strings.Join(s.steps, " "); steps != c.steps || !errors.Is(err, c.want) {
			t.Errorf("%s: %q, %v; want %q, %v", name, steps, err, c.steps, c.want)
		}
	}
}
