package sim

import (
	"errors"
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/recovery/rebuild"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage/memfs"
	"github.com/edgereel/edgereel/testkit/tier"
)

// An edge keeps the registry only in memory. With four or more areas, some have no voter of the
// registry. Here the area's only one is down.
func TestAreas_EdgeStartsWithoutAVoterOfTheRegistry(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Areas: 2}, func(w *areaWorld) {
			const registryVoter = 3
			edge := w.joinEdge("us-central")
			w.cutOff(true, 1)
			w.Kill(0, registryVoter)
			w.must(w.start(w.ctx, edge, false))
			defer w.kill(0, edge)
			for began := time.Now(); !edge.Node.RegistryActivated(); wait.For(w.ctx, time.Second) {
				if time.Since(began) > time.Minute {
					t.Fatal("the edge has not got the registry from the voters of its area")
				}
			}
		})
	})
}

// joinEdge writes the files of an edge, without starting it.
func (w *areaWorld) joinEdge(region string) *Member {
	w.t.Helper()
	m := &Member{Name: region + "-edge", Region: region, logs: memfs.New(), crashes: rand.New(rand.NewPCG(1, 1))}
	address, reach := netip.AddrPortFrom(w.addHost(m.Name, region), meshPort).String(), w.connect("eu-west")
	admin, err := reach.Node(w.members[0].Name, w.operatorToken)
	w.must(err)
	invitation, err := admin.Invite(w.ctx, &edgereelv1.InviteRequest{
		Invitation: &edgereelv1.Invitation{Node: m.Name, Region: region, Role: "edge", Address: address}, TtlSeconds: 600, Person: "test",
	})
	w.must(err)
	invited, err := reach.Node(w.members[0].Name, invitation.GetToken())
	w.must(err)
	host := keystore.Host{Folder: provision.Folder(w.cfg.Dir).Node(m.Name), Cluster: clusterName, Node: m.Name, LastIndex: rebuild.LastIndex}
	_, err = host.Join(func(req *edgereelv1.JoinRequest) (*edgereelv1.JoinResponse, error) { return invited.Join(w.ctx, req) })
	w.must(err)
	m.config, err = config.LoadWith(host.Config(), nil)
	w.must(err)
	w.await("every voter knows the edge", func() error {
		statuses := w.Statuses()
		for _, s := range statuses {
			if s.GetRegistry().GetRegistrySeq() != statuses[0].GetRegistry().GetRegistrySeq() {
				return errors.New(s.GetNode() + " is behind")
			}
		}
		return nil
	})
	return m
}
