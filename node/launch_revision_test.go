package node_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/web/frontend"
	"github.com/edgereel/edgereel/web/gamerules"
)

// TestLaunch_RevisionsUnderPlay replaces the front end and the rules of a pinned release during a round.
func TestLaunch_RevisionsUnderPlay(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		c := launchCluster{newClusterWith(t, serveBrowsers(t))}
		c.startEdge(t, "edge", serveBrowsers(t))
		c.newPlayer(t, "vera", "eu-west", 10_000_000)
		c.setBrand(t, &edgereelv1.SetBrandRequest{FrameOrigins: []string{"https://casino.example"}})
		wasm, module := rebuilt(t, releaseGame, "to be revised")
		c.store(t, wasm)
		c.push(t, c.nodes[0].Registry().State().Releases(releaseGame)[0], module, wasm)
		c.move(t, 0, "approved")
		c.move(t, 0, "live")
		c.follows(t, nextVersion)
		c.setBrand(t, &edgereelv1.SetBrandRequest{Catalogue: &edgereelv1.Catalogue{Games: []*edgereelv1.CatalogueGame{{Game: releaseGame, Version: nextVersion}}}})
		p := c.enter(t, c.operator, realLaunch("vera", releaseGame))
		session := c.openSession(t, p, releaseGame, "k")
		round := c.leaveOpen(t, p, session)

		first, second, pages := nextVersion+"+r1", nextVersion+"+r2", map[string]string{}
		move := func(version, to, code string) {
			t.Helper()
			returns(t, code, c.studio(t, 1).MoveRelease, &edgereelv1.MoveReleaseRequest{Game: releaseGame, Version: version, To: to, Person: "ben"})
		}
		for _, version := range []string{first, second} {
			archive := c.revise(t, version)
			digest := fmt.Sprintf("%x", sha256.Sum256(archive))
			pages[version] = "https://edgereel.games.example/games/acme/" + digest + "/"
			c.getPage(t, 0, pages[version], http.StatusNotFound)
			move(version, "approved", "")
			move(version, "live", "module_not_spread")
			c.store(t, archive)
			c.getPage(t, 2, pages[version], http.StatusOK)
			move(version, "live", "")
			c.expectRevision(t, p, version, pages[version])
			for studio, code := range map[string]string{releases.BuiltinStudio: "", "rival": "unknown_blob"} {
				bearer, err := c.issuer(t, cluster1, 0).Operator(studio, []string{token.RoleStudio}, time.Hour)
				must(t, err)
				returns(t, code, edgereelv1connect.NewStudioServiceClient(c.client(2, bearer)).GetBlob, &edgereelv1.GetBlobRequest{Digest: digest})
			}
		}
		move(second, "rolled_back", "")
		c.expectRevision(t, p, first, pages[first])
		for version, page := range pages { // open pages keep their files
			if body, _ := c.getPage(t, launchEdge, page, http.StatusOK); body != version {
				t.Errorf("the edge serves %q as the page of %s", body, version)
			}
		}
		if modules := c.finish(t, 0, p, session, round); len(modules) != 1 || modules[module.String()] == 0 {
			t.Errorf("the round finished on %v", modules)
		}
	})
}

// revise records a revision whose page and rules show a text. It returns the zip, which no node has yet.
func (c launchCluster) revise(t *testing.T, text string) []byte {
	t.Helper()
	archive, err := frontend.Pack(fstest.MapFS{"index.html": {Data: []byte(text)}})
	must(t, err)
	sheet, err := os.ReadFile("../games/" + releaseGame + "/par.json")
	must(t, err)
	sheet, err = gamerules.AddToSheet(sheet, fmt.Appendf(nil, `{"default_language": "en", "languages": {"en": {"sections": [{"title": %q}]}}}`, text))
	must(t, err)
	r := c.nodes[0].Registry().State().Release(releaseGame, nextVersion)
	_, err = c.nodes[0].Registry().Submit(t.Context(), registry.Op{Person: "ann", Revise: &registry.Revise{
		Game: r.Game, Version: r.Version, Module: r.Module, KeyID: r.KeyID, Envelope: r.Envelope, ParSheet: c.store(t, sheet), FrontEnd: sha256.Sum256(archive),
	}})
	must(t, err)
	return archive
}

// expectRevision waits until every node gives an open page the revision's address and rules.
func (c launchCluster) expectRevision(t *testing.T, p player, version, page string) {
	t.Helper()
	for node := range c.configs {
		poll.Value(t, version, patience, func(ctx context.Context) (bool, error) {
			access := retried(t, c.launches(node, p.token).Renew, &edgereelv1.RenewRequest{}).GetAccess()
			rules, err := edgereelv1connect.NewLobbyServiceClient(c.client(node, p.token)).GetRules(ctx, &edgereelv1.GetRulesRequest{Digest: access.GetModuleDigest()})
			if err == nil && (access.GetRevision() != version || access.GetPageUrl() != page || !strings.Contains(rules.GetRulesJson(), version)) {
				err = fmt.Errorf("node %d has revision %q at %s, with the rules %s", node, access.GetRevision(), access.GetPageUrl(), rules)
			}
			return true, err
		})
	}
}
