package experiment

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/chaos/scenario"
)

func TestConnectExisting_RefusesSeamlessPlayers(t *testing.T) {
	s, _, err := scenario.Ready("seamless-wallet")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := connectExisting(t.Context(), Config{Scenario: s}, Existing{}); err == nil || !strings.Contains(err.Error(), "load.seamless") {
		t.Errorf("got %v", err)
	}
}
