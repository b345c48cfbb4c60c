package transport

import (
	"context"
	"testing"
	"time"
)

func TestKeyChange_KeepsOnlyTheConnectionsOfTheNewKey(t *testing.T) {
	ctx, old, next := testContext(t), newTestCA(t, "test"), newTestCA(t, "test")
	trustingBoth := func(creds *Credentials) *Credentials {
		both := trusting(creds, next)
		both.roots.AddCert(old.ca.cert)
		return both
	}
	server := endpoint(t, EndpointConfig{Credentials: trustingBoth(old.credentials("server", RoleNode))})
	accepted := make(chan *Conn, 2)
	server.Handle(ALPNRPC, func(ctx context.Context, conn *Conn) {
		accepted <- conn
		<-ctx.Done()
	})
	run(t, server)
	first := trustingBoth(old.credentials("client", RoleNode))
	dial := func() (outbound, inbound *Conn) {
		conn, err := endpoint(t, EndpointConfig{Credentials: first}).Dial(ctx, server.Addr().String(), ALPNRPC, AnyNode())
		if err != nil {
			t.Fatal(err)
		}
		return conn, <-accepted
	}
	owner, fromOwner := dial()
	copied, fromCopy := dial()

	client, renewed := next.credentials("client", RoleNode), next.credentials("server", RoleNode)
	withOldKey := *client
	withOldKey.leaf.PrivateKey = first.leaf.PrivateKey
	for name, c := range map[string]struct {
		conn  *Conn
		creds *Credentials
	}{
		"of another connection": {owner, client},
		"by the old key":        {copied, &withOldKey},
		"of another node":       {copied, next.credentials("other", RoleNode)},
		"from an unknown CA":    {copied, newTestCA(t, "test").credentials("client", RoleNode)},
	} {
		if proof, err := c.conn.newKeyProof(c.creds); err != nil || fromCopy.acceptKeyProof(proof) == nil {
			t.Errorf("a proof %s is not rejected: %v", name, err)
		}
	}

	owner.endpoint.SetCredentials(trustingBoth(client))
	server.SetCredentials(trustingBoth(renewed))
	for owner.provenCerts.Load() == nil || fromOwner.provenCerts.Load() == nil {
		select {
		case <-ctx.Done():
			t.Fatal("the proofs do not arrive")
		case <-time.After(time.Millisecond):
		}
	}
	owner.endpoint.SetCredentials(client)
	server.SetCredentials(renewed)
	if owner.Err() != nil || fromOwner.Err() != nil || fromCopy.Err() == nil {
		t.Errorf("without the old CA, the owner's connection has %v and %v, and the copy's %v", owner.Err(), fromOwner.Err(), fromCopy.Err())
	}
}
