package node_test

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
)

// testCasinoToken reads a player's token as a studio's front end could.
func (c launchCluster) testCasinoToken(t *testing.T) {
	issuer := c.issuer(t, cluster1, 0)
	admin, err := issuer.Operator("sre", []string{token.RoleAdmin}, time.Hour)
	must(t, err)
	retried(t, edgereelv1connect.NewBrandServiceClient(c.client(0, admin)).SetBrand,
		&edgereelv1.SetBrandRequest{Operator: "lumen", Create: true, Seamless: true, Jurisdiction: new("MT"), Reason: "test"})
	operator, err := issuer.Operator("lumen", []string{token.RoleOperator}, time.Hour)
	must(t, err)

	const secret = "casino-session-"
	req := realLaunch("lena", launchGame)
	req.CasinoToken, req.LobbyUrl, req.CashierUrl = strings.Repeat(secret, 255/len(secret)), longURL(1024), longURL(512)
	renewed := retried(t, c.launches(0, c.enter(t, operator, req).token).Renew, &edgereelv1.RenewRequest{}).GetAccess().GetToken()
	payload, err := base64.RawURLEncoding.DecodeString(strings.Split(renewed, ".")[1])
	must(t, err)
	var claims struct{ Launch token.Launch }
	must(t, json.Unmarshal(payload, &claims))
	sealed := claims.Launch.SealedCasinoToken
	if len(renewed) > 4096 || len(sealed) == 0 || bytes.Contains(append(payload, sealed...), []byte(secret)) {
		t.Errorf("the token has %d bytes, and the claims %s", len(renewed), payload)
	}
}
