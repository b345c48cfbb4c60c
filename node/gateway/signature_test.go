package gateway_test

import (
	"bytes"
	"compress/gzip"
	"crypto/ed25519"
	"encoding/binary"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway"
)

const (
	signedPath = edgereelv1connect.OperatorServiceDepositProcedure
	signedBody = `{"wallet":"` + euWallet + `","transaction_id":"t","amount_minor":5}`
)

// signedGateway is a gateway whose operator requires signatures.
type signedGateway struct {
	*door

	t      *testing.T
	policy signing.Policy
	key    ed25519.PrivateKey
	bearer string
}

func newSignedGateway(t *testing.T) *signedGateway {
	t.Helper()
	public, key, _ := ed25519.GenerateKey(nil)
	g := &signedGateway{t: t, key: key, policy: signing.Policy{Required: true, Keys: []signing.Key{{ID: signing.KeyID(public), Public: public}}}}
	g.door = newDoor(t, func(cfg *gateway.Config) {
		cfg.ClusterID, cfg.Policy, cfg.Burst = "test", func(string) signing.Policy { return g.policy }, 1000
	})
	g.bearer = g.operator(t)
	return g
}

func (g *signedGateway) sign(path string, body []byte) string {
	signature, err := signing.Sign(g.key, signing.Request{Cluster: "test", Operator: "acme", Token: g.bearer, Path: path, Body: body}, g.now)
	if err != nil {
		g.t.Fatal(err)
	}
	return signature
}

func (g *signedGateway) request(path, contentType string, body []byte, compress bool) *http.Request {
	flags, encodingHeader := byte(0), "Content-Encoding"
	if compress {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, _ = w.Write(body)
		w.Close()
		body, flags = packed.Bytes(), 1
	}
	if strings.Contains(contentType, "grpc") {
		body, encodingHeader = append(binary.BigEndian.AppendUint32([]byte{flags}, uint32(len(body))), body...), "Grpc-Encoding"
	}
	r := httptest.NewRequestWithContext(g.t.Context(), http.MethodPost, path, bytes.NewReader(body))
	r.Header.Set("Content-Type", "application/"+contentType)
	if compress {
		r.Header.Set(encodingHeader, "gzip")
	}
	return r
}

func (g *signedGateway) deposit() *http.Request {
	return g.request(signedPath, "json", []byte(signedBody), false)
}

// expect checks that r is refused with code. If code is empty, r must reach a shard.
func (g *signedGateway) expect(r *http.Request, signature, code string) {
	g.t.Helper()
	r.Header.Set("Authorization", "Bearer "+g.bearer)
	r.Header.Set(signing.Header, signature)
	w := httptest.NewRecorder()
	g.shards.calls = nil
	g.handler.ServeHTTP(w, r)
	if got := fmt.Sprint(w.Header(), w.Body); !strings.Contains(got, code) || (len(g.shards.calls) > 0) != (code == "") {
		g.t.Errorf("%s: %d shard calls and %.300q, want code %q", r.Header.Get("Content-Type"), len(g.shards.calls), got, code)
	}
}

func TestSignature_EveryTransport(t *testing.T) {
	for _, contentType := range []string{"json", "json; charset=utf-8", "proto", "grpc", "grpc+json", "grpc-web", "grpc-web+json"} {
		marshal := proto.Marshal
		if strings.Contains(contentType, "json") {
			marshal = protojson.Marshal
		}
		body, _ := marshal(&edgereelv1.DepositRequest{Wallet: euWallet, TransactionId: "t", AmountMinor: 5})
		changed, _ := marshal(&edgereelv1.DepositRequest{Wallet: euWallet, TransactionId: "t", AmountMinor: 6})
		empty, _ := marshal(&edgereelv1.ListOpenRoundsRequest{})
		for _, compress := range []bool{false, true} {
			g := newSignedGateway(t)
			signature := g.sign(signedPath, body)
			g.expect(g.request(signedPath, contentType, body, compress), signature, "")
			g.expect(g.request(signedPath, contentType, body, compress), "", "signature_missing")
			g.expect(g.request(signedPath, contentType, changed, compress), signature, "signature_mismatch")
			g.expect(g.request(edgereelv1connect.OperatorServiceWithdrawProcedure, contentType, body, compress), signature, "signature_mismatch")
			const list = edgereelv1connect.OperatorServiceListOpenRoundsProcedure
			g.expect(g.request(list, contentType, empty, compress), g.sign(list, empty), "")
		}
	}
	g := newSignedGateway(t)
	g.expect(httptest.NewRequestWithContext(t.Context(), http.MethodGet, signedPath+"?encoding=json&message="+url.QueryEscape(signedBody), nil), "", "wrong_method")
	stream := overStream(t, g.door)
	if got := stream(t, "OperatorService/Deposit", g.bearer, signedBody); !strings.Contains(got, "signature_missing") {
		t.Errorf("a deposit on a play stream: %s", got)
	}
	if got := stream(t, "PlayerService/Play", g.player(t), playBody); got != "ok" {
		t.Errorf("the operator's player: %s", got)
	}
}

func TestSignature_VoterChecksWhatAnEdgeSends(t *testing.T) {
	g := newSignedGateway(t)
	const path = edgereelv1connect.OperatorServiceWithdrawProcedure
	signed := g.sign(path, []byte(signedBody)) + "\n" + signedBody
	colleague, _ := g.issuer.Personal("acme", "carla", []string{token.RoleOperator}, 0, time.Hour)
	for _, c := range []struct {
		token, signed string
		amountMinor   int64
		want          string
	}{
		{g.bearer, signed, 5, "<nil>"},
		{g.bearer, "", 5, "signature_missing"},
		{g.bearer, signed, 6, "differs from the signed body"},
		{g.bearer, strings.Replace(signed, ":5}", ":6}", 1), 6, "body_sha256"},
		{colleague, signed, 5, "token_sha256"},
	} {
		g.shards.calls = nil
		head := &edgereelv1.Forwarded{Procedure: path, Credentials: &edgereelv1.Credentials{Token: c.token, SignedRequest: []byte(c.signed)}}
		err := g.gate.ServeRelayed(t.Context(), head, &edgereelv1.WithdrawRequest{Wallet: euWallet, TransactionId: "t", AmountMinor: c.amountMinor}, func(any) error { return nil })
		if !strings.Contains(fmt.Sprint(err), c.want) || (err == nil) != (len(g.shards.calls) > 0) {
			t.Errorf("got %v and %d shard calls, want %s", err, len(g.shards.calls), c.want)
		}
		_, err = g.gate.ServeForwarded(t.Context(), head, &edgereelv1.DepositRequest{Wallet: euWallet, TransactionId: "t", AmountMinor: c.amountMinor}, nil)
		if !strings.Contains(fmt.Sprint(err), "not_applied: signature_") {
			t.Errorf("a withdrawal forwarded as a deposit: got %v", err)
		}
	}
}

func TestSignature_OptionalOneIsVerified(t *testing.T) {
	g := newSignedGateway(t)
	g.policy.Required = false
	g.expect(g.deposit(), "", "")
	g.expect(g.deposit(), g.sign(signedPath, nil), "signature_mismatch")
}

func TestSignature_ExpiredOnlyRetries(t *testing.T) {
	g := newSignedGateway(t)
	const issue = edgereelv1connect.OperatorServiceIssuePlayerTokenProcedure
	deposit, issuing := g.sign(signedPath, []byte(signedBody)), g.sign(issue, []byte("{}"))
	g.now = g.now.Add(time.Minute)
	g.expect(g.request(issue, "json", []byte("{}"), false), issuing, "not_applied_retryable: signature_expired")
	g.expect(g.deposit(), deposit, "")
	if g.shards.calls[0].UnlessDecided == "" {
		t.Error("an expired signature may start a payment")
	}
	g.now = g.now.Add(24 * time.Hour)
	g.expect(g.deposit(), deposit, "_expired")
}

func TestNetworks_RejectOtherAddresses(t *testing.T) {
	g := newSignedGateway(t)
	g.policy = signing.Policy{Networks: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}}
	for address, code := range map[string]string{"192.0.2.9:1": "", "[::ffff:192.0.2.9]:1": "", "198.51.100.9:1": "wrong_network", "": "wrong_network"} {
		r := g.deposit()
		r.RemoteAddr = address
		r.Header.Set("X-Forwarded-For", "192.0.2.9")
		g.expect(r, "", code)
	}
	if got := overStream(t, g.door)(t, "OperatorService/Deposit", g.bearer, signedBody); !strings.Contains(got, "wrong_network") {
		t.Errorf("a deposit on a play stream: %s", got)
	}
}
