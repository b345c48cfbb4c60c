package e2e

import (
	"fmt"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// hireStaff gives each brand a clerk and an approver, and makes every payout and chargeback
// need both of their tokens.
func (d *day) hireStaff() {
	hire := func(operator, name string) string {
		return strings.TrimSpace(d.ok(d.run("cluster", "token", name, "--operator", operator, "--role", "operator")))
	}
	for i, operator := range []string{"acme", "rival"} {
		d.brands[i].clerk, d.brands[i].approver = hire(operator, "clerk"), hire(operator, "approver")
		d.ok(d.run("operator", "set", operator, "--second-approver", "true", "--reason", "payout policy"))
	}
	d.ok(d.run("cluster", "approvals", "by-token", "--reason", "all staff have tokens"))
	d.checkNamesDoNotApprove()

	leaver := hire("acme", "leaver")
	d.ok(d.run("cluster", "revoke", "holder", "acme/leaver"))
	for _, node := range d.members() {
		d.await("the revocation", func() error { return d.expectLogin(node, leaver, "token_revoked") })
	}
	d.revokedTokens = append(d.revokedTokens, leaver)
}

func (d *day) clerk(a *account) *client.Operator { return d.office.Operator(d.brands[a.brand].clerk) }

func (d *day) approve(a *account, req *edgereelv1.ApprovePaymentRequest) (string, error) {
	req.Wallet = a.wallet
	res, err := d.office.Operator(d.brands[a.brand].approver).ApprovePayment(d.ctx, req)
	return res.GetApproval(), err
}

func (d *day) checkNamesDoNotApprove() {
	d.forEach(d.accounts[:dayPlayerCount], func(_ *client.Operator, a *account) error {
		_, err := d.clerk(a).Withdraw(d.ctx, &edgereelv1.WithdrawRequest{Wallet: a.wallet, TransactionId: "alone", AmountMinor: 1, Currency: a.currency, Approver: "approver"})
		if code := client.CodeOf(err); code != "second_approver_required" {
			return fmt.Errorf("a payout with an unverified approver returned code %q", code)
		}
		return nil
	})
}

// checkAuditLog expects the day's actions on every voter, including those taken on v0.2.0
// and before the voter joined.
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
		for _, want := range []string{
			"acme: token issued", "sre: tokens revoked", "sre: key active", "sre: Hold", "sre: SetOperator", "sre: approvals changed",
			"edgereel/developer: release draft", "sre: release approved", "sre: release live", "acme: access changed", "sre: access changed",
		} {
			if !slices.Contains(events, want) {
				d.t.Errorf("the audit log of %s lacks %q: %q", node, want, events)
			}
		}
	}
	d.checkNamesDoNotApprove()
}
