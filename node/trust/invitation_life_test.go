package trust

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/gateway"
)

type uncounted struct{}

func (uncounted) Refused(string, string) {}

// The node holds the limit by itself: an administrator can call it without the command line.
func TestAJoinTokenLivesAtMost15Minutes(t *testing.T) {
	c := newTrio(t)
	s := c.nodes["a"]
	admin, err := s.Store.Issuer().Operator("acme", []string{token.RoleAdmin}, time.Hour)
	c.must(err)
	handler := gateway.New(gateway.Config{
		Keys: s.Store, Trust: s, Audit: edgereelv1connect.UnimplementedAuditServiceHandler{}, Cluster: edgereelv1connect.UnimplementedClusterServiceHandler{},
		RatePerSecond: 100, Burst: 100, Now: time.Now, Metrics: uncounted{}, Logger: slog.New(slog.DiscardHandler),
	}).Handler()
	invite := func(seconds uint32) *httptest.ResponseRecorder {
		body := fmt.Sprintf(`{"invitation": {"node": "d", "region": "a", "role": "edge", "address": "127.0.0.1:7410"}, "ttlSeconds": %d, "person": "ann"}`, seconds)
		req, answer := httptest.NewRequestWithContext(t.Context(), http.MethodPost, edgereelv1connect.TrustServiceInviteProcedure, strings.NewReader(body)), httptest.NewRecorder()
		req.Header.Set("Authorization", "Bearer "+admin)
		req.Header.Set("Content-Type", "application/json")
		handler.ServeHTTP(answer, req)
		return answer
	}

	for _, seconds := range []uint32{0, 901, math.MaxUint32} {
		answer := invite(seconds)
		if answer.Code != http.StatusBadRequest || !strings.Contains(answer.Body.String(), "1 s to 15 minutes") || len(c.view("a").Record().Invitations) != 0 {
			t.Errorf("%d s: status %d, %s", seconds, answer.Code, answer.Body)
		}
	}

	answer := invite(900)
	var res struct{ Token string }
	c.must(json.Unmarshal(answer.Body.Bytes(), &res))
	if _, err := s.Store.Verify(res.Token); err != nil {
		t.Fatalf("900 s: %v in %s", err, answer.Body)
	}
	c.passed = 15 * time.Minute
	if _, err := s.Store.Verify(res.Token); !errors.Is(err, token.ErrExpired) {
		t.Errorf("after 15 minutes: %v", err)
	}
}
