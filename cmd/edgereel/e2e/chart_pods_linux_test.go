package e2e

import (
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// chartPod runs a pod without a kubelet: in a network and a root folder of its own, as its
// user, who can write nowhere but in its volumes.
type chartPod struct {
	manifest
	host     netHost
	ip, root string
	running  *process
}

// playOnPods plays through each edge alone, with a restart of all pods in between.
func playOnPods(t *testing.T, bin, folder string, installed []manifest) {
	hub, image := newHub(t), imageOf(t, bin)
	var pods []*chartPod
	for i, service := range having(installed, "spec.type", "LoadBalancer") {
		all := having(installed, "metadata.namespace", service.text("metadata.namespace"))
		p := &chartPod{manifest: selectedBy(service.part("spec.selector"), podsOf(all))[0], ip: fmt.Sprint("192.0.2.", 101+i), root: t.TempDir()}
		// As behind a load balancer, it is called at one address and calls from another.
		p.host = hub.connect(p.ip, service.text("spec.loadBalancerIP"))
		in(t, image, "cp", "-al", ".", p.root)
		p.mount(t, having(all, "kind", "Secret"))
		pods = append(pods, p)
	}
	file, err := clusterfile.Read(filepath.Join(folder, "cluster.json"))
	if err != nil || len(file.Nodes) != len(pods) {
		t.Fatalf("%d pods are not the nodes of the plan: %v", len(pods), err)
	}
	for _, edge := range []string{"eu-3", "eu-4"} {
		for _, p := range pods {
			p.start(t)
		}
		for _, p := range pods {
			p.awaitProbes(t, hub)
		}
		through, path := *file, filepath.Join(folder, edge+".json")
		through.Players = []clusterfile.Player{playerOf(t, hub, file)}
		through.Nodes = slices.DeleteFunc(slices.Clone(file.Nodes), func(n clusterfile.Node) bool { return n.Node != edge })
		if err := clusterfile.Write(path, &through); err != nil {
			t.Fatal(err)
		}
		play := exec.CommandContext(t.Context(), bin, "play", "--cluster", path, "--game", "comet-spins", "--rounds", "20", "--json")
		play.Env = environment(folder)
		var got played
		if err := json.Unmarshal([]byte(succeeds(t, hub.launch(play))), &got); err != nil || got.Rounds != 20 || got.Unknown != 0 {
			t.Fatalf("through %s: %+v, %v", edge, got, err)
		}
		t.Logf("through %s: %+v", edge, got)
		for _, p := range pods {
			signalPID(t, p.running.pid(), syscall.SIGTERM)
		}
		for _, p := range pods {
			succeeds(t, p.running)
		}
	}
}

// playerOf has a voter fund a wallet and issue its token: an edge has no key that signs.
func playerOf(t *testing.T, from netHost, file *clusterfile.File) clusterfile.Player {
	t.Helper()
	roots, err := file.Roots()
	if err != nil {
		t.Fatal(err)
	}
	over := &http.Transport{DialContext: from.dial, TLSClientConfig: &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots}, DisableKeepAlives: true}
	header := http.Header{"Authorization": {"Bearer " + file.OperatorToken}, "Content-Type": {"application/json"}}
	var answer struct {
		Wallet struct{ Wallet string }
		Token  string
	}
	call := func(procedure, request string) {
		var body []byte
		eventually(t, time.Minute, func() string { return fmt.Sprint(procedure, ": ", err) }, func() bool {
			body, err = webFetch(t.Context(), over, http.MethodPost, "https://"+file.Nodes[0].API+"/edgereel.v1.OperatorService/"+procedure, header, []byte(request))
			return err == nil
		})
		if err := json.Unmarshal(body, &answer); err != nil {
			t.Fatal(err)
		}
	}
	call("OpenWallet", fmt.Sprintf(`{"player": "ann", "currency": "EUR", "homeRegion": %q}`, file.Nodes[0].Region))
	wallet := answer.Wallet.Wallet
	call("Deposit", fmt.Sprintf(`{"wallet": %q, "transactionId": "first", "amountMinor": 100000, "currency": "EUR"}`, wallet))
	call("IssuePlayerToken", fmt.Sprintf(`{"player": "ann", "wallet": %q, "ttlSeconds": 600}`, wallet))
	return clusterfile.Player{Player: "ann", Wallet: wallet, Token: answer.Token}
}

// imageOf gives a folder with the program. Unlike that of a release it may need libraries.
func imageOf(t *testing.T, bin string) string {
	t.Helper()
	dir := t.TempDir()
	in(t, dir, "install", "-D", bin, "usr/bin/edgereel")
	needs, _ := exec.CommandContext(t.Context(), "ldd", bin).Output() // fails for a static program
	for _, library := range regexp.MustCompile(`/\S+`).FindAllString(string(needs), -1) {
		in(t, dir, "install", "-D", library, "."+library)
	}
	in(t, dir, "chmod", "755", ".")
	return dir
}

// mount lays volumes out as a kubelet does: they belong to root and the pod's group, and
// the files of a Secret are links.
func (p *chartPod) mount(t *testing.T, secrets []manifest) {
	t.Helper()
	group := p.number("spec.securityContext.fsGroup")
	for _, mount := range p.container().list("volumeMounts") {
		dir, volume := filepath.Join(p.root, mount.text("mountPath")), having(p.list("spec.volumes"), "name", mount.text("name"))[0]
		if volume["secret"] == nil {
			in(t, p.root, "install", "-d", "-m", "2775", "-g", fmt.Sprint(group), dir)
			continue
		}
		secret := having(secrets, "metadata.name", volume.text("secret.secretName"))
		if len(secret) == 0 {
			t.Fatalf("the chart's notes make no Secret for %v", volume)
		}
		in(t, p.root, "install", "-d", filepath.Join(dir, "..data"))
		for name, value := range secret[0].part("data") {
			content, err := base64.StdEncoding.DecodeString(fmt.Sprint(value))
			file := filepath.Join(dir, "..data", name)
			err = errors.Join(err, os.WriteFile(file, content, 0o600), os.Chmod(file, fs.FileMode(volume.number("secret.defaultMode"))),
				os.Chown(file, 0, group), os.Symlink(filepath.Join("..data", name), filepath.Join(dir, name)))
			if err != nil {
				t.Fatal(err)
			}
		}
	}
}

func (p *chartPod) start(t *testing.T) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "/usr/bin/edgereel")
	var references []string
	for _, variable := range p.container().list("env") {
		name, value := variable.text("name"), variable.text("value")
		if field := variable.text("valueFrom.fieldRef.fieldPath"); field != "" {
			value = p.text(field)
		}
		cmd.Env, references = append(cmd.Env, name+"="+value), append(references, "$("+name+")", value)
	}
	for _, arg := range valueAt[[]any](p.container(), "args") {
		cmd.Args = append(cmd.Args, strings.NewReplacer(references...).Replace(fmt.Sprint(arg)))
	}
	id := func(key string) uint32 { return uint32(p.number("spec.securityContext." + key)) }
	user := &syscall.Credential{Uid: id("runAsUser"), Gid: id("runAsGroup"), Groups: []uint32{id("fsGroup")}}
	cmd.Dir, cmd.SysProcAttr = "/", &syscall.SysProcAttr{Chroot: p.root, Credential: user}
	p.running = p.host.launch(cmd)
}

func (p *chartPod) awaitProbes(t *testing.T, from netHost) {
	t.Helper()
	prober := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{DialContext: from.dial, DisableKeepAlives: true}}
	for _, probe := range []string{"startupProbe", "livenessProbe", "readinessProbe"} {
		get := p.container().part(probe + ".httpGet")
		port := having(p.container().list("ports"), "name", get.text("port"))[0].number("containerPort")
		said := func() string {
			return probe + " of " + p.name() + ": " + p.running.stdout.String() + p.running.stderr.String()
		}
		eventually(t, time.Minute, said, func() bool {
			if p.running.ended() {
				t.Fatal(said())
			}
			res, err := prober.Get(fmt.Sprint("http://", p.ip, ":", port, get.text("path"))) //nolint:noctx // the client has a limit
			return err == nil && res.Body.Close() == nil && res.StatusCode == http.StatusOK
		})
	}
}
