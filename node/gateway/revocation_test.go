package gateway_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/testkit/tier"
)

// revocable is a key set whose tokens can be revoked, with streams that never end.
type revocable struct {
	token.Verifier
	edgereelv1connect.UnimplementedAuditServiceHandler
	edgereelv1connect.UnimplementedStudioServiceHandler

	revoked atomic.Bool
	journal func(edgereelv1connect.AuditServiceReadJournalServerStream) error
}

func (r *revocable) Revoked(*token.Claims) bool { return r.revoked.Load() }
func (*revocable) Issuer() *token.Issuer        { return nil }

func (r *revocable) ReadJournal(_ context.Context, _ *edgereelv1.ReadJournalRequest, stream edgereelv1connect.AuditServiceReadJournalServerStream) error {
	return r.journal(stream)
}

func (*revocable) Push(ctx context.Context, _ *edgereelv1.PushRequest, _ edgereelv1connect.StudioServicePushServerStream) error {
	<-ctx.Done()
	return ctx.Err()
}

func newRevocable(t *testing.T) (r *revocable, d *door, staff string) {
	t.Helper()
	r = &revocable{}
	d = newDoor(t, func(cfg *gateway.Config) {
		r.Verifier, cfg.Keys, cfg.Audit, cfg.Studio, cfg.Burst = cfg.Keys.(*fixedKeys).Verifier, r, r, r, 1000
	})
	staff, err := d.issuer.Operator("ann", gateway.AllRoles(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	return r, d, staff
}

func TestRevocation_EndsARunningStream(t *testing.T) {
	r, d, staff := newRevocable(t)
	r.journal = func(stream edgereelv1connect.AuditServiceReadJournalServerStream) error {
		_ = stream.Send(&edgereelv1.ReadJournalResponse{Entries: []*edgereelv1.JournalEntry{{ShardSeq: 111}}})
		r.revoked.Store(true)
		return stream.Send(&edgereelv1.ReadJournalResponse{Entries: []*edgereelv1.JournalEntry{{ShardSeq: 222}}})
	}
	got := d.ask(t, edgereelv1connect.AuditServiceReadJournalProcedure, staff)
	if !strings.Contains(got, `"111"`) || strings.Contains(got, `"222"`) || !strings.Contains(got, "not_applied: token_revoked") {
		t.Errorf("got %q", got)
	}
}

func TestRevocation_EndsIdleCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, d, staff := newRevocable(t)
		began := time.Now()
		time.AfterFunc(time.Second, func() { r.revoked.Store(true) })
		if got := d.ask(t, edgereelv1connect.StudioServicePushProcedure, staff); !strings.Contains(got, "unknown: token_revoked") {
			t.Errorf("the push got %q", got)
		}
		r.revoked.Store(false)
		time.AfterFunc(time.Second, func() { r.revoked.Store(true) })
		d.refuse(t, "LobbyService/WatchWallet", d.player(t), `{"wallet":"`+euWallet+`"}`, 401, "not_applied: token_revoked")
		if took := time.Since(began); took > 4*time.Second {
			t.Errorf("the calls ended after %v of virtual time", took)
		}
	})
}

func TestRevocation_EndsAStreamThatIsNotRead(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	r, d, staff := newRevocable(t)
	ended := make(chan error, 1)
	r.journal = func(stream edgereelv1connect.AuditServiceReadJournalServerStream) error {
		err := stream.Send(&edgereelv1.ReadJournalResponse{Entries: []*edgereelv1.JournalEntry{{Input: make([]byte, 8<<20)}}}) // exceeds the flow control window
		ended <- err
		return err
	}
	server := httptest.NewUnstartedServer(d.handler)
	server.EnableHTTP2 = true
	server.StartTLS()
	defer server.Close()
	req, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, server.URL+edgereelv1connect.AuditServiceReadJournalProcedure, strings.NewReader("\x00\x00\x00\x00\x00"))
	req.Header = http.Header{"Content-Type": {"application/connect+proto"}, "Authorization": {"Bearer " + staff}}
	res, err := server.Client().Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	r.revoked.Store(true)
	select {
	case err := <-ended:
		if err == nil {
			t.Error("the write did not block")
		}
	case <-time.After(time.Minute):
		t.Error("the call is still running")
	}
}
