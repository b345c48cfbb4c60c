//go:build unix

package e2e

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/testkit/poll"
)

// lineageRow is one cluster in the lineage of `backup list`.
type lineageRow struct {
	Cluster    string `json:"cluster"`
	Parent     string `json:"parent"`
	Role       string `json:"role"`
	PointMS    int64  `json:"point_ms"`
	ReplacedBy string `json:"replaced_by"`
}

// writeLineage restores a dev cluster as a copy and as a mistaken takeover, which the dev
// cluster then replaces. It waits until the voters have stored the records.
func writeLineage(h *hosts) []lineageRow {
	h.ok(h.run("backup", "now"))
	planHosts(h.t, h.bin, "staging").restoreFrom(h.dir, "--as", "copy")
	planHosts(h.t, h.bin, "mistake").restoreFrom(h.dir)
	status, err := h.nodes["eu-west-1"].Status(h.t.Context())
	h.must(err)
	h.onBackup(h.dir, "declare", status.GetCluster(), "--as", "takeover", "--allow-known-seeds", "--yes")
	for _, node := range h.others("") {
		poll.Until(h.t, node+" has not stored the lineage", time.Minute, func() bool {
			tree, err := lineage.Load(h.path(node, "data"))
			return err == nil && tree.CopyOf("staging") != "" && tree.ReplacedBy("mistake") != ""
		})
	}
	return h.listLineage(h.dir)
}

// listLineage returns the lineage in the backup target of the cluster in dir.
func (h *hosts) listLineage(dir string) []lineageRow {
	var listed struct{ Lineage []lineageRow }
	_ = json.Unmarshal([]byte(h.runAny("backup", "list", "--target", devBackup(dir), "--json").stdout), &listed) // a target without a backup has none
	return listed.Lineage
}

// expectLineage waits until the backup target of the cluster in dir lists what writeLineage recorded.
func (h *hosts) expectLineage(dir string, want []lineageRow) {
	h.t.Helper()
	for _, role := range []string{"takeover", "copy"} {
		if !slices.ContainsFunc(want, func(r lineageRow) bool { return r.Role == role }) {
			h.t.Fatalf("the recorded lineage %+v lacks the role %s", want, role)
		}
	}
	var got []lineageRow
	poll.UntilOrReport(h.t, func() string { return fmt.Sprintf("the lineage is %+v, want %+v", got, want) }, time.Minute, func() bool {
		got = h.listLineage(dir)
		return !slices.ContainsFunc(want, func(r lineageRow) bool { return !slices.Contains(got, r) })
	})
}
