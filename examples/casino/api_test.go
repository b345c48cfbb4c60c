package main

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
)

func TestCall_ReportsTheEffectOfAllAttempts(t *testing.T) {
	for _, c := range []struct{ first, second, want string }{
		{"not_applied_retryable: no_leader: ", "not_applied: player_blocked: ", "not_applied: "},
		{"unknown: timeout: ", "not_applied: player_blocked: ", "unknown: "},
		{"unknown: timeout: ", "not_applied: reversed: ", "not_applied: "},
	} {
		var retried atomic.Bool
		node := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			message := c.first
			if retried.Swap(true) {
				message = c.second
			}
			w.WriteHeader(http.StatusBadRequest)
			if err := json.NewEncoder(w).Encode(object{"message": message}); err != nil {
				t.Error(err)
			}
		}))
		t.Cleanup(node.Close)
		api := &operatorAPI{Nodes: []struct{ API, Region string }{{API: node.Listener.Addr().String()}}, client: node.Client()}
		if err := api.call(t.Context(), "OperatorService/Deposit", nil, nil); err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestRun_RefusesAClusterThatIsNotDev(t *testing.T) {
	dir := t.TempDir()
	for _, want := range []string{"is not in the directory of a dev cluster", "is not a cluster file"} {
		if err := run(t.Context(), filepath.Join(dir, "dev.json"), "ann", 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if err := os.WriteFile(filepath.Join(dir, "dev.json"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
