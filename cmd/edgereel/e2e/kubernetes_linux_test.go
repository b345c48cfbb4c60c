package e2e

import (
	"fmt"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

const kubeTimeout = 6 * time.Minute

var (
	kubeRegions   = []string{"eu", "us", "ap"}
	secretInNotes = regexp.MustCompile(`kubectl .* create secret .*`)
)

// kubeCluster is an Edgereel cluster on Kubernetes, with a namespace for each region.
type kubeCluster struct {
	t     *testing.T
	tools kube
	api   kubeAPI
	// variables are exported to every script.
	variables map[string]string
	players   *kubePlayers
	monitors  []*process
}

// TestLong_Kubernetes follows docs/operate/kubernetes.md on a real node. No player may see an
// error, and the restored ledger must have every acknowledged operation.
func TestLong_Kubernetes(t *testing.T) {
	tier.Long(t)
	if os.Getenv(testNodeEnv) == "" {
		rerunWithTestNode(t)
		return
	}
	c := newKubeCluster(t)
	defer c.describeFailure()
	var longest time.Duration
	for _, act := range []struct {
		name string
		run  func()
	}{
		{"validate the templates", c.validateTemplates},
		{"install the latest release", c.install},
		{"upgrade", c.upgrade},
		{"delete a voter's pod", c.deletePod},
		{"kill a voter", c.killVoter},
		{"reboot with a region down", c.rebootWithRegionDown},
		{"hold a game day", c.holdGameDay},
		{"rotate the CA", c.rotateCA},
		{"replace a lost volume", c.replaceVolume},
		{"run the drill", c.drill},
		{"add edges", c.scaleOut},
		{"remove an edge without an alert", c.scaleIn},
		{"page for a crashing voter", c.crashVoter},
		{"lose every volume", c.loseVolumes},
		{"restore", c.restore},
		{"fill an edge", c.fillEdge},
		{"verify the ledger", c.verify},
	} {
		began := time.Now()
		act.run()
		waited := c.awaitPlay()
		if t.Failed() {
			t.Fatalf("failed to %s", act.name)
		}
		longest = max(longest, waited)
		t.Logf("%-32s %4.0f s, longest wait %.2f s", act.name, time.Since(began).Seconds(), waited.Seconds())
	}
	t.Logf("the players' longest wait was %.2f s", longest.Seconds())
}

func newKubeCluster(t *testing.T) *kubeCluster {
	t.Helper()
	c := &kubeCluster{t: t, tools: newNodeTools(t), api: newKubeAPI()}
	in(t, ".", "cp", "-r", "testdata/kubernetes/.", c.tools.home)
	c.api.startAddons(t, c.tools)

	target := servers.Start(t)
	endpoint, err := url.Parse(target.Endpoint)
	c.must(err)
	s3 := serveToPods(t, "9000", httputil.NewSingleHostReverseProxy(endpoint))
	s3.Start()
	in(t, ".", "cp", target.CredentialsFile, c.tools.home)
	c.variables = map[string]string{
		"EDGEREEL_CLUSTER": "prod/cluster.json", "RELEASE": programRelease, "TAR_IMAGE": "images.example/busybox:1",
		"TARGET_FLAGS": fmt.Sprintf("--target %s --endpoint %s --credentials-file credentials", target.URL, s3.URL),
	}
	for _, region := range kubeRegions {
		c.run(fmt.Sprintf("kubectl config set-context %s --namespace %[1]s --cluster test --user test", region))
	}
	return c
}

func newNodeTools(t *testing.T) kube {
	t.Helper()
	k := newKube(t)
	k.hasServer = true
	in(t, ".", "cp", filepath.Join(os.Getenv(testNodeEnv), "kubeconfig"), k.home)
	return k
}

func (c *kubeCluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *kubeCluster) try(script string) (string, error) {
	var exports strings.Builder
	for name, value := range c.variables {
		fmt.Fprintf(&exports, "export %s='%s'\n", name, value)
	}
	out, err := c.tools.try(c.t, exports.String()+script, `exec timeout 10m bash -euc "$(cat)" 2>&1`)
	if err != nil {
		err = fmt.Errorf("%s\n%w\n%s", script, err, out)
	}
	return out, err
}

func (c *kubeCluster) run(script string) string {
	c.t.Helper()
	out, err := c.try(script)
	c.must(err)
	return out
}

// guide returns one of the blocks of commands in a section of the guide.
func (c *kubeCluster) guide(title string, index int) string {
	c.t.Helper()
	blocks := strings.Split(guideSection(c.t, "operate/kubernetes.md", title), "```sh\n")[1:]
	if index >= len(blocks) {
		c.t.Fatalf("the section %q has only %d blocks of commands", title, len(blocks))
	}
	script, _, _ := strings.Cut(blocks[index], "```")
	return script
}

// selectRegion makes the following commands act on a region and its voter.
func (c *kubeCluster) selectRegion(region string) {
	c.variables["REGION"], c.variables["NODE"] = region, region+"-1"
	c.run(`kubectl config use-context "$REGION"`)
}

// selectBuild makes the following commands use the binary, the image and the chart of a build.
func (c *kubeCluster) selectBuild(name, deploy string) {
	dir := filepath.Join(os.Getenv(testNodeBinariesEnv), name)
	c.variables["PATH"] = dir + ":" + c.tools.path
	c.variables["IMAGE"] = strings.TrimSpace(in(c.t, ".", testNodeScript, "image", filepath.Join(dir, "edgereel"), name))
	c.run("rm -r deploy")
	in(c.t, ".", "cp", "-r", deploy, c.tools.home)
}

func (c *kubeCluster) setValues(region, flags string) {
	c.t.Helper()
	c.run("helm upgrade edgereel deploy/helm/edgereel --reuse-values --kube-context " + region + " " + flags)
}

// await polls check until it returns nil. It fails early if the test has failed.
func (c *kubeCluster) await(check func() error) {
	c.t.Helper()
	poll.Schedule{Limit: kubeTimeout, Interval: time.Second}.NoError(c.t, "the cluster", func() error {
		err := check()
		if err != nil && c.t.Failed() {
			c.t.Fatal(err)
		}
		return err
	})
}

func podIsReady(pod manifest) bool {
	return pod.text("metadata.deletionTimestamp") == "" && len(having(having(pod.list("status.conditions"), "type", "Ready"), "status", "True")) > 0
}

// awaitPods waits until a component has one of the given numbers of pods, and all are ready.
func (c *kubeCluster) awaitPods(component string, counts ...int) {
	c.t.Helper()
	c.await(func() error {
		pods, err := c.api.get(c.t.Context(), "pods?labelSelector=app.kubernetes.io/component="+component)
		if err != nil {
			return err
		}
		for _, pod := range pods.list("items") {
			if !podIsReady(pod) {
				return fmt.Errorf("%s is not ready", pod.name())
			}
			if status := pod.list("status.containerStatuses")[0]; status.number("restartCount") > 0 {
				c.t.Fatalf("%s has crashed: %v", pod.name(), status["lastState"])
			}
		}
		if count := len(pods.list("items")); !slices.Contains(counts, count) {
			return fmt.Errorf("there are %d %s pods, want %v", count, component, counts)
		}
		return nil
	})
}

func (c *kubeCluster) awaitHealthy() {
	c.t.Helper()
	c.awaitPods("voter", len(kubeRegions))
	c.awaitDoctor()
}

func (c *kubeCluster) awaitDoctor() {
	c.t.Helper()
	c.await(func() error {
		_, err := c.try("edgereel doctor")
		return err
	})
}

func (c *kubeCluster) describeFailure() {
	if !c.t.Failed() {
		return
	}
	out, _ := c.try(`set +e
kubectl get pods,pvc,hpa --all-namespaces --output wide
kubectl events --all-namespaces --types Warning | tail -n 20
for region in eu us ap; do kubectl logs --context $region --selector app.kubernetes.io/instance=edgereel --prefix --tail 20; done`)
	c.t.Log(out)
}
