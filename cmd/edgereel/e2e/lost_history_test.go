//go:build unix

package e2e

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A v0.2.0 cluster loses a segment on every voter. It is upgraded, all its voters are
// replaced, and the segment is written off. Finally, a copy turns up.
func TestLong_LostSegment(t *testing.T) {
	tier.Long(t)
	h := startHostsOf(t, released.V020.Program(t), "raft: {snapshot_entries: 50, snapshot_check_ms: 500, trailing_entries: 50}\n")
	segment := func(node string, shard, firstSeq int) string {
		return h.path(node, "data", "journal", fmt.Sprintf("%08x", shard), fmt.Sprintf("%020d.seg", firstSeq))
	}
	// At least one of the three shards seals two segments.
	h.ok(h.run("play", "--game", "harbor-lines", "--rounds", "27000", "--players", "90"))
	shard := 1 + slices.IndexFunc([]int{1, 2, 3}, func(shard int) bool {
		_, err := os.Stat(segment("eu-1", shard, 8193))
		return err == nil
	})
	lost := readFile(t, segment("eu-1", shard, 1))
	for _, node := range founders {
		h.must(os.Remove(segment(node, shard, 1)))
	}
	await := func(code int, words, command string) {
		t.Helper()
		var r result
		poll.UntilOrReport(t, func() string { return fmt.Sprintln(command, "exits with", r.code, r.stdout, r.stderr) }, time.Minute, func() bool {
			r = h.run(strings.Fields(command)...)
			return r.code == code && strings.Contains(r.stdout, words)
		})
	}

	h.stopUpgradeStart()
	h.ok(h.run("cluster", "activate", "--approvals", "by-name"))
	for i, old := range founders {
		if i == 1 { // the first replacement may install a snapshot in the old format
			h.ok(h.run("play", "--game", "harbor-lines", "--rounds", "1500", "--players", "12"))
		}
		h.join(regionOf(old)+"-2", "voter", "--replace", old)
		h.end(old)
	}
	verify := fmt.Sprint("ledger verify --shard ", shard)
	await(0, "checked: sequences 4097 to", verify+" --from 4097")

	writeOff := fmt.Sprintf("ledger write-off --shard %d --from 1 --to 4096 --reason TEXT", shard)
	await(10, writeOff, "doctor")
	h.refused(h.run(strings.Fields(strings.Replace(writeOff, "4096", "8192", 1))...), "not_lost")
	h.ok(h.run(strings.Fields(writeOff)...))
	checkpoint := verify + " --checkpoint ledger.checkpoint"
	await(11, "checkpoint  saved", checkpoint)
	await(0, "sequences 1 to 4096, which were lost and written off", checkpoint)

	h.must(os.WriteFile(segment("us-2", shard, 1), lost, 0o600))
	h.end("us-2")
	h.start("us-2")
	await(0, "checked: sequences 1 to", verify)
}
