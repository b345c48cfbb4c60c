//go:build unix

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// archiveKinds maps the name of each stored archive to its setting in storage.archive.
var archiveKinds = map[string]string{
	"archive-folder": "folder: ../../archive",
	"archive-target": "target: {url: ../../archive}",
}

// TestReleased_Archive reads history whose only copy is in an archive that v0.3.0 wrote.
// TestReleased_AgedCluster opens the archives of later releases.
func TestReleased_Archive(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	readArchives(t, released.V030)
}

// TestLong_ReleasedArchive is TestReleased_Archive for the later releases.
func TestLong_ReleasedArchive(t *testing.T) {
	tier.Long(t)
	released.Since(t, released.V040, readArchives)
}

func readArchives(t *testing.T, r released.Release) {
	stored := storedBy(r)
	// dev has no setting for an archive, so it only renews the certificates and tokens.
	dir, k := unpackFolder(t, stored.folder())
	h := &hosts{cluster: startCluster(t, dir)}
	h.stop()
	for kind, setting := range archiveKinds {
		t.Log("opening", kind)
		h.withArchive(stored.part(kind), setting, func() {
			h.expectReads(k.Reads)
			h.expectEvents(k.Events)
			h.ok(h.run("ledger", "verify"))
		})
	}
}

// writeArchives has a stopped dev cluster move its sealed segment to each kind of archive.
func writeArchives(h *hosts, stored storedData) {
	for kind, setting := range archiveKinds {
		h.withArchive(stored.folder(), setting+", after_hours: 0.0003", func() {
			poll.Until(h.t, "a node still has the sealed segment", time.Minute, func() bool {
				indexes, _ := filepath.Glob(h.path("*", "data", "journal", "*", "archived"))
				if len(indexes) == 0 {
					return false
				}
				local, _ := filepath.Glob(h.path("*", "data", "journal", filepath.Base(filepath.Dir(indexes[0])), fmt.Sprintf("%020d.seg", 1)))
				return len(local) == 0
			})
		})
		pack(h.t, stored.part(kind), h.dir, append([]string{"kept.json"}, transient...)...)
	}
}

// withArchive gives the nodes of a stopped dev cluster the data and the archive in a tarball,
// and runs them until use returns.
func (h *hosts) withArchive(tarball, setting string, use func()) {
	h.t.Helper()
	source, nodes := h.t.TempDir(), h.others("")
	unpack(h.t, tarball, source)
	replace := func(dir string) {
		h.must(os.MkdirAll(filepath.Join(source, dir), 0o700))
		h.must(os.RemoveAll(filepath.Join(h.dir, dir)))
		h.must(os.Rename(filepath.Join(source, dir), filepath.Join(h.dir, dir)))
	}
	replace("archive")
	replace("dev-backup")
	h.must(clusterfile.Write(h.file.Path, h.file))
	configs := map[string][]byte{}
	for _, node := range nodes {
		replace(filepath.Join("nodes", node, "data"))
		configs[node] = readFile(h.t, h.path(node, "node.yaml"))
		write(h.t, h.path(node, "node.yaml"), fmt.Appendf(nil, "%sstorage: {archive: {%s}}\n", configs[node], setting))
		h.start(node)
	}
	for _, node := range nodes {
		h.awaitLog(node, "node started")
	}
	h.awaitVoters(nodes...)
	use()
	for _, node := range nodes {
		h.end(node)
		write(h.t, h.path(node, "node.yaml"), configs[node])
	}
}
