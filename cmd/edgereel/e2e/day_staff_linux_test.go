package e2e

import (
	"fmt"
	"path/filepath"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// hireStaff gives each brand a clerk, an approver and a support agent, and makes every payout
// and chargeback need the tokens of the first two.
func (d *day) hireStaff() {
	d.issueStaffTokens()
	for _, operator := range dayBrands {
		d.ok(d.run("operator", "set", operator, "--second-approver", "true", "--reason", "payout policy"))
	}
	d.expectAudit("sre: operator changed")
	if d.foundedOnV020() { // later releases have the policy in their plan
		d.ok(d.run("cluster", "approvals", "by-token", "--reason", "all staff have tokens"))
		d.expectAudit("sre: approvals changed")
	}
	d.checkNamesDoNotApprove()
	d.hireAndRevoke("leaver")
}

// hireAndRevoke issues a personal token of the first brand, and revokes it.
func (d *day) hireAndRevoke(name string) {
	leaver := d.hire("acme", name)
	d.ok(d.run("cluster", "revoke", "holder", "acme/"+name))
	for _, node := range d.members() {
		d.await("the revocation", func() error { return d.expectLogin(node, leaver, "token_revoked") })
	}
	d.revokedTokens = append(d.revokedTokens, leaver)
}

func (d *day) hire(operator, name string) string {
	return d.ok(d.run("cluster", "issue-token", name, "--operator", operator, "--role", "operator"))
}

func (d *day) issueStaffTokens() {
	for i, operator := range dayBrands {
		d.brands[i].clerk, d.brands[i].approver = d.hire(operator, "clerk"), d.hire(operator, "approver")
		d.brands[i].agent = d.hireAgent(operator)
	}
}

// hireAgent has a brand's own administrator issue a token for support and promotions.
func (d *day) hireAgent(operator string) string {
	lead, dir := d.ok(d.run("cluster", "issue-token", "lead", "--operator", operator, "--role", "support,promotions,staff-tokens", "--login")), d.t.TempDir()
	d.ok(d.runAny("cluster", "login", lead, "--out", dir))
	d.expectAudit(operator + "/lead: token issued")
	return d.ok(d.runAny("cluster", "issue-token", "agent", "--operator", operator, "--role", "support,promotions", "--cluster", filepath.Join(dir, "cluster.json")))
}

func (d *day) support(a *account) *client.Operator { return d.office.Operator(d.brands[a.brand].agent) }

func (d *day) clerk(a *account) *client.Operator { return d.office.Operator(d.brands[a.brand].clerk) }

func (d *day) approve(a *account, req *edgereelv1.ApprovePaymentRequest) (string, error) {
	req.Wallet = a.wallet
	res, err := d.office.Operator(d.brands[a.brand].approver).ApprovePayment(d.ctx, req)
	return res.GetApproval(), err
}

func (d *day) checkNamesDoNotApprove() {
	d.forEach(d.inPlay(), func(_ *client.Operator, a *account) error {
		err := refusalOf(d.ctx, d.clerk(a).Withdraw, &edgereelv1.WithdrawRequest{Wallet: a.wallet, TransactionId: "alone", AmountMinor: 1, Currency: a.currency, Approver: "approver"})
		if code := client.CodeOf(err); code != "second_approver_required" {
			return fmt.Errorf("a payout with an unverified approver returned code %q", code)
		}
		return nil
	})
}

func (d *day) expectAudit(events ...string) { d.audited = append(d.audited, events...) }

// checkAuditLog expects the day's actions on every voter, including those taken before an
// upgrade or a restore, and before the voter joined.
func (d *day) checkAuditLog() {
	for _, node := range d.voters {
		var events []string
		for req := (&edgereelv1.ReadAuditLogRequest{}); len(events) == 0 || req.GetAfterSeq() != 0; {
			page, err := d.caller(node, d.file.OperatorToken).ReadAuditLog(d.ctx, req)
			if err != nil || len(page.GetEvents()) == 0 {
				d.t.Fatalf("%s returned no events: %v", node, err)
			}
			for _, e := range page.GetEvents() {
				events = append(events, e.GetActor()+": "+e.GetAction())
			}
			req.AfterSeq = page.GetNextAfterSeq()
		}
		for _, want := range d.audited {
			if !slices.Contains(events, want) {
				d.t.Errorf("the audit log of %s lacks %q: %q", node, want, events)
			}
		}
	}
}
