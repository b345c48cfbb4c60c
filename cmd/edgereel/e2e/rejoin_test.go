//go:build unix

package e2e

import (
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A service manager starts a node on its new disk before anybody has invited it.
func TestLostDiskStartedBeforeJoin(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	h := startHosts(t)
	loseDisk := func(logs string) []string {
		h.end("ap-1")
		h.must(os.RemoveAll(h.path("ap-1", "data")))
		h.start("ap-1")
		h.awaitLog("ap-1", logs)
		h.end("ap-1")
		return []string{"node", "join", h.invite("ap-1", "voter"), "--out", h.path("ap-1")}
	}
	// A founder has founded its groups once more, and takes itself for a voter.
	join := loseDisk("the disk was lost")
	h.refused(h.runAny(join...), "holds no ledger")
	h.must(os.RemoveAll(h.path("ap-1", "data")))
	h.ok(h.runAny(join...))
	h.admit("ap-1")

	// A node that had joined has written no log.
	h.ok(h.runAny(loseDisk("member changed")...))
	h.awaitVoters("eu-1", "us-1")
}

func TestEdgeBecomesVoter(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	h := startHosts(t)
	h.join("sa-1", "edge")
	h.end("sa-1")
	join := []string{"node", "join", h.invite("sa-1", "voter"), "--out", h.path("sa-1")}
	h.refused(h.runAny(join...), "remove that file")
	h.must(os.Remove(h.path("sa-1", "node.yaml")))
	h.refused(h.runAny(join...), "the keys of an edge")
	h.must(os.Remove(h.path("sa-1", "tokens.json")))
	h.must(os.Remove(h.path("sa-1", "directory.json")))
	h.ok(h.runAny(join...))
	// A second invitation does not keep out the host that has joined.
	spare := h.invite("sa-1", "voter")
	h.admit("sa-1")
	h.refused(h.runAny("node", "join", spare, "--out", h.path("other")), "invitation_ended")
}

func TestEdgeWithoutFounders(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	h := startHosts(t)
	for _, old := range founders {
		h.join(regionOf(old)+"-2", "voter", "--replace", old)
		h.end(old)
	}
	h.ok(h.run("studio", "releases", "comet-spins"))
	h.join("sa-e1", "edge")
	h.file = h.readFile()
	edge, err := h.reach("sa-e1").Node("sa-e1", h.file.OperatorToken)
	h.must(err)
	res, err := edge.Login(t.Context(), &edgereelv1.LoginRequest{})
	if err != nil || len(res.GetNodes()) != 4 {
		t.Errorf("the edge lists %v, %v", res.GetNodes(), err)
	}
	h.file.Nodes = slices.DeleteFunc(h.file.Nodes, func(n clusterfile.Node) bool { return n.Node != "sa-e1" })
	h.must(clusterfile.Write(h.file.Path, h.file))
	var r result
	poll.UntilOrReport(t, func() string { return r.stdout + r.stderr }, 15*time.Second, func() bool {
		r = h.run("studio", "releases", "comet-spins")
		return r.code == 0 && strings.Contains(r.stdout, "live")
	})
}

func TestJoinRecoveredCluster(t *testing.T) {
	tier.Long(t)
	t.Parallel()
	h := startHosts(t)
	h.rotate("seeds")
	for _, node := range founders {
		h.end(node)
	}
	file := h.path("eu-1", "node.yaml")
	h.ok(h.runAny("cluster", "recover", "--config", file, "--to", "prod-2", "--yes"))
	yaml, err := os.ReadFile(file)
	h.must(err)
	h.must(os.WriteFile(file, []byte(strings.Replace(string(yaml), "cluster: prod", "cluster: prod-2", 1)), 0o600))
	h.must(os.Mkdir(h.dir+"/ca.new", 0o700))
	write(t, h.dir+"/ca.new/notes", nil)
	h.ok(h.runAny("cluster", "certificate", "--config", file, "--authority", "prod/ca", "--new-authority"))
	h.must(os.Remove(h.dir + "/ca.new/notes")) // the command has left the user's directory alone
	h.ok(h.runAny("cluster", "issue-token", "acme", "--role", "operator,auditor,admin", "--config", file, "--into", "prod/cluster.json"))
	ca, err := os.ReadFile(h.dir + "/ca/ca.pem")
	h.must(err)
	h.must(os.WriteFile(h.dir+"/cluster-ca.pem", ca, 0o600))
	h.start("eu-1")
	h.awaitVoters("eu-1")
	h.must(os.RemoveAll(h.path("us-1")))
	h.join("us-1", "voter")
	h.join("ap-2", "voter")
	h.awaitVoters("eu-1", "us-1", "ap-2")
}
