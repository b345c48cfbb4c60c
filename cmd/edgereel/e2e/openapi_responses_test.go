//go:build unix

package e2e

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/testkit/openapitest"
	"github.com/edgereel/edgereel/testkit/poll"
)

// jsonReply holds the fields that tests read from an error or a launch response.
type jsonReply struct {
	Message, URL string
	Access       struct{ Token string }
}

// postJSON makes one attempt of a call, and checks the response against the OpenAPI document.
func (c *cluster) postJSON(address, procedure, bearer, body string) (reply jsonReply) {
	c.t.Helper()
	req, err := http.NewRequestWithContext(c.t.Context(), http.MethodPost, "https://"+address+"/edgereel.v1."+procedure, strings.NewReader(body))
	if err != nil {
		c.t.Fatal(err)
	}
	req.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + bearer}}
	res, err := c.http2(c.t).RoundTrip(req)
	if err != nil {
		c.t.Fatal(err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil || json.Unmarshal(text, &reply) != nil {
		c.t.Fatalf("%s returned %s, %v", procedure, text, err)
	}
	openapitest.Check(c.t, req.URL.Path, res, text)
	return reply
}

// checkDocumentedResponses makes the calls that cannot succeed in package node's OpenAPI
// test, which has no analytics service and no URL for games.
func (c *cluster) checkDocumentedResponses(round *edgereelv1.ReportedRound) {
	succeed := func(procedure, bearer, body string) (reply jsonReply) {
		poll.UntilOrReport(c.t, func() string { return procedure + ": " + reply.Message }, time.Minute, func() bool {
			reply = c.postJSON(c.file.Nodes[0].API, procedure, bearer, body)
			return reply.Message == ""
		})
		return reply
	}
	operator := c.file.OperatorToken
	fields := map[string]string{"ListRounds": fmt.Sprintf(`"wallet":%q`, round.GetWallet()), "GetRound": fmt.Sprintf(`"round":%q`, round.GetRound())}
	for _, p := range api.Procedures() {
		if name, ok := strings.CutPrefix(p.Path, "/edgereel.v1.ReportService/"); ok {
			succeed("ReportService/"+name, operator, "{"+fields[name]+"}")
		}
	}
	succeed("BrandService/SetBrand", operator, `{"operator":"zenith","reason":"test","profileName":"GB",
		"catalogue":{"games":[{"game":"comet-spins"}],"bets":[{"currency":"GBP","levelsMinor":["20"]}]}}`)
	for _, mode := range []string{"real", "demo"} {
		launched := succeed("LaunchService/Launch", operator, fmt.Sprintf(`{"player":"demo-eu","currency":"EUR","game":"comet-spins","mode":%q}`, mode))
		_, code, _ := strings.Cut(launched.URL, "#code=")
		redeemed := succeed("LaunchService/Redeem", code, fmt.Sprintf(`{"key":%q}`, rand.Text()))
		succeed("LaunchService/Renew", redeemed.Access.Token, "{}")
	}
}
