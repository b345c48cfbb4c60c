package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/testkit/inputs"
	"github.com/edgereel/edgereel/testkit/released"
)

const (
	// testNodeEnv names the node's directory within test-node.sh.
	testNodeEnv = "EDGEREEL_TEST_NODE"
	// testNodeBinariesEnv names a directory with old/edgereel and new/edgereel.
	testNodeBinariesEnv = "EDGEREEL_TEST_NODE_BINARIES"
	// testNodeClient is the address of the host on which test-node.sh runs the test.
	testNodeClient = "198.51.100.2"
)

var testNodeScript = filepath.Join(deployFolder, "helm", "test-node.sh")

// rerunWithTestNode runs the test again in the namespaces of a new Kubernetes node.
func rerunWithTestNode(t *testing.T) {
	t.Helper()
	inputs.Unknown()
	if reason, err := exec.CommandContext(t.Context(), testNodeScript, "check").CombinedOutput(); err != nil {
		t.Skipf("%v: %s", err, reason)
	}
	cache, err := os.UserCacheDir()
	if err == nil {
		_, err = os.Stat(filepath.Join(cache, "edgereel", "containerd", "installed"))
	}
	if err != nil {
		lacking(t, "run deploy/helm/install.sh node: %v", err)
	}
	dir := t.TempDir()
	build := func(source, name, version string) {
		in(t, source, "env", "CGO_ENABLED=0", "go", "build", "-trimpath", "-buildvcs=false", "-o", filepath.Join(dir, name, "edgereel"),
			"-ldflags=-w -X github.com/edgereel/edgereel/internal/stamp.Release="+version, "./cmd/edgereel")
	}
	build(released.Latest().Source(t), "old", released.Latest().Version)
	build(filepath.Dir(deployFolder), "new", programRelease)
	in(t, ".", "cp", chaosProgram(t), filepath.Join(dir, "new"))

	// The script needs SIGTERM to clean up, and gets it even if this process is killed.
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), testNodeScript, "run", "env", testNodeBinariesEnv+"="+dir,
		"EDGEREEL_LONG=1", "EDGEREEL_TOOLCHAINS=required", os.Args[0], "-test.v", "-test.run=^"+t.Name()+"$")
	if deadline, ok := t.Deadline(); ok {
		cmd.Args = append(cmd.Args, "-test.timeout="+(time.Until(deadline)*9/10).String())
	}
	cmd.Stdout = t.Output()
	cmd.Stderr = cmd.Stdout
	child := launch(t, cmd, syscall.SIGTERM)
	<-child.done
	if child.err != nil {
		t.Fatalf("the test failed on its Kubernetes node: %v", child.err)
	}
}

// serveToPods returns an unstarted server that the node and its pods can reach.
func serveToPods(t *testing.T, port string, handler http.Handler) *httptest.Server {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", net.JoinHostPort(testNodeClient, port))
	if err != nil {
		t.Fatal(err)
	}
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler, ReadHeaderTimeout: time.Minute}}
	t.Cleanup(server.Close)
	return server
}

// kubeAPI calls the node's API server, which takes less CPU time than polling with kubectl.
type kubeAPI struct{ client *http.Client }

func newKubeAPI() kubeAPI {
	return kubeAPI{&http.Client{Timeout: time.Minute, Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", filepath.Join(os.Getenv(testNodeEnv), "api.sock"))
	}}}}
}

func (a kubeAPI) get(ctx context.Context, path string) (manifest, error) {
	return a.call(ctx, http.MethodGet, path, "")
}

func (a kubeAPI) apply(ctx context.Context, path, object string) error {
	_, err := a.call(ctx, http.MethodPatch, path+"?fieldManager=test", object)
	return err
}

func (a kubeAPI) call(ctx context.Context, method, path, object string) (result manifest, _ error) {
	req, err := http.NewRequestWithContext(ctx, method, "http://localhost/api/v1/"+path, strings.NewReader(object))
	if err != nil {
		return nil, err
	}
	req.Header.Set("Content-Type", "application/apply-patch+yaml")
	res, err := a.client.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return nil, err
	}
	if res.StatusCode >= http.StatusBadRequest {
		return nil, fmt.Errorf("%s: %s", path, body)
	}
	err = yaml.Unmarshal(body, &result)
	return result, err
}

// startAddons stands in for a load balancer controller, a volume provisioner and metrics-server,
// which neither Debian nor conda-forge packages. kube-proxy forwards the traffic, and the kubelet
// mounts the volumes and measures the CPU use.
func (a kubeAPI) startAddons(t *testing.T, k kube) {
	t.Helper()
	const metrics = "/apis/metrics.k8s.io/v1beta1"
	mux := http.NewServeMux()
	mux.HandleFunc(metrics+"/namespaces/{namespace}/pods", a.serveEdgeMetrics)
	mux.HandleFunc(metrics, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": "metrics.k8s.io/v1beta1",
			"resources": [{"name": "pods", "namespaced": true, "kind": "PodMetrics", "verbs": ["list"]}]}`)
	})
	server := serveToPods(t, "4443", mux)
	server.StartTLS()
	k.run(t, "kubectl apply --filename metrics-api.yaml; kubectl wait --for condition=Available apiservice/v1beta1.metrics.k8s.io --timeout 3m")

	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	for _, reconcile := range []func(context.Context) error{a.assignAddresses, a.provisionVolumes} {
		running.Go(func() {
			for wait.For(t.Context(), time.Second) {
				if err := reconcile(t.Context()); err != nil && t.Context().Err() == nil {
					t.Logf("an add-on will retry: %v", err)
				}
			}
		})
	}
}

func (a kubeAPI) assignAddresses(ctx context.Context) error {
	services, err := a.get(ctx, "services")
	for _, s := range having(services.list("items"), "spec.type", "LoadBalancer") {
		if err == nil && len(s.list("status.loadBalancer.ingress")) == 0 {
			err = a.apply(ctx, "namespaces/"+s.text("metadata.namespace")+"/services/"+s.name()+"/status",
				fmt.Sprintf("{apiVersion: v1, kind: Service, status: {loadBalancer: {ingress: [{ip: %q}]}}}", s.text("spec.loadBalancerIP")))
		}
	}
	return err
}

// provisionVolumes creates local volumes, to which the kubelet applies fsGroup as it does with
// CSI. They are on the node's own tmpfs, so that other users of the host's disk raise no alert.
func (a kubeAPI) provisionVolumes(ctx context.Context) error {
	claims, err := a.get(ctx, "persistentvolumeclaims")
	for _, c := range having(claims.list("items"), "status.phase", "Pending") {
		uid := c.text("metadata.uid")
		if err == nil {
			err = os.MkdirAll("/run/volumes/"+uid, 0o750)
		}
		if err == nil {
			err = a.apply(ctx, "persistentvolumes/"+uid, fmt.Sprintf(`{apiVersion: v1, kind: PersistentVolume, metadata: {name: %q}, spec: {
  local: {path: /run/volumes/%[1]s}, claimRef: {uid: %[1]q, namespace: %q, name: %q}, capacity: {storage: %q}, accessModes: %q,
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}}}}`,
				uid, c.text("metadata.namespace"), c.name(), c.text("spec.resources.requests.storage"), valueAt[[]any](c, "spec.accessModes")))
		}
	}
	return err
}

func (a kubeAPI) serveEdgeMetrics(w http.ResponseWriter, r *http.Request) {
	summary, err := a.get(r.Context(), "nodes/node/proxy/stats/summary?only_cpu_and_memory=true")
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	var items []manifest
	for _, pod := range having(summary.list("pods"), "podRef.namespace", r.PathValue("namespace")) {
		for _, c := range pod.list("containers") {
			if used := c.number("cpu.usageNanoCores"); used > 0 && strings.Contains(pod.text("podRef.name"), "-edge-") {
				items = append(items, manifest{
					"metadata": pod["podRef"], "timestamp": c.text("cpu.time"), "window": "15s",
					"containers": []manifest{{"name": c["name"], "usage": manifest{"cpu": fmt.Sprint(used, "n")}}},
				})
			}
		}
	}
	w.Header().Set("Content-Type", "application/json")
	if err := json.NewEncoder(w).Encode(manifest{"kind": "PodMetricsList", "apiVersion": "metrics.k8s.io/v1beta1", "items": items}); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}
