package node_test

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
)

func newSigningKey(t *testing.T) ed25519.PrivateKey {
	t.Helper()
	_, key, err := ed25519.GenerateKey(nil)
	must(t, err)
	return key
}

func publicJWK(key ed25519.PrivateKey) []string {
	return []string{fmt.Sprintf(`{"kty":"OKP","crv":"Ed25519","x":%q}`, base64.RawURLEncoding.EncodeToString(key[ed25519.SeedSize:]))}
}

// clientAt returns a Go client that knows only one node.
func (c *cluster) clientAt(t *testing.T, node int, cfg client.Config) *client.Client {
	t.Helper()
	cfg.Nodes = []client.Node{{Name: c.configs[node].Node, Address: c.configs[node].Addresses.Public}}
	cfg.CA = c.tcp.Transport.(*http.Transport).TLSClientConfig.RootCAs
	opened, err := client.New(loopback.Context(t), cfg)
	must(t, err)
	t.Cleanup(func() { must(t, opened.Close()) })
	return opened
}

// checkSigningLifecycle lets acme require signatures, lose its key and be rescued. In the
// end, all nodes require the key of the caller "operator".
func (c *cluster) checkSigningLifecycle(t *testing.T, callers map[string]publicCaller, edge int, wallet string) {
	t.Helper()
	bearer, lost, replacement := callers["operator"].token, newSigningKey(t), callers["operator"].key
	unsigned := c.clientAt(t, 0, client.Config{})
	owner := c.clientAt(t, 0, client.Config{SigningKey: func(string) ed25519.PrivateKey { return lost }}).Operator(bearer)
	update := func(by *client.Operator, req *edgereelv1.UpdateAccessRequest) *edgereelv1.AccessPolicy {
		t.Helper()
		return poll.Value(t, "update the policy", patience, func(ctx context.Context) (*edgereelv1.AccessPolicy, error) {
			res, err := by.UpdateAccess(ctx, req)
			if len(res.GetPendingNodes()) > 0 {
				err = fmt.Errorf("pending: %v", res.GetPendingNodes())
			}
			return res.GetPolicy(), err
		})
	}
	deposit := func(by *client.Operator, id, want string) {
		t.Helper()
		_, err := by.Deposit(t.Context(), &edgereelv1.DepositRequest{Wallet: wallet, TransactionId: id, AmountMinor: 1, Currency: "EUR"})
		if client.CodeOf(err) != want {
			t.Fatalf("deposit %s: got %v, want code %q", id, err, want)
		}
	}

	upgrade := edgereelv1connect.NewUpgradeServiceClient(c.client(0, callers["admin"].token))
	poll.Value(t, "activate the cluster", patience, func(ctx context.Context) (*edgereelv1.HoldResponse, error) {
		return upgrade.Hold(ctx, &edgereelv1.HoldRequest{})
	})
	update(owner, &edgereelv1.UpdateAccessRequest{AddKeys: publicJWK(lost), Networks: []string{"127.0.0.0/8"}})
	streamed := c.clientAt(t, edge, client.Config{Stream: client.StreamOnly}).Operator(bearer)
	deposit(streamed, "optional", "")
	policy := update(owner, &edgereelv1.UpdateAccessRequest{Revision: 1, RequireSignatures: new(true)})
	deposit(streamed, "stolen", "signature_missing")
	deposit(owner, "signed", "")

	update(unsigned.Operator(callers["admin"].token), &edgereelv1.UpdateAccessRequest{
		Operator: "acme", Revision: 2, AddKeys: publicJWK(replacement), RemoveKeyIds: []string{policy.GetKeys()[0].GetKeyId()},
	})
	deposit(owner, "lost", "signature_mismatch")

	auditor := edgereelv1connect.NewStaffServiceClient(c.client(0, callers["limited-auditor"].token))
	log, err := auditor.ReadAuditLog(t.Context(), &edgereelv1.ReadAuditLogRequest{Action: "access changed"})
	if events := log.GetEvents(); len(events) != 3 || events[2].GetActor() != "sre" {
		t.Errorf("the operator's auditor sees %v, %v", events, err)
	}

	// This client's first signature has expired, so the deposit needs a fresh one.
	var signatures atomic.Int32
	late := c.clientAt(t, edge, client.Config{
		SigningKey: func(string) ed25519.PrivateKey {
			signatures.Add(1)
			return replacement
		},
		Now: func() time.Time {
			if signatures.Load() == 1 {
				return time.Now().Add(-61 * time.Second)
			}
			return time.Now()
		},
	})
	if deposit(late.Operator(bearer), "rescued", ""); signatures.Load() < 2 {
		t.Error("an expired signature made a deposit")
	}
}
