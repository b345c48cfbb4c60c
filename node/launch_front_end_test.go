package node_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/web/frontend"
)

// getPage requests a URL from one node, as a load balancer would, until it has the status.
func (c launchCluster) getPage(t *testing.T, node int, url string, status int) (body, policy string) {
	t.Helper()
	body = poll.Value(t, url, patience, func(ctx context.Context) (string, error) {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		must(t, err)
		req.URL.Host = c.configs[node].Browser.Address
		res, err := c.tcp.Do(req)
		must(t, err)
		defer res.Body.Close()
		content, err := io.ReadAll(res.Body)
		if policy = res.Header.Get("Content-Security-Policy"); res.StatusCode != status {
			err = fmt.Errorf("node %d returned %s", node, res.Status)
		}
		return string(content), err
	})
	return body, policy
}

func (c launchCluster) testFrontEnds(t *testing.T) {
	const origin, content = "https://edgereel.games.example", "<h1>The studio's page</h1>"
	archive, err := frontend.Pack(fstest.MapFS{"index.html": {Data: []byte(content)}})
	must(t, err)
	wasm, module := rebuilt(t, releaseGame, "with a front end")
	for _, blob := range [][]byte{archive, wasm} {
		must(t, c.nodes[0].Blobs().Put(sha256.Sum256(blob), int64(len(blob)), bytes.NewReader(blob)))
	}
	release := *c.nodes[0].Registry().State().Releases(releaseGame)[0]
	release.FrontEnd = sha256.Sum256(archive)
	c.push(t, &release, module, wasm)
	path := "/games/acme/" + release.FrontEnd.String() + "/"
	own, reference := origin+path, origin+"/play/acme/"
	c.getPage(t, 0, own, http.StatusNotFound) // it is not approved yet
	c.move(t, 0, "approved")
	retried(t, c.studio(t, 0).MoveRelease, &edgereelv1.MoveReleaseRequest{Game: releaseGame, Version: nextVersion, To: "canary", ShareX10000: 5000, Person: "ben"})

	inCanary := map[bool]player{}
	for i := 0; len(inCanary) < 2; i++ {
		p := c.newPlayer(t, fmt.Sprint("visitor-", i), "eu-west", 10_000_000)
		id, err := wallet.ParseID(p.wallet)
		must(t, err)
		inCanary[wallet.InCanary(id, releaseGame, wallet.Hash(module), 5000)] = p
	}
	awaitPage := func(p player, want string) {
		t.Helper()
		poll.Value(t, "the page "+want, patience, func(context.Context) (page string, err error) {
			if page, _ = c.launch(t, c.operator, realLaunch(p.name, releaseGame)); page != want {
				err = fmt.Errorf("got %s", page)
			}
			return page, err
		})
	}
	awaitPage(inCanary[true], own)
	awaitPage(inCanary[false], reference)

	session := c.openSession(t, inCanary[false], releaseGame, "k")
	round := c.leaveOpen(t, inCanary[false], session)
	c.move(t, 0, "live")
	c.follows(t, nextVersion)
	awaitPage(inCanary[false], reference)
	c.finish(t, 0, inCanary[false], session, round)
	awaitPage(inCanary[false], own)

	for _, node := range []int{launchEdge, 2, 0} {
		if node == 0 { // it must replace a corrupt copy
			stored, err := c.nodes[0].Blobs().Open(sha256.Sum256(archive))
			must(t, err)
			must(t, stored.Close())
			must(t, os.Remove(stored.Name()))
			must(t, os.WriteFile(stored.Name(), archive[1:], 0o600))
		}
		for url, want := range map[string]string{own: content, reference: "/play.js"} {
			withOrigins, without := "https://casino.example;", "'none';"
			if url == own { // it may frame its own pages, such as the game's rules
				withOrigins, without = "'self' "+withOrigins, "'self';"
			}
			if body, policy := c.getPage(t, node, url, http.StatusOK); !strings.Contains(body, want) || !strings.Contains(policy, "frame-ancestors "+withOrigins) {
				t.Errorf("node %d serves %s as %q with the policy %q", node, url, body, policy)
			}
			if _, policy := c.getPage(t, node, strings.Replace(url, "/acme/", "/rival/", 1), http.StatusOK); !strings.Contains(policy, "frame-ancestors "+without) {
				t.Errorf("a brand without origins has the policy %q", policy)
			}
		}
		c.getPage(t, node, origin+"/nodes.json", http.StatusOK)
		for _, url := range []string{origin + "/console", c.configs[node].Self().Browser + path, "https://north.games.example" + path, origin + "/games/acme/" + module.String() + "/"} {
			c.getPage(t, node, url, http.StatusNotFound)
		}
	}
	c.expectAnySiteCanFrame(t, own, reference)
}

// expectAnySiteCanFrame opens one brand's games to every site, and closes them again.
func (c launchCluster) expectAnySiteCanFrame(t *testing.T, urls ...string) {
	for _, origin := range []string{"*", "https://casino.example"} {
		c.setBrand(t, &edgereelv1.SetBrandRequest{FrameOrigins: []string{origin}})
		for _, url := range urls {
			if _, policy := c.getPage(t, 0, url, http.StatusOK); strings.Contains(policy, "frame-ancestors") == (origin == "*") || !strings.Contains(policy, "; connect-src 'self' ") {
				t.Errorf("with the origin %s, %s has the policy %q", origin, url, policy)
			}
			if _, policy := c.getPage(t, 0, strings.Replace(url, "/acme/", "/rival/", 1), http.StatusOK); !strings.Contains(policy, "frame-ancestors '") {
				t.Errorf("another brand has the policy %q", policy)
			}
		}
		if _, policy := c.getPage(t, 0, c.configs[0].Self().Browser+"/console", http.StatusOK); !strings.Contains(policy, "frame-ancestors 'none'") {
			t.Errorf("the console has the policy %q", policy)
		}
	}
}
