package node_test

import (
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/audit/verify"
)

// testProofs makes all calls at the edge.
func (c launchCluster) testProofs(t *testing.T) {
	other := c.newPlayer(t, "bystander", "us-east", 0)
	c.newPlayer(t, "prover", "us-east", 10_000)
	p := c.enter(t, c.operator, realLaunch("prover", launchGame))
	plays := c.plays(launchEdge, p)
	returns(t, "", plays.GetWallet, &edgereelv1.GetWalletRequest{Wallet: p.wallet, CommitNext: true})
	session := c.openSession(t, p, launchGame, "k")
	round := returns(t, "", plays.Play, &edgereelv1.PlayRequest{Wallet: p.wallet, Session: session, Step: 1, Mode: "base", StakeMinor: 20}).GetRound()
	closed := returns(t, "", plays.CloseSession, &edgereelv1.CloseSessionRequest{Wallet: p.wallet, Session: session})

	ask := &edgereelv1.ProveRoundRequest{Wallet: p.wallet, Round: round}
	proof := returns(t, "", edgereelv1connect.NewLobbyServiceClient(c.client(launchEdge, p.token)).ProveRound, ask).GetProofJson()
	stranger := edgereelv1connect.NewLobbyServiceClient(c.client(launchEdge, other.token))
	returns(t, "wrong_wallet", stranger.ProveRound, ask)
	returns(t, "wrong_wallet", stranger.ProveRound, &edgereelv1.ProveRoundRequest{Wallet: other.wallet, Round: round})

	auditorOf := func(brand string) edgereelv1connect.AuditServiceClient {
		text, err := c.issuer(t, cluster1, 0).Personal(brand, "dora", []string{token.RoleAuditor}, 0, time.Hour)
		must(t, err)
		return edgereelv1connect.NewAuditServiceClient(c.client(launchEdge, text))
	}
	export := &edgereelv1.ExportRoundRequest{Round: round, WithProof: true}
	own, foreign := returns(t, "", auditorOf("acme").ExportRound, export), retried(t, auditorOf("rival").ExportRound, export)
	if own.GetProofJson() == "" || len(foreign.GetEntries()) > 0 || foreign.GetProofJson() != "" {
		t.Errorf("the brand's auditor got %v, and another brand's %v", own, foreign)
	}
	keys := returns(t, "", auditorOf("rival").GetCheckpoint, &edgereelv1.GetCheckpointRequest{Shard: own.GetShard()}).GetKeys()
	proved, records, err := verify.OpenProof([]byte(proof), keys)
	must(t, err)
	must(t, fairness.CheckRecords(records))
	if r := proved.Round; r.Seed != closed.GetSeed() || r.SeedFirst() != nil || !strings.HasPrefix(proved.Origin, cluster1+"/") {
		t.Errorf("got %+v of %+v", proved, r)
	}
}
