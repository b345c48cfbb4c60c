package node_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// office is a cluster whose operator acme requires a second approver and employs ann and bob.
type office struct {
	*cluster
	ann, bob string
}

// TestStaff runs its steps in order on one cluster.
func TestStaff(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		o := &office{cluster: newClusterWith(t, func(cfg *config.Config) { cfg.Operators[0].SecondApprover = true })}
		o.ann, o.bob = o.hire(t, "acme", "ann", "operator"), o.hire(t, "acme", "bob", "operator")
		poll.Value(t, "the newest ledger version", patience, func(context.Context) (bool, error) {
			for shard := range uint32(3) {
				if o.nodes[0].Group(shard+1).Status().Head.Version != wallet.Version {
					return false, errors.New("not active")
				}
			}
			return true, nil
		})
		loopback.Step(t, "OnePersonInTwoSpellings", o.spellings)
		loopback.Step(t, "StudioSeesOnlyItsOwn", o.studios)
		loopback.Step(t, "ResolutionNeedsTwoTokens", o.resolution)
		loopback.Step(t, "PaymentNeedsTwoTokens", o.payment)
		loopback.Step(t, "RevokeOnePerson", o.revocation)
		loopback.Step(t, "AuditLog", o.auditLog)
		loopback.Step(t, "LimitedAuditor", o.limitedAuditor)
		loopback.Step(t, "BrandAdministrator", o.delegation)
		loopback.Step(t, "OneNameForThreeTenants", o.namespaces)
		loopback.Step(t, "SecondRoleKeepsThePolicy", o.secondRole)
		loopback.Step(t, "NoActionWithoutTheAuditLog", o.withoutQuorum)
	})
}

func (o *office) staff(token string) edgereelv1connect.StaffServiceClient {
	return edgereelv1connect.NewStaffServiceClient(o.client(0, token))
}

func (o *office) as(token string) edgereelv1connect.OperatorServiceClient {
	return edgereelv1connect.NewOperatorServiceClient(o.client(0, token))
}

func (o *office) hire(t *testing.T, tenant, subject, role string) string {
	t.Helper()
	req := &edgereelv1.IssuePersonalTokenRequest{Subject: subject, Operator: tenant, Roles: strings.Split(role, ","), TtlSeconds: 3600}
	if role == "studio" {
		req.Operator, req.Studio = "", tenant
	}
	return poll.Value(t, "a personal token", patience, func(ctx context.Context) (*edgereelv1.IssueTokenResponse, error) {
		return o.staff(o.operator).IssuePersonalToken(ctx, req)
	}).GetToken()
}

// returns makes a call that must fail with the code, or succeed if the code is empty.
func returns[Req, Res any](t *testing.T, code string, call func(context.Context, Req) (Res, error), req Req) Res {
	t.Helper()
	res, err := call(t.Context(), req)
	if got := api.DetailOf(err).GetCode(); got != code || (err == nil) != (code == "") {
		t.Fatalf("%T{%v} returned the code %q (%v), want %q", req, req, got, err, code)
	}
	return res
}

const needsSecond = "second_approver_required"

// stuckRound returns a request to refund the open round of a new, blocked player.
func (o *office) stuckRound(t *testing.T, name string) *edgereelv1.ResolveRoundRequest {
	t.Helper()
	p := o.newPlayer(t, name, "eu-west", 10_000)
	step := returns(t, "", o.plays(0, p).Play, &edgereelv1.PlayRequest{Wallet: p.wallet, Session: o.openSession(t, p, "ember-vault", "k"), Step: 1, Mode: "buy", StakeMinor: 10})
	returns(t, "", o.as(o.ann).BlockPlayer, &edgereelv1.BlockPlayerRequest{Player: p.name, Key: "b", Reason: "r"})
	return &edgereelv1.ResolveRoundRequest{Wallet: p.wallet, Round: step.GetRound(), Approver: "ann", Resolution: edgereelv1.Resolution_RESOLUTION_REFUND, Reason: "two\nlines"}
}

func (o *office) wantLastLine(t *testing.T, id, want string) {
	t.Helper()
	l := returns(t, "", o.as(o.ann).GetStatement, &edgereelv1.GetStatementRequest{Wallet: id, Limit: 1, NewestFirst: true}).GetLines()[0]
	if got := fmt.Sprintf("%s by %s, approver %s, verified %t", l.GetKind(), l.GetActor(), l.GetPerson(), l.GetPersonVerified()); got != want {
		t.Errorf("the statement shows %q, want %q", got, want)
	}
}

func (o *office) spellings(t *testing.T) {
	req, shared := o.stuckRound(t, "p1"), o.as(o.operator)
	returns(t, "", shared.ResolveRound, req)
	for name, code := range map[string]string{"Ann": needsSecond, "ann ": needsSecond, "\u0430nn": needsSecond, " ": "invalid"} {
		req.Approver = name
		returns(t, code, shared.ResolveRound, req)
		returns(t, needsSecond, o.as(o.ann).Withdraw, &edgereelv1.WithdrawRequest{Wallet: req.GetWallet(), TransactionId: "w", AmountMinor: 1, Currency: "EUR", Approver: name})
	}
	if req.Approver = "Ben"; !returns(t, "", shared.ResolveRound, req).GetResolved() {
		t.Error("two names did not resolve the round")
	}
	returns(t, "", shared.Withdraw, &edgereelv1.WithdrawRequest{Wallet: req.GetWallet(), TransactionId: "w", AmountMinor: 1, Currency: "EUR", Approver: " Ben "})
	o.wantLastLine(t, req.GetWallet(), "withdraw by acme, approver Ben, verified false")
}

// No node.yaml in this cluster asks for the switch.
func (o *office) resolution(t *testing.T) {
	returns(t, "", o.staff(o.operator).RequireTokenApprovals, &edgereelv1.RequireTokenApprovalsRequest{Reason: "policy"})
	req := o.stuckRound(t, "p2")
	returns(t, needsSecond, o.as(o.operator).ResolveRound, req)
	returns(t, needsSecond, o.as(o.bob).ResolveRound, req)
	first := returns(t, "", o.as(o.ann).ResolveRound, req)
	o.wantLastLine(t, req.GetWallet(), "resolve by acme/ann, approver ann, verified true")
	if retry := returns(t, "", o.as(o.bob).ResolveRound, req); retry.GetResolved() || retry.GetPosition().GetShardSeq() != first.GetPosition().GetShardSeq() {
		t.Errorf("bob's retry of ann's request returned %v, want %v", retry, first)
	}
	req.Approver = ""
	if returns(t, "", o.as(o.hire(t, "acme", "ann", "operator")).ResolveRound, req).GetResolved() {
		t.Error("ann resolved the round with two tokens of her own")
	}
	if !returns(t, "", o.as(o.bob).ResolveRound, req).GetResolved() {
		t.Error("ann and bob did not resolve the round")
	}
}

func (o *office) payment(t *testing.T) {
	id, ann := o.newPlayer(t, "p3", "eu-west", 1000).wallet, o.as(o.ann)
	approve := func(token, key string, amountMinor int64) string {
		return returns(t, "", o.staff(token).ApprovePayment, &edgereelv1.ApprovePaymentRequest{Wallet: id, TransactionId: key, AmountMinor: amountMinor, Currency: "EUR"}).GetApproval()
	}
	req := &edgereelv1.WithdrawRequest{Wallet: id, TransactionId: "w", AmountMinor: 100, Currency: "EUR", Approver: "bob"}
	for _, req.Approval = range []string{
		"", "text", o.bob, approve(o.ann, "w", 100), approve(o.bob, "w", 99), approve(o.bob, "other", 100), approve(o.hire(t, "rival", "bob", "operator"), "w", 100),
	} {
		returns(t, needsSecond, ann.Withdraw, req)
	}
	req.Approval = approve(o.bob, "w", 100)
	returns(t, "wrong_role", o.as(req.GetApproval()).Withdraw, req)
	returns(t, "", ann.Withdraw, req)
	o.wantLastLine(t, id, "withdraw by acme/ann, approver bob, verified true")
	if retry := returns(t, "", o.as(o.bob).Withdraw, req); !retry.GetRepeat() || retry.GetBalanceNowMinor() != 900 {
		t.Errorf("a retry by the approver returned %v", retry)
	}

	undo := &edgereelv1.ReverseRequest{Wallet: id, TransactionId: "r", OriginalTransactionId: "w", Approver: "bob"}
	returns(t, needsSecond, ann.Reverse, undo)
	ask := &edgereelv1.ApprovePaymentRequest{Wallet: id, TransactionId: "r", OriginalTransactionId: "w"}
	returns(t, needsSecond, o.staff(o.operator).ApprovePayment, ask)
	undo.Approval = returns(t, "", o.staff(o.bob).ApprovePayment, ask).GetApproval()
	returns(t, needsSecond, o.as(o.operator).Reverse, undo)
	returns(t, "", ann.Reverse, undo)
	o.wantLastLine(t, id, "reverse by acme/ann, approver bob, verified true")

	dispute := &edgereelv1.ChargebackRequest{Wallet: id, TransactionId: "c", AmountMinor: 100, Currency: "EUR", Approval: approve(o.bob, "c", 100)}
	returns(t, needsSecond, ann.Chargeback, dispute) // that approves a withdrawal
	ask = &edgereelv1.ApprovePaymentRequest{Wallet: id, TransactionId: "c", AmountMinor: 100, Currency: "EUR", Chargeback: true}
	dispute.Approval = returns(t, "", o.staff(o.bob).ApprovePayment, ask).GetApproval()
	returns(t, needsSecond, ann.Withdraw, &edgereelv1.WithdrawRequest{Wallet: id, TransactionId: "c", AmountMinor: 100, Currency: "EUR", Approval: dispute.GetApproval()})
	returns(t, "", ann.Chargeback, dispute)
	o.wantLastLine(t, id, "chargeback by acme/ann, approver bob, verified true")
}

func (o *office) revocation(t *testing.T) {
	id, trust := o.newPlayer(t, "p4", "eu-west", 1000).wallet, edgereelv1connect.NewTrustServiceClient(o.client(0, o.operator))
	approval := returns(t, "", o.staff(o.bob).ApprovePayment, &edgereelv1.ApprovePaymentRequest{Wallet: id, TransactionId: "w", AmountMinor: 1, Currency: "EUR"})
	returns(t, "invalid", trust.Revoke, &edgereelv1.RevokeRequest{Holder: "acme/Bob"})
	returns(t, "", trust.Revoke, &edgereelv1.RevokeRequest{Holder: "offline", Unlisted: true})
	returns(t, "", trust.Revoke, &edgereelv1.RevokeRequest{Holder: "acme/bob"})
	for i := range o.nodes {
		poll.Value(t, "the revocation", patience, func(ctx context.Context) (bool, error) {
			_, err := edgereelv1connect.NewTrustServiceClient(o.client(i, o.bob)).Login(ctx, &edgereelv1.LoginRequest{})
			if code := api.DetailOf(err).GetCode(); code != "token_revoked" {
				return false, fmt.Errorf("got the code %q", code)
			}
			return true, nil
		})
	}
	returns(t, needsSecond, o.as(o.ann).Withdraw, &edgereelv1.WithdrawRequest{Wallet: id, TransactionId: "w", AmountMinor: 1, Currency: "EUR", Approval: approval.GetApproval()})
	revoked := map[string]bool{}
	for _, issued := range returns(t, "", o.staff(o.operator).ListTokens, &edgereelv1.ListTokensRequest{Holder: "acme"}).GetTokens() {
		revoked[issued.GetHolder()] = issued.GetRevoked()
	}
	if got := fmt.Sprint(revoked); got != "map[acme:false acme/ann:false acme/bob:true]" {
		t.Errorf("revoked: %s", got)
	}
}

// events reads the audit log in small pages, from another node than the one that wrote it.
func (o *office) events(t *testing.T, token string, req *edgereelv1.ReadAuditLogRequest) (lines []string) {
	t.Helper()
	for req.Limit = 3; ; {
		page := returns(t, "", edgereelv1connect.NewStaffServiceClient(o.client(2, token)).ReadAuditLog, req)
		for _, e := range page.GetEvents() {
			lines = append(lines, strings.Join([]string{e.GetActor(), e.GetAction(), e.GetOutcome(), e.GetAbout()}, ", "))
		}
		if req.AfterSeq = page.GetNextAfterSeq(); req.GetAfterSeq() == 0 {
			return lines
		}
	}
}

func (o *office) auditLog(t *testing.T) {
	returns(t, "", o.as(o.operator).SetOperator, &edgereelv1.SetOperatorRequest{Operator: "rival", SecondApprover: new(false)})
	returns(t, "unknown_game", o.as(o.operator).SetGame, &edgereelv1.SetGameRequest{Game: "none"})
	returns(t, "", edgereelv1connect.NewUpgradeServiceClient(o.client(0, o.operator)).Hold, &edgereelv1.HoldRequest{})
	returns(t, "", edgereelv1connect.NewClusterServiceClient(o.client(0, o.operator)).AddVoter, &edgereelv1.AddVoterRequest{Shard: 1, Node: "us-east-1"})
	all := o.events(t, o.operator, &edgereelv1.ReadAuditLogRequest{})
	for _, want := range []string{
		"admin:acme, token issued, applied, acme/ann as operator", "admin:acme, tokens revoked, applied, acme/bob", "admin:acme, approvals changed", "acme, studio key added",
		`admin:acme, SetGame, not_applied unknown_game, game="none" enabled=false`, "admin:acme, Hold, applied, held=false",
		`admin:acme, AddVoter, applied, shard=1 node="us-east-1"`, "admin:acme, operator changed, applied, rival revision 1",
	} {
		if !slices.ContainsFunc(all, func(line string) bool { return strings.HasPrefix(line, want) }) {
			t.Errorf("no event %q in\n%s", want, strings.Join(all, "\n"))
		}
	}
	for filter, want := range map[*edgereelv1.ReadAuditLogRequest]int{
		{Actor: "acme/ann"}: 0, {Actor: "acme", Action: "hold"}: 2, {Action: "setoper"}: 2, {Operator: "rival"}: 4, {ToMs: 1}: 0, {FromMs: 1 << 60}: 0, {AfterSeq: 4}: len(all) - 4,
	} {
		if got := o.events(t, o.operator, filter); len(got) != want {
			t.Errorf("{%v} selects %q, want %d events", filter, got, want)
		}
	}
}

func (o *office) withoutQuorum(t *testing.T) {
	must(t, errors.Join(o.nodes[1].Close(), o.nodes[2].Close()))
	// A file in place of the directory keeps the node from storing the event.
	dir := filepath.Join(o.configs[0].Data, datadir.AuditDir)
	must(t, errors.Join(os.RemoveAll(dir), os.WriteFile(dir, nil, 0o600)))
	returns(t, "registry_unavailable", edgereelv1connect.NewUpgradeServiceClient(o.client(0, o.operator)).Hold, &edgereelv1.HoldRequest{Held: true})
	if returns(t, "", o.nodes[0].Status, &edgereelv1.StatusRequest{}).GetHeld() {
		t.Error("the call took effect without an audit event")
	}
}

func TestLongApprovals_NodeYAMLCannotSwitchBack(t *testing.T) {
	tier.Long(t)
	loopback.Simulate(t, func(t *testing.T) {
		o := &office{cluster: newClusterWith(t, func(cfg *config.Config) {
			if cfg.Operators[0].SecondApprover = true; cfg.Region == "ap-south" {
				cfg.Approvals = config.ApprovalsByToken
			}
		})}
		id := o.newPlayer(t, "p", "eu-west", 1000).wallet
		poll.Value(t, "the switch", patience, func(context.Context) (switched bool, err error) {
			if o.nodes[0].Group(1).View(func(s *wallet.Shard) { switched = s.RequiresTokens() }); !switched {
				err = errors.New("not recorded")
			}
			return switched, err
		})
		for i, n := range o.nodes {
			must(t, n.Close())
			o.configs[i].Approvals = config.ApprovalsByName
			o.start(i)
		}
		poll.Value(t, "a refusal", patience, func(ctx context.Context) (bool, error) {
			_, err := o.as(o.operator).Withdraw(ctx, &edgereelv1.WithdrawRequest{Wallet: id, TransactionId: "w", AmountMinor: 1, Currency: "EUR", Approver: "bob"})
			if code := api.DetailOf(err).GetCode(); code != needsSecond {
				return false, fmt.Errorf("got the code %q", code)
			}
			return true, nil
		})
	})
}
