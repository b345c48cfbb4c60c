package experiment

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/termtext"
)

// runSubject is the name in the personal token that a run issues for itself and revokes at its end.
// That puts both moments into the audit log, names the run as the actor of its payments, and ends
// the test players' tokens.
const runSubject = "edgereel-chaos"

// maxReasonBytes is below the audit log's limit for a reason.
const maxReasonBytes = 250

// paymentToken returns the token that funds the test players and issues their tokens.
func (r *run) paymentToken() string {
	if in := r.existing(); in != nil {
		return cmp.Or(in.runToken.GetToken(), r.token)
	}
	return r.token
}

// lacksRole reports whether a call failed because an older release issued the token, with fewer roles.
func lacksRole(err error) bool { return client.CodeOf(err) == "wrong_role" }

// onAnyNode makes a call at one node after another until it succeeds.
func (in *existing) onAnyNode(call func(*client.NodeCaller) error) (err error) {
	for _, n := range in.Nodes {
		node, failed := in.ask.Node(n.Name, in.Token)
		if failed == nil {
			failed = call(node)
		}
		if failed == nil {
			return nil
		}
		err = cmp.Or(err, failed)
	}
	return err
}

// checkOtherBrands returns ErrBusy if another brand has a run, which the lock cannot see.
func (in *existing) checkOtherBrands(ctx context.Context) error {
	var page *edgereelv1.ListTokensResponse
	for more := true; more; more = page.GetNextAfterNumber() != 0 {
		request := &edgereelv1.ListTokensRequest{AfterNumber: page.GetNextAfterNumber()}
		err := in.onAnyNode(func(n *client.NodeCaller) (err error) {
			page, err = n.ListTokens(ctx, request)
			return err
		})
		if err != nil && !lacksRole(err) {
			return fmt.Errorf("look for other experiments: %w", err)
		}
		for _, t := range page.GetTokens() {
			if brand, isRun := strings.CutSuffix(t.GetHolder(), "/"+runSubject); isRun && brand != in.claims.Operator && !t.GetRevoked() {
				return fmt.Errorf("%w, or if it was killed, run `edgereel cluster revoke holder %s`", ErrBusy, termtext.ShellWord(t.GetHolder()))
			}
		}
	}
	return nil
}

func (in *existing) reason(text string) string {
	text = termtext.Line("game day " + in.run.name + " " + text)
	return strings.TrimSpace(strings.ToValidUTF8(text[:min(len(text), maxReasonBytes)], ""))
}

func (in *existing) logStart(ctx context.Context) error {
	var faults []string
	for _, f := range in.rehearsal.Faults {
		faults = append(faults, fmt.Sprintf("%s of %s for %g s", f.Fault, strings.Join(f.Nodes, ", "), f.Seconds))
	}
	request := &edgereelv1.IssuePersonalTokenRequest{
		Operator: in.claims.Operator, Subject: runSubject, Roles: []string{token.RoleOperator}, TtlSeconds: uint32(time.Until(in.claims.Expires).Seconds()),
		Reason: in.reason("starts " + in.rehearsal.Scenario + ": " + cmp.Or(strings.Join(faults, "; "), "it only watches")),
	}
	err := in.onAnyNode(func(n *client.NodeCaller) (err error) {
		in.runToken, err = n.IssuePersonalToken(ctx, request)
		return err
	})
	if lacksRole(err) {
		in.progress(fmt.Sprintf("warning: the run is not in the audit log, because an older release issued its token: %v", err))
	} else if err != nil {
		return fmt.Errorf("no fault was injected, because the run could not be written to the audit log: %w", err)
	}
	return nil
}

func (in *existing) logEnd(ctx context.Context, outcome string) {
	if in.runToken.GetToken() == "" {
		return
	}
	request := &edgereelv1.RevokeRequest{
		Holder: in.claims.Operator + "/" + runSubject, BeforeNumber: in.runToken.GetNumber() + 1, // the next run may have begun
		Reason: in.reason("ended: " + outcome + "; " + in.takenBack),
	}
	err := in.onAnyNode(func(n *client.NodeCaller) error {
		_, err := n.Revoke(ctx, request)
		return err
	})
	if err != nil {
		in.progress(fmt.Sprintf("warning: the end of the run may not be in the audit log; run `edgereel cluster revoke holder %s`: %v", request.GetHolder(), err))
	}
}
