package node_test

import (
	"bytes"
	"errors"
	"io"
	"slices"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/wallet"
)

func (o *office) studios(t *testing.T) {
	const game = "ember-vault"
	wasm, digest := rebuilt(t, game, "next")
	o.push(t, o.nodes[0].Registry().State().Releases(game)[0], digest, wasm)
	returns(t, "", o.studio(t, 0).AddStudioKey, &edgereelv1.AddStudioKeyRequest{Studio: "other", PublicKey: bytes.Repeat([]byte{8}, 32), Person: "root"})
	release := *o.nodes[0].Registry().State().Release(game, nextVersion)
	release.Version = "9.0.0"
	returns(t, "", o.nodes[0].Registry().Submit, registry.Op{Person: "ann", Actor: "ci", Draft: &registry.DraftOp{Release: release}})
	shared := func(holder string) string {
		text, err := o.issuer(t, cluster1, 0).Operator(holder, []string{"studio"}, time.Hour)
		must(t, err)
		return text
	}
	played := o.nodes[0].Registry().State().Releases(game)[0].Module
	for holder, roles := range map[string][]string{releases.BuiltinStudio: {"auditor"}, "other": {"studio", "auditor"}} {
		token, err := o.issuer(t, cluster1, 0).Operator(holder, roles, time.Hour)
		must(t, err)
		s := edgereelv1connect.NewStudioServiceClient(o.client(0, token))
		returns(t, map[string]string{"other": "unknown_blob"}[holder], s.GetBlob, &edgereelv1.GetBlobRequest{Digest: played.String()})
	}
	for token, own := range map[string]bool{
		o.hire(t, releases.BuiltinStudio, "paul", "studio"): true, shared(releases.BuiltinStudio): true, shared("ci"): true,
		o.hire(t, "other", "paul", "studio"): false, shared("other"): false, shared("nobody"): false,
	} {
		unlessOwn := func(code string) string { return map[bool]string{false: code}[own] }
		s := edgereelv1connect.NewStudioServiceClient(o.client(0, token))
		for _, document := range []registry.Digest{release.ParSheet, release.Report, release.Envelope, played} {
			returns(t, unlessOwn("unknown_blob"), s.GetBlob, &edgereelv1.GetBlobRequest{Digest: document.String()})
		}
		returns(t, unlessOwn("unknown_version"), s.GetRelease, &edgereelv1.GetReleaseRequest{Game: game, Version: nextVersion})
		returns(t, unlessOwn("unknown_game"), s.ListReleases, &edgereelv1.ListReleasesRequest{Game: game})
		if list := returns(t, "", s.ListReleases, &edgereelv1.ListReleasesRequest{}).GetReleases(); (len(list) > 0) != own {
			t.Errorf("got %d releases; they are the token's own: %t", len(list), own)
		}
		for _, studio := range returns(t, "", s.ListStudios, &edgereelv1.ListStudiosRequest{}).GetStudios() {
			if (studio.GetStudio() == releases.BuiltinStudio) != own {
				t.Errorf("a token sees the foreign studio %s", studio.GetStudio())
			}
		}
	}
}

// All wallets in the cluster are acme's.
func (o *office) limitedAuditor(t *testing.T) {
	returns(t, "", o.as(o.operator).SetOperator, &edgereelv1.SetOperatorRequest{Operator: "acme", SecondApprover: new(true)})
	for operator, hasWallets := range map[string]bool{"acme": true, "rival": false} {
		token := o.hire(t, operator, "kim", "auditor")
		c := o.client(0, token)
		audit := edgereelv1connect.NewAuditServiceClient(c)
		head := returns(t, "", audit.GetShards, &edgereelv1.GetShardsRequest{}).GetShards()[0]
		if head.GetWallets() != 0 || len(head.GetSums()) != 0 {
			t.Errorf("%s sees the totals %v", operator, head)
		}
		kinds := readableKinds(t, audit, head)
		for _, kind := range []wallet.Kind{wallet.KindOpenWallet, wallet.KindDeposit, wallet.KindOpenSession, wallet.KindPlay, wallet.KindBlock, wallet.KindResolve, wallet.KindCloseSession} {
			if kinds[kind] != hasWallets {
				t.Errorf("%s reads %s records: %t", operator, kind, kinds[kind])
			}
		}
		if res := returns(t, "", audit.Replay, &edgereelv1.ReplayRequest{Shard: 1}); (res.GetReplayed() > 0) != hasWallets || len(res.GetMismatches()) > 0 {
			t.Errorf("%s replays %v", operator, res)
		}
		got, want := o.events(t, token, &edgereelv1.ReadAuditLogRequest{}), o.events(t, o.operator, &edgereelv1.ReadAuditLogRequest{Operator: operator})
		if len(got) == 0 || !slices.Equal(got, want) {
			t.Errorf("%s reads the events %q, want %q", operator, got, want)
		}
		if list := returns(t, "", o.staff(token).ListTokens, &edgereelv1.ListTokensRequest{Holder: "acme"}).GetTokens(); (len(list) > 0) != hasWallets {
			t.Errorf("%s lists the tokens %v", operator, list)
		}
		returns(t, "wrong_role", edgereelv1connect.NewClusterServiceClient(c).Status, &edgereelv1.StatusRequest{WithMetrics: true})
		returns(t, "wrong_role", edgereelv1connect.NewTelemetryServiceClient(c).GetTelemetry, &edgereelv1.GetTelemetryRequest{})
		returns(t, "wrong_role", edgereelv1connect.NewTrustServiceClient(c).GetTrust, &edgereelv1.GetTrustRequest{})
		returns(t, "wrong_role", edgereelv1connect.NewStudioServiceClient(c).ListReleases, &edgereelv1.ListReleasesRequest{})
	}
}

// readableKinds verifies a journal's hash chain, and returns the kinds of its readable records.
func readableKinds(t *testing.T, audit edgereelv1connect.AuditServiceClient, head *edgereelv1.ShardHead) map[wallet.Kind]bool {
	t.Helper()
	stream := returns(t, "", audit.ReadJournal, &edgereelv1.ReadJournalRequest{Shard: head.GetShard(), ToSeq: head.GetShardSeq()})
	kinds := map[wallet.Kind]bool{}
	var chain wallet.Hash
	for {
		batch, err := stream.Receive()
		if errors.Is(err, io.EOF) {
			break
		}
		must(t, err)
		for _, e := range batch.GetEntries() {
			if e.GetShardSeq() == 1 {
				chain = wallet.Hash(e.GetPrevHash())
			}
			if chain = wallet.ChainHash(chain, wallet.Hash(e.GetLeaf())); len(e.GetInput()) > 0 {
				kinds[wallet.Kind(e.GetInput()[0])] = true
			} else if len(e.GetSalt())+len(e.GetResult()) > 0 {
				t.Errorf("the withheld record %d has a salt or a result", e.GetShardSeq())
			}
		}
	}
	if chain.String() != head.GetShardHash() {
		t.Errorf("the chain ends at %s, want %s", chain, head.GetShardHash())
	}
	return kinds
}
