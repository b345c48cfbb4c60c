package hostcheck

import (
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/tier"
)

// hosts are three nodes on free ports of loopback, none of them started.
func hosts(t *testing.T) []config.Config {
	t.Helper()
	port, err := provision.FreePorts(6)
	if err != nil {
		t.Fatal(err)
	}
	at := func(i int) string { return net.JoinHostPort(provision.Loopback, strconv.Itoa(port+i)) }
	plan := provision.Plan{Cluster: "prod", Shards: 1, Apart: true}
	for i, name := range []string{"eu-1", "us-1", "ap-1"} {
		plan.Nodes = append(plan.Nodes, provision.Node{
			Peer: config.Peer{Node: name, Region: name[:2], Mesh: at(2 * i), Public: at(2 * i)},
			Config: config.Config{
				Addresses: config.Addresses{Public: at(2 * i), Admin: at(2*i + 1)}, Operators: []config.Operator{{ID: "acme", Jurisdiction: "MT"}},
			},
		})
	}
	made, err := provision.Prepare(provision.Folder(t.TempDir()), plan, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	var all []config.Config
	for _, n := range plan.Nodes {
		cfg, err := config.LoadWith(made.Config(n.Node), nil)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, cfg)
	}
	return all
}

func find(t *testing.T, all []finding.Finding, check string) finding.Finding {
	t.Helper()
	for _, f := range all {
		if f.Check == check {
			if (f.State == finding.Fine) != (f.Do == "") {
				t.Errorf("%s is %s, and to do is %q", check, f.State, f.Do)
			}
			return f
		}
	}
	t.Fatalf("nothing is said of %s in %v", check, all)
	return finding.Finding{}
}

// Before the first start the hosts find each other.
func TestRun_NewCluster(t *testing.T) {
	tier.CI(t)
	all := hosts(t)
	found := make([][]finding.Finding, len(all))
	var work sync.WaitGroup
	for i, cfg := range all {
		work.Go(func() { found[i] = Run(t.Context(), cfg, time.Minute) })
	}
	work.Wait()
	for i, cfg := range all {
		for _, check := range []string{"certificate", "keys", "disk speed", "addresses"} {
			if f := find(t, found[i], check); f.State == finding.Failed {
				t.Errorf("%s: %+v", cfg.Node, f)
			}
		}
		for _, other := range all {
			if other.Node == cfg.Node {
				continue
			}
			if f := find(t, found[i], "node "+other.Node); f.State != finding.Fine {
				t.Errorf("%s: %+v", cfg.Node, f)
			}
		}
		if entries, err := os.ReadDir(dataFolder(cfg.Data)); err != nil || strings.Contains(entries[0].Name(), "check") {
			t.Errorf("the check left something: %v, %v", entries, err)
		}
	}
}

// What is wrong is named, and nothing else is.
func TestRun_Trouble(t *testing.T) {
	tier.CI(t)
	for _, c := range []struct {
		name, check, says string
		harm              func(t *testing.T, own, other *config.Config)
	}{
		{"a certificate that others can read the key of", "certificate", "chmod", func(t *testing.T, own, _ *config.Config) {
			if err := os.Chmod(own.Identity.Key, 0o644); err != nil {
				t.Fatal(err)
			}
		}},
		{"another node's certificate", "certificate", "us-1", func(_ *testing.T, own, other *config.Config) { own.Identity = other.Identity }},
		{"no seed keys", "keys", "seeds", func(t *testing.T, own, _ *config.Config) {
			if err := os.Remove(own.Keys.Seeds); err != nil {
				t.Fatal(err)
			}
		}},
		{"a port in use", "addresses", "in use", func(t *testing.T, own, _ *config.Config) {
			l, err := net.Listen("tcp", own.Addresses.Public)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = l.Close() })
		}},
		{"a host without a node", "node us-1", "does not respond on UDP", func(*testing.T, *config.Config, *config.Config) {}},
	} {
		t.Run(c.name, func(t *testing.T) {
			all := hosts(t)
			c.harm(t, &all[0], &all[1])
			found := Run(t.Context(), all[0], 100*time.Millisecond)
			if f := find(t, found, c.check); f.State != finding.Failed || !strings.Contains(f.Says, c.says) {
				t.Errorf("%s: %s: %s", f.Check, f.State, f.Says)
			}
			for _, f := range found {
				if f.State == finding.Failed && f.Check != c.check && !strings.HasPrefix(f.Check, "node ") {
					t.Errorf("%s failed too: %s", f.Check, f.Says)
				}
			}
		})
	}
}
