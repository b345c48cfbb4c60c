package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

var (
	plannedNode = regexp.MustCompile(`node: ([\w-]+),.*address: "([^"]+)"`)
	lineOfNode  = regexp.MustCompile(`(?m)^edgereel node [^&\n]*prod/nodes/([\w-]+)/[^&\n]*`)
)

// The manual's "Create a cluster", with a network namespace and a working folder for each host. A
// command that names a node's folder is typed on its host, any other by the administrators.
func TestLong_BeginOnThreeHosts(t *testing.T) {
	tier.Long(t)
	bin, hub := program(t), newHub(t)
	section := manualSection(t, "Create a cluster")
	admin, hosts, readers := newReader(t, bin), map[string]netHost{}, map[string]*reader{}
	for i, n := range plannedNode.FindAllStringSubmatch(section, -1) {
		ip := fmt.Sprint("192.0.2.", 11+i)
		section = strings.ReplaceAll(section, n[2], ip+":7443")
		hosts[n[1]], readers[n[1]] = hub.connect(ip), newReader(t, bin)
	}
	blocks, err := markedBlocks([]byte(section))
	if err != nil || len(hosts) != 3 || len(blocks) < 3 || !strings.Contains(blocks[len(blocks)-1].script, "edgereel doctor") {
		t.Fatalf("%d hosts and %d blocks, want three hosts and doctor at the end: %v", len(hosts), len(blocks), err)
	}

	began := time.Now()
	succeeds(t, hub.launch(admin.command(blocks[0])))
	for name, r := range readers {
		folder := filepath.Join("prod", "nodes", name)
		in(t, r.home, "mkdir", "-p", filepath.Dir(folder))
		if err := os.Rename(filepath.Join(admin.home, folder), filepath.Join(r.home, folder)); err != nil {
			t.Fatal(err)
		}
	}
	for _, b := range append(blocks[1:], firstPlayers) {
		var typed []*process
		for _, line := range lineOfNode.FindAllStringSubmatch(b.script, -1) {
			typed = append(typed, hosts[line[1]].launch(readers[line[1]].command(block{kind: b.kind, script: line[0]})))
		}
		if len(typed) == 0 {
			typed = append(typed, hub.launch(admin.command(b)))
		}
		for _, p := range typed {
			if b.kind != "node" {
				succeeds(t, p)
				continue
			}
			said := func() string { return p.stdout.String() + p.stderr.String() }
			poll.UntilOrReport(t, said, time.Minute, func() bool { return strings.Contains(said(), `"msg":"node started"`) })
		}
	}
	t.Logf("the first rounds are settled %.1f s after the first command; the target is 60 s", time.Since(began).Seconds())
}
