package node_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/token"
)

// moneyCalls holds the procedures that can raise, move or release a balance, or obtain the
// right to. Each has a request that tries to, or "" if the one in permissions does.
var moneyCalls = map[string]string{
	"OpenWallet": "", "Deposit": "", "Withdraw": "", "Reverse": "", "Chargeback": "", "Correct": "", "ApprovePayment": "",
	"ResolveRound": "", "SettleOutboxItem": "", "ErasePlayer": "", "Launch": "", "IssuePlayerToken": "",

	"UnblockPlayer":   `"player":"cleo","key":"u","person":"carla","reason":"r","block_id":"aml"`,
	"GrantFreeRounds": `"wallet":"$wallet","grant_id":"g","games":["harbor-lines"],"currency":"EUR","rounds":1,"stake_minor":10,"expires_at_ms":$expiry`,
	"UpdateAccess":    `"revision":1,"unsigned_grants":[{"currency":"EUR","daily_stakes_minor":1000}]`,
}

// harmlessCalls lists the other procedures that a brand may call, by the reason why.
var harmlessCalls = map[string]string{
	"it only reads": `ListGames GetWallet LookUpTransaction GetStatement ListOpenRounds GetBrand ListBrands GetAccess ListFreeRounds
		ListBlocks MatchPlayers ListOutbox Follow DescribeFeed GetRevenue GetReturns GetLiability ListLargeWins GetReconciliation GetJackpotReport ListJackpots
		ListTransactions ListRounds GetRound ListWebhooks ListWebhookDeliveries Login ListTokens CheckPlayers LinkRound GetLinkedRound`,
	"it only stops something":                     "BlockPlayer CancelFreeRounds FreezeRound SignOut Revoke",
	"it sets the terms of the players' own bets":  "SetLimits SetBrand",
	"it delivers events that are already booked":  "ReplayWebhook ResolveDeadLetters ResumeWebhook",
	"the new token has the same policy and roles": "IssuePersonalToken",
}

// brandRolesOf returns the roles with which a brand can call a procedure, except an auditor's reads.
func brandRolesOf(p api.Procedure) []string {
	return slices.DeleteFunc(token.BrandRoles(), func(role string) bool {
		return !slices.Contains(p.Roles, role) || role == token.RoleAuditor && p.Access == api.Reads
	})
}

func methodOf(p api.Procedure) string { return p.Path[strings.LastIndexByte(p.Path, '/')+1:] }

func TestUnsigned_EveryProcedureIsClassified(t *testing.T) {
	unused := map[string]bool{}
	for method := range moneyCalls {
		unused[method] = true
	}
	for _, methods := range harmlessCalls {
		for method := range strings.FieldsSeq(methods) {
			unused[method] = true
		}
	}
	for _, p := range api.Procedures() {
		if len(brandRolesOf(p)) == 0 {
			continue
		}
		if !unused[methodOf(p)] {
			t.Errorf("add %s to moneyCalls or harmlessCalls", p.Path)
		}
		if slices.Contains(strings.Fields(harmlessCalls["it only reads"]), methodOf(p)) && p.Access != api.Reads {
			t.Errorf("%s does not only read", p.Path)
		}
		delete(unused, methodOf(p))
	}
	if len(unused) > 0 {
		t.Errorf("no brand can call %v", unused)
	}
}
