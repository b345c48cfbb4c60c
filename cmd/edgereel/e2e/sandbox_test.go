//go:build unix

package e2e

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestLong_SandboxTopUp(t *testing.T) {
	tier.Long(t)
	c := startClusterOf(t, program(t), t.TempDir(), nil, "--seamless", "--no-reports")
	deposit := []string{"wallet", "deposit", "demo-eu", "--amount", "2500", "--transaction", "bank-1", "--reason", "test"}
	for range 2 {
		c.expectOutput(0, "bank-1 is booked at the sandbox casino: the amount is 25.00 EUR, and the balance is 1025.00 EUR", deposit...)
	}
	// Only the top-up pays for this stake.
	c.ask(new(any), "play", "--game", "harbor-lines", "--players", "1", "--stake", "102500", "--rounds", "1")
	c.expectOutput(1, "the stake is 0.25 EUR; game", "wallet", "free-rounds", "grant", "demo-eu", "--id", "g", "--expires", time.Now().AddDate(0, 0, 7).Format(time.DateOnly), "--game", "harbor-lines", "--stake", "25", "--rounds", "1", "--reason", "test")

	// A real cluster's file names no sandbox.
	c.file.Sandbox = clusterfile.Sandbox{}
	if err := clusterfile.Write(filepath.Join(c.dir, "cluster.json"), c.file); err != nil {
		t.Fatal(err)
	}
	c.expectOutput(1, "seamless_wallet", deposit...)
}
