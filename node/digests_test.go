package node_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/testkit/poll"
)

func TestDigests_VotersAndEdgesReachTheAuditLog(t *testing.T) {
	withPods(t, 1, func(t *testing.T, p *pods) {
		const voter, edge = 0, 1
		p.binary = filepath.Join(t.TempDir(), "edgereel")
		must(t, os.WriteFile(p.binary, []byte("certified"), 0o600))
		binary := fmt.Sprintf("%x", sha256.Sum256([]byte("certified")))
		expectRecords := func(node, want int) {
			t.Helper()
			poll.Value(t, "the records", patience, func(context.Context) (got int, err error) {
				for e := range p.nodes[voter].Registry().State().Events(0) {
					if e.Action == registry.ActionNodeDigests && e.Node == p.configs[node].Node && strings.HasPrefix(e.About, "binary="+binary) {
						got++
					}
				}
				if got != want {
					err = fmt.Errorf("node %d has %d, want %d", node, got, want)
				}
				return got, err
			})
		}
		p.start(t, edge, voter) // the edge starts without a registry
		for _, node := range []int{voter, edge} {
			expectRecords(node, 1)
			if got := returns(t, "", p.nodes[node].Status, &edgereelv1.StatusRequest{}).GetDigests(); got.GetBinary() != binary {
				t.Errorf("the status of node %d has %v", node, got)
			}
		}
		p.nodes[voter].SettingsReloaded("not a digest")
		for i := range 15 {
			p.nodes[edge].SettingsReloaded(fmt.Sprintf("%064x", i))
			<-time.After(time.Second)
		}
		expectRecords(edge, 10)
		expectRecords(voter, 1)
	})
}
