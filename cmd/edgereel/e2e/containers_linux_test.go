package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// site is where a release is installed as the manual says: a network of the test's own, the
// administrators' folder with the release and `prod` in it, and a podman with its own storage.
type site struct {
	t     *testing.T
	hub   netHost
	admin *reader
	// podman is the folder of its storage and settings.
	podman string
	// blocks are those of the manual's "Run as a service".
	blocks []string
}

var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```")

// manualSection gives a section of docs/operate/install.md.
func manualSection(t *testing.T, title string) string {
	t.Helper()
	return guideSection(t, "operate/install.md", title)
}

// newSite releases the last commit, and makes a cluster of the manual's plan. addressOf may
// move a node.
func newSite(t *testing.T, addressOf func(s *site, node, planned string) string) *site {
	t.Helper()
	tier.Long(t)
	if _, err := exec.LookPath("podman"); err != nil || runtime.GOARCH != "amd64" {
		lacking(t, "needs amd64 and podman: run deploy/image/install.sh")
	}
	s, source := &site{t: t, hub: newHub(t)}, t.TempDir()
	inputs.Unknown() // the test builds the last commit
	in(t, filepath.Join("..", "..", ".."), "git", "clone", "-q", ".", source)
	in(t, source, "deploy/release.sh", "amd64")
	in(t, source, "tar", "-xf", "dist/edgereel-"+programRelease+"-linux-amd64.tar.gz")
	s.admin = newReader(t, filepath.Join(source, "edgereel-"+programRelease+"-linux-amd64", "edgereel"))
	in(t, source, "cp", "-r", "dist/.", s.admin.home)
	s.ownPodman()

	begin := manualSection(t, "Create a cluster")
	for _, n := range plannedNode.FindAllStringSubmatch(begin, -1) {
		begin = strings.ReplaceAll(begin, n[2], addressOf(s, n[1], n[2]))
	}
	s.sh(shellBlock.FindStringSubmatch(begin)[1])
	s.sh(`for file in prod/nodes/*/node.yaml; do echo 'limits: {rtp_margin: "0.1"}' >>"$file"; done`) // a push is checked in seconds
	s.sh(`mkdir -p backups; edgereel backup keygen --out backup-key.txt
for file in prod/nodes/*/node.yaml; do
	echo "backup: {target: {url: /var/backups/edgereel}, recipients: [$(grep -o 'age1[a-z0-9]*' backup-key.txt)]}" >>"$file"
done`)
	s.admin.env = append(s.admin.env, "EDGEREEL_CLUSTER="+filepath.Join(s.admin.home, "prod", "cluster.json"))
	for _, b := range shellBlock.FindAllStringSubmatch(manualSection(t, "Run as a service"), -1) {
		s.blocks = append(s.blocks, b[1])
	}
	if len(s.blocks) != 2 {
		t.Fatalf("the manual has %d blocks, want one for systemd and one for containers", len(s.blocks))
	}
	return s
}

// ownPodman keeps containers and images apart from the machine's, and removes them at the end.
// The limits are those that a machine inside a container may still grant.
func (s *site) ownPodman() {
	s.t.Helper()
	dir, err := os.MkdirTemp("/tmp", "podman") // the name of a test is too long for its sockets
	if err != nil {
		s.t.Fatal(err)
	}
	s.podman = dir
	s.write(filepath.Join(dir, "storage.conf"), fmt.Sprintf("[storage]\ndriver = \"vfs\"\ngraphroot = \"%s/root\"\nrunroot = \"%[1]s/run\"\n", dir))
	s.write(filepath.Join(dir, "containers.conf"), fmt.Sprintf(`[containers]
default_ulimits = ["nofile=20000:20000", "nproc=1024:1024"]
log_driver = "k8s-file"
[engine]
runtime = "runc"
cgroup_manager = "cgroupfs"
events_logger = "none"
tmp_dir = "%s/tmp"
`, dir))
	s.admin.env = append(s.admin.env, "CONTAINERS_STORAGE_CONF="+dir+"/storage.conf", "CONTAINERS_CONF="+dir+"/containers.conf")
	s.t.Cleanup(func() {
		remove := s.admin.command(block{script: "podman rm --all --force --time 0"})
		if out, err := remove.CombinedOutput(); err != nil {
			s.t.Errorf("containers are left: %v\n%s", err, out)
			return
		}
		// Podman cleans up after each container in a process of its own, which may still write.
		poll.Until(s.t, dir+" is left", time.Minute, func() bool { return os.RemoveAll(dir) == nil })
	})
}

func (s *site) write(path, text string) {
	s.t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		s.t.Fatal(err)
	}
}

// sh has the administrators type a script, and gives what it printed.
func (s *site) sh(script string) string {
	s.t.Helper()
	return strings.TrimSpace(succeeds(s.t, s.hub.launch(s.admin.command(block{script: script}))))
}

// await repeats a script until it ends with 0. If it never does, why is run to say more.
func (s *site) await(script, why string) {
	s.t.Helper()
	poll.UntilOrReport(s.t, func() string { return script + "\n" + s.sh(why+" 2>&1 || true") }, 2*time.Minute, func() bool {
		p := s.hub.launch(s.admin.command(block{script: script}))
		return p.await(time.Minute) && p.code() == 0
	})
}

// playAndPush does what needs most of a host: games are compiled, and a pushed one is
// checked in a process of its own.
func (s *site) playAndPush() {
	s.t.Helper()
	s.sh(`edgereel play --game comet-spins --rounds 20
cd cmd/edgereel/e2e/testdata/release
edgereel studio keys new --out "$HOME/acme.key"
edgereel studio keys add --studio edgereel --public "$HOME/acme.key.pub" --person Ben
edgereel studio push comet-spins-1.1.0.wasm --par comet-spins-1.1.0.json --key "$HOME/acme.key" --studio edgereel --person Ann --rounds 3e4`)
}

// cached is the path of something that deploy/image/install.sh puts into the user's cache.
func cached(t *testing.T, names ...string) string {
	t.Helper()
	cache, err := os.UserCacheDir()
	path := filepath.Join(append([]string{cache, "edgereel"}, names...)...)
	if _, missing := os.Stat(path); err != nil || missing != nil {
		lacking(t, "there is no %s: run deploy/image/install.sh hosts", path)
	}
	return path
}

const drillPassed = "edgereel doctor | grep '^fine *restore drill'"

// The compose file runs three regions from the image, and their ledger outlives the containers.
func TestLong_Compose(t *testing.T) {
	s := newSite(t, func(_ *site, _, planned string) string { return planned })
	s.write(filepath.Join(s.admin.home, "limits.yaml"), `x-limits: &limits {ulimits: {nofile: 20000, nproc: 1024, core: 0}}
services: {eu-west-1: *limits, us-east-1: *limits, ap-south-1: *limits, analytics: *limits}
`)
	// Compose speaks to podman as it does to Docker, but cannot have it build.
	socket := filepath.Join(s.podman, "socket")
	s.hub.launch(s.admin.command(block{kind: "node", script: "podman system service --time 0 unix://" + socket}))
	s.admin.env = append(s.admin.env, "DOCKER_HOST=unix://"+socket)
	compose := cached(t, "compose", "bin", "docker-compose") + " -f compose.yaml -f ../limits.yaml"
	again := "cd edgereel-" + programRelease + "-linux-amd64; EDGEREEL_USER=0:0 " + compose
	const logs = "podman ps --all; podman logs --tail 10 edgereel-eu-west-1-1"
	s.await("test -S "+socket, logs)
	s.sh("tar -xf edgereel-" + programRelease + "-linux-amd64.tar.gz; cd edgereel-" + programRelease + "-linux-amd64; podman build --file image/Containerfile --tag edgereel .")
	s.sh(strings.Replace(s.blocks[1], "docker compose up", compose+" up --detach --no-build --pull never", 1))
	s.await("edgereel play --game comet-spins --rounds 1", logs)
	s.playAndPush()
	s.sh("podman kill edgereel-eu-west-1-1; edgereel play --game comet-spins --rounds 20 --history h.jsonl")
	s.sh(again + " down")
	s.admin.env = append(s.admin.env, "BACKUP_DIR="+filepath.Join(s.admin.home, "backups"))
	again += " -f compose.backup.yaml"
	s.sh(again + " up --detach --no-build --pull never")
	s.await("edgereel ledger verify --history h.jsonl", logs)
	s.await("edgereel backup now", logs)
	s.write(filepath.Join(s.admin.home, "drill.yaml"), "services: {drill: {ulimits: {nofile: 20000, nproc: 1024}}}")
	s.sh("cp backup-key.txt edgereel-" + programRelease + "-linux-amd64; " + again + " -f ../drill.yaml run --detach --name drill drill")
	s.sh(`code=$(podman wait drill); podman logs drill; exit "$code"`)
	s.await(drillPassed, "edgereel doctor")

	s.sh("cd edgereel-" + programRelease + "-linux-amd64\n" + analyticsBlock(t, 0) + "for node in prod/nodes/*; do\n" + relayReports("$node", "") + "\ndone")
	s.sh(again + " down")
	s.sh(strings.NewReplacer("docker compose", again, "--detach", "--detach --no-build --pull never").Replace(analyticsBlock(t, 2)))
	s.await(revenueIsReported, "podman logs edgereel-analytics-1; edgereel report revenue")
}

// The Debian package runs three hosts under a real systemd, with all that the unit forbids.
func TestLong_Service(t *testing.T) {
	tier.Long(t)
	debian := cached(t, "debian")
	var nodes []string
	s := newSite(t, func(s *site, node, _ string) string {
		ip := fmt.Sprint("192.0.2.", 11+len(nodes))
		nodes = append(nodes, node)
		// systemd needs SYS_ADMIN to give a service the mounts and limits that its unit asks for.
		s.sh(fmt.Sprintf(`mkdir -p -m 777 backups; podman run --detach --name %s --systemd always --cap-add SYS_ADMIN --network ns:/proc/%d/ns/net \
			--volume "$HOME:/admin:ro" --volume "$HOME/backups:/var/backups/edgereel" --rootfs %s:O /lib/systemd/systemd`, node, s.hub.connect(ip).holder.pid(), debian))
		return ip + ":7443"
	})
	on := func(node, script string) string {
		return fmt.Sprintf("podman exec --workdir /root %s sh -euc '%s'", node, script)
	}
	journal := on(nodes[0], "journalctl --unit edgereel --lines 20")
	for _, node := range nodes {
		s.await(on(node, "systemctl is-system-running"), on(node, "systemctl --failed"))
		s.sh(on(node, "cp -r /admin/*.deb /admin/prod/nodes/"+node+" .\n"+strings.NewReplacer("sudo ", "", "eu-west-1", node).Replace(s.blocks[0])))
	}
	for _, node := range nodes {
		s.await(on(node, "systemctl is-active edgereel"), journal)
	}
	if status := s.sh(on(nodes[0], "cat /proc/$(systemctl show --value -p MainPID edgereel)/status")); !strings.Contains(status, "NoNewPrivs:\t1") ||
		!strings.Contains(status, "CapBnd:\t0000000000000000") || strings.Contains(status, "Uid:\t0\t") {
		t.Errorf("the node is not confined:\n%s", status)
	}
	s.playAndPush()

	// The watchdog replaces a node that hangs, and leaves the others alone for as long.
	s.sh(on(nodes[0], "systemctl kill --signal STOP edgereel"))
	s.sh("edgereel play --game comet-spins --rounds 20 --history h.jsonl")
	s.await(on(nodes[0], `test "$(systemctl show --value -p NRestarts edgereel)" = 1; systemctl is-active edgereel`), journal)
	for _, node := range nodes[1:] {
		s.sh(on(node, `systemctl reload edgereel; test "$(systemctl show --value -p NRestarts edgereel)" = 0`))
	}
	for _, node := range nodes {
		s.sh(on(node, "systemctl restart edgereel"))
	}
	s.await("edgereel ledger verify --history h.jsonl", journal)

	guide := shellBlock.FindStringSubmatch(guideSection(t, "operate/backup.md", "Schedule the drill"))[1]
	guide = regexp.MustCompile(`s3://\S+`).ReplaceAllString(strings.ReplaceAll(guide, "sudo ", ""), "/var/backups/edgereel")
	s.await("edgereel backup now", journal)
	s.sh(on(nodes[0], `trap "journalctl --unit edgereel-drill" EXIT; cp /admin/backup-key.txt .`+"\n"+guide+
		"systemctl start edgereel-drill; systemctl is-active edgereel-drill.timer; grep schema /var/lib/edgereel-drill/report.json"))
	s.await(drillPassed, "edgereel doctor")

	s.sh(analyticsBlock(t, 0))
	for _, node := range nodes {
		s.sh(on(node, "cp -r /admin/analytics .\n"+strings.ReplaceAll(analyticsBlock(t, 1), "sudo ", "")+
			relayReports("/var/lib/edgereel", "--owner=edgereel")+"\nsystemctl restart edgereel"))
	}
	s.await(revenueIsReported, on(nodes[0], "journalctl --unit edgereel-analytics")+"; edgereel report revenue")
	s.sh(on(nodes[0], "apt-get -y purge edgereel; test -s /var/lib/edgereel/data/node.db; test -z \"$(pidof edgereel)\""))
}
