package e2e

import (
	"bufio"
	"cmp"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

const (
	// bookBytes is what a book takes in the table, like a bonus of a cluster-pays game.
	bookBytes     = 3 << 10
	tableSettings = "limits: {rtp_margin: \"0.25\"}\n"
)

// tableTrial takes one table through its life, and records the peak memory of each process.
type tableTrial struct {
	*hosts
	digest  string
	bytes   int64
	peakMiB map[string]int
}

func TestLargeTable(t *testing.T) {
	tier.Long(t)
	tryTable(t, 40)
}

// EDGEREEL_TABLE_MIB sets the two sizes. The test needs eight times the larger one on disk.
func TestLong_LargeTableMemory(t *testing.T) {
	tier.Long(t)
	var sizesMiB [2]int
	if _, err := fmt.Sscanf(cmp.Or(os.Getenv("EDGEREEL_TABLE_MIB"), "100,600"), "%d,%d", &sizesMiB[0], &sizesMiB[1]); err != nil {
		t.Fatalf("EDGEREEL_TABLE_MIB must be like 200,2048: %v", err)
	}
	var peaks [2]map[string]int
	for i, size := range sizesMiB {
		t.Run(strconv.Itoa(size), func(t *testing.T) { peaks[i] = tryTable(t, size) })
	}
	for name, large := range peaks[1] {
		if small, measured := peaks[0][name]; measured && large-small > (sizesMiB[1]-sizesMiB[0])/4 {
			t.Errorf("the peak memory of %s grew from %d to %d MiB", name, small, large)
		}
	}
}

func tryTable(t *testing.T, sizeMiB int) map[string]int {
	t.Helper()
	keys, target := &cluster{t: t, bin: program(t), home: t.TempDir()}, t.TempDir()
	identity := filepath.Join(keys.home, "key.txt")
	recipient := strings.TrimSpace(keys.runAny("backup", "keygen", "--out", identity).stdout)
	x := newTableTrial(startHostsOf(t, program(t), tableSettings+fmt.Sprintf("backup: {target: {url: %q}, recipients: [%s]}\n", target, recipient)), sizeMiB)
	x.measure("check", "studio", "check", "big.table", "--par", "big.par.json", "--rounds", "2e4")
	x.pushWithInterruption()
	x.goLive()
	x.measure("play", "play", "--game", "big", "--rounds", "300", "--players", "6", "--cluster", x.clusterFile())
	leader := x.playOnCorruptCopy()
	// A large table is still being replaced, which the replay must wait for.
	if out := x.measure("ledger verify", "ledger", "verify", "--module", "big.table", "--json", "--cluster", x.clusterFile()).stdout; !strings.Contains(out, `"other_modules":0`) {
		t.Errorf("some steps were not replayed with the table: %s", out)
	}
	x.awaitLoaded(leader, 2)
	poll.Until(t, "the table is not in the backup", 20*time.Minute, func() bool {
		found, _ := filepath.Glob(filepath.Join(target, "*", "*", "blobs", x.digest+".json"))
		return len(found) > 0 && strings.Count(x.runAny("backup", "list", "--target", target).stdout, " complete") == x.shards+1
	})
	x.measure("backup drill", "backup", "drill", "--target", target, "--identity", identity)
	return x.peakMiB
}

// newTableTrial imports big.table. Its books are random text, which comes through a pipe.
func newTableTrial(h *hosts, sizeMiB int) *tableTrial {
	x, books, dir := &tableTrial{hosts: h, peakMiB: map[string]int{}}, sizeMiB<<20/bookBytes, h.t.TempDir()
	var weights []byte
	for id := range books {
		weights = fmt.Appendf(weights, "%d,1000,%d\n", id, id%2*190)
	}
	h.must(errors.Join(
		os.WriteFile(filepath.Join(dir, "index.json"), []byte(`{"modes":[{"name":"BASE","cost":1,"events":"books","weights":"weights"}]}`), 0o600),
		os.WriteFile(filepath.Join(dir, "weights"), weights, 0o600), syscall.Mkfifo(filepath.Join(dir, "books"), 0o600)))
	written := make(chan error, 1)
	go func() { written <- writeBooks(filepath.Join(dir, "books"), books) }()
	var report struct {
		Digest string `json:"module_digest"`
		Bytes  int64
	}
	h.must(json.Unmarshal([]byte(x.measure("import", "studio", "import", "stake-engine", dir, "--id", "big", "--hold-wins", "--json").stdout), &report))
	h.must(<-written)
	x.digest, x.bytes = report.Digest, report.Bytes
	h.ok(h.runAny("studio", "keys", "new", "--out", "reels.key"))
	h.studio("keys", "add", "--public", "reels.key.pub", "--studio", "reels", "--person", "root")
	return x
}

func writeBooks(path string, books int) error {
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	w, random, board := bufio.NewWriterSize(f, 1<<16), rand.NewChaCha8([32]byte{}), make([]byte, bookBytes-100)
	for id := range books {
		_, _ = random.Read(board)
		fmt.Fprintf(w, `{"id":%d,"payoutMultiplier":%d,"events":[{"board":"%s"}]}`+"\n", id, id%2*190, base64.StdEncoding.EncodeToString(board))
	}
	return errors.Join(w.Flush(), f.Close())
}

func (x *tableTrial) clusterFile() string { return filepath.Join(x.dir, "cluster.json") }

// pushArgs returns the command that pushes the table through one node, with a studio's token.
func (x *tableTrial) pushArgs(node string) []string {
	x.file = x.readFile()
	file, path := *x.file, filepath.Join(x.dir, "studio.json")
	file.Nodes = append(file.Nodes[:0:0], x.node(node))
	file.OperatorToken, file.StudioToken = "", x.ok(x.run("cluster", "issue-token", "ann", "--role", "studio", "--studio", "reels"))
	content, err := json.Marshal(file)
	x.must(errors.Join(err, os.WriteFile(path, content, 0o600)))
	return []string{"studio", "push", "big.table", "--par", "big.par.json", "--key", "reels.key", "--studio", "reels", "--person", "ann", "--cluster", path}
}

// pushWithInterruption kills a push through an edge, and repeats it.
func (x *tableTrial) pushWithInterruption() {
	const edge = "eu-e1"
	x.join(edge, "edge")
	args := x.pushArgs(edge)
	first := launch(x.t, x.command(args...), syscall.SIGKILL)
	poll.UntilOrReport(x.t, first.stderr.String, 20*time.Minute, func() bool {
		partial, _ := filepath.Glob(x.path("*", "data", "blobs", "partial", x.digest+".*"))
		info, err := os.Stat(cmp.Or(partial...))
		return err == nil && info.Size() > x.bytes/4 || first.ended()
	})
	first.end(x.t, syscall.SIGKILL)
	_, progress, _ := strings.Cut(x.measure("push", args...).stderr, "\n") // the first line names the cluster
	var fromMiB int64
	if _, err := fmt.Sscanf(progress, "upload, %d of", &fromMiB); err != nil || fromMiB < x.bytes/4>>20 {
		x.t.Errorf("the push did not resume:\n%s", progress)
	}
}

func (x *tableTrial) goLive() {
	x.studio("approve", "big@1.0.0", "--person", "bob", "--reason", "new game")
	for _, node := range founders {
		x.awaitLoaded(node, 1)
	}
	x.studio("promote", "big@1.0.0", "--wait", "--person", "bob", "--reason", "new game")
}

func (x *tableTrial) awaitLoaded(node string, times int) {
	poll.Until(x.t, node+" has not loaded the table", 20*time.Minute, func() bool {
		loaded := 0
		for line := range strings.Lines(string(readFile(x.t, x.logFile(node)))) {
			if strings.Contains(line, "game loaded") && strings.Contains(line, x.digest) {
				loaded++
			}
		}
		return loaded >= times
	})
}

// playOnCorruptCopy truncates the file of a player's leader between two rounds, and returns
// that node.
func (x *tableTrial) playOnCorruptCopy() string {
	x.client, x.file.Nodes = x.reach(founders...), append(x.file.Nodes[:0:0], x.node(founders[0]))
	session, err := x.newSeats(1)[0].player.Sit(x.t.Context(), "big", "mine")
	x.must(err)
	before := x.playHeldWins(session, 500_000)
	leader, began := before.GetPosition().GetNode(), time.Now()
	x.must(os.Truncate(x.path(leader, "data", "blobs", x.digest[:2], x.digest), 1<<10))
	x.playHeldWins(session, before.GetBalanceMinor())
	x.t.Logf("play on a corrupt copy took %.1f s", time.Since(began).Seconds())
	return leader
}

// playHeldWins checks that a win reaches the balance only when it is collected.
func (x *tableTrial) playHeldWins(session *client.Session, balance int64) (played *edgereelv1.PlayResponse) {
	const collect = 3
	ctx := x.t.Context()
	var err error
	for wins := 0; wins < 3; {
		played, err = session.Play(ctx, client.Bet{Mode: "base", StakeMinor: 100})
		x.must(err)
		var shown struct{ PayoutMultiplier int64 }
		x.must(json.Unmarshal(played.GetPresentation(), &shown))
		if balance -= 100; played.GetBalanceMinor() != balance || played.GetRoundOpen() != (shown.PayoutMultiplier > 0) {
			x.t.Fatalf("want a balance of %d: {%v}", balance, played)
		}
		if played.GetRoundOpen() {
			wins, balance = wins+1, balance+shown.PayoutMultiplier
			if played, err = session.Play(ctx, client.Bet{Action: collect}); err != nil || played.GetBalanceMinor() != balance {
				x.t.Fatalf("want a balance of %d after collect: {%v}, %v", balance, played, err)
			}
		}
	}
	return played
}

// measure runs a command that must succeed. It samples the kernel's high-water mark, because
// a child's rusage starts at that of its parent.
func (x *tableTrial) measure(name string, args ...string) result {
	x.t.Helper()
	began, p := time.Now(), launch(x.t, x.command(args...), syscall.SIGKILL)
	for !p.await(100 * time.Millisecond) {
		x.sample(name, strconv.Itoa(p.pid()))
		for _, node := range founders {
			pid := strconv.Itoa(x.hand[node].pid())
			x.sample("voter", pid)
			lists, _ := filepath.Glob("/proc/" + pid + "/task/*/children")
			for _, list := range lists {
				children, _ := os.ReadFile(list)
				for child := range strings.FieldsSeq(string(children)) {
					if line, _ := os.ReadFile("/proc/" + child + "/cmdline"); strings.Contains(string(line), "gate-child") {
						x.sample("cluster check", child)
					}
				}
			}
		}
	}
	r := result{p.code(), p.stdout.String(), p.stderr.String()}
	x.ok(r)
	cpu := p.cmd.ProcessState.UserTime() + p.cmd.ProcessState.SystemTime()
	x.t.Logf("%s took %.0f s, and %.0f s of CPU time; peak MiB so far: %v", name, time.Since(began).Seconds(), cpu.Seconds(), x.peakMiB)
	return r
}

func (x *tableTrial) sample(name, pid string) {
	status, _ := os.ReadFile("/proc/" + pid + "/status") // the process may have exited
	_, line, _ := strings.Cut(string(status), "VmHWM:")
	var kiB int
	if _, err := fmt.Sscan(line, &kiB); err == nil {
		x.peakMiB[name] = max(x.peakMiB[name], kiB>>10)
	}
}
