package node_test

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/shards/datadir"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// The registry's only voter fails, while the shard keeps its quorum.
func TestAuditLog_RepairsWorkWithoutTheRegistry(t *testing.T) {
	tier.CI(t)
	withPods(t, 3, func(t *testing.T, p *pods) {
		lost := p.configs[2].Node
		for i := range 3 {
			p.configs[i].Registry.Voters = []string{lost}
		}
		p.start(t, 0, 1, 2)
		p.await(t, 0, http.StatusOK, "")
		nodes.AwaitReady(t, p.nodes...)
		must(t, p.nodes[2].Close())
		<-time.After(5 * time.Second) // virtual time, in which the shard elects a leader

		sre, err := p.issuer(t, cluster1, 0).Operator("sre", []string{token.RoleAdmin}, time.Hour)
		must(t, err)
		cluster := edgereelv1connect.NewClusterServiceClient(p.publicClient(0, sre))
		returns(t, "", edgereelv1connect.NewOperatorServiceClient(p.publicClient(0, sre)).SetOperator, &edgereelv1.SetOperatorRequest{Operator: "acme", SecondApprover: new(true)})
		returns(t, "", cluster.RemoveVoter, &edgereelv1.RemoveVoterRequest{Shard: 1, Node: lost})
		returns(t, "", cluster.Drain, &edgereelv1.DrainRequest{Node: p.configs[0].Node})
		doneMS := time.Now().UnixMilli()

		must(t, p.nodes[0].Close())
		must(t, os.WriteFile(filepath.Join(p.configs[0].Data, datadir.AuditDir, "0.json"), []byte("corrupt"), 0o600))
		<-time.After(time.Second)
		p.start(t, 0, 2)
		want := []string{"SetOperator requested", "SetOperator applied", "RemoveVoter requested", "RemoveVoter applied", "Drain requested", "Drain applied"}
		poll.Value(t, "the events, with the times of their calls", patience, func(context.Context) (got []string, err error) {
			for e := range p.nodes[2].Registry().State().Events(0) {
				if e.Actor == "sre" && e.AtMS <= doneMS {
					got = append(got, e.Action+" "+e.Outcome)
				}
			}
			if !slices.Equal(got, want) {
				err = fmt.Errorf("got %q, want %q", got, want)
			}
			return got, err
		})
	})
}
