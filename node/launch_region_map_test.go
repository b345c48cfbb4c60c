package node_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"testing"

	"github.com/edgereel/edgereel/web/pages"
)

func (c launchCluster) testRolesOfNodes(t *testing.T) {
	for node, want := range map[int]pages.Role{0: pages.Voter, launchEdge: pages.Edge} {
		cfg := c.configs[node]
		body, _ := c.getPage(t, node, cfg.Self().Browser+"/nodes.json", http.StatusOK)
		var m pages.RegionMap
		must(t, json.Unmarshal([]byte(body), &m))
		isSelf := func(n pages.Node) bool { return n.Name == cfg.Node && n.Role == want }
		if m.ServedBy != want || !slices.ContainsFunc(m.Nodes, isSelf) {
			t.Errorf("%s should have the role %s, but serves %s", cfg.Node, want, body)
		}
	}
}
