package e2e

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/cluster/provision"
	"github.com/edgereel/edgereel/internal/testkit/inputs"
)

// kube is a home for the tools of Kubernetes, in which they know no cluster but the test's.
type kube struct{ home, path string }

func newKube(t *testing.T) kube {
	t.Helper()
	k := kube{home: t.TempDir(), path: os.Getenv("PATH")}
	if cache, err := os.UserCacheDir(); err == nil {
		k.path = filepath.Join(cache, "edgereel-kubernetes", "bin") + ":" + k.path
	}
	for _, name := range []string{"helm", "kubectl", "kube-apiserver", "etcd"} {
		if _, err := k.try(t, "", "command -v "+name); err != nil {
			lacking(t, "there is no %s: deploy/helm/install.sh", name)
		}
	}
	inputs.Files(t, "testdata/chart", deployFolder)
	in(t, ".", "cp", "-r", "testdata/chart/.", deployFolder, k.home)
	return k
}

func (k kube) command(t *testing.T, script string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "sh", "-euc", script)
	cmd.Dir = k.home
	cmd.Env = []string{
		"HOME=" + k.home, "PATH=" + k.path, "KUBECONFIG=" + filepath.Join(k.home, "kubeconfig"),
		"IMAGE=images.example/edgereel@sha256:" + strings.Repeat("0", 64),
	}
	return cmd
}

// try runs a script, and gives what it prints. Its complaints are in the error.
func (k kube) try(t *testing.T, input, script string) (string, error) {
	var complaints strings.Builder
	cmd := k.command(t, script)
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &complaints
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, complaints.String())
	}
	return string(out), err
}

func (k kube) run(t *testing.T, script string) string {
	t.Helper()
	out, err := k.try(t, "", script)
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return out
}

// serve starts etcd and an API server on loopback. There is no controller: no pod is made.
func (k kube) serve(t *testing.T) {
	t.Helper()
	port, err := provision.FreePorts(3)
	if err != nil {
		t.Fatal(err)
	}
	// Only for its key: the server wants one for tokens that nobody asks for.
	if _, err := provision.OpenAuthority(filepath.Join(k.home, "signer"), "signer", time.Now(), ""); err != nil {
		t.Fatal(err)
	}
	k.run(t, fmt.Sprintf(`umask 077
echo %s,test,test,system:masters >tokens.csv
cat >kubeconfig <<END
current-context: test
contexts: [{name: test, context: {cluster: test, user: test}}]
users: [{name: test, user: {token: %[1]s}}]
clusters: [{name: test, cluster: {server: "https://127.0.0.1:%d", certificate-authority: certs/apiserver.crt}}]
END`, rand.Text(), port))
	etcd := launch(t, k.command(t, fmt.Sprintf(`exec etcd --data-dir etcd --heartbeat-interval 10 --election-timeout 100 \
		--listen-client-urls http://127.0.0.1:%d --advertise-client-urls http://127.0.0.1:%[1]d \
		--listen-peer-urls http://127.0.0.1:%d`, port+1, port+2)), syscall.SIGKILL)
	server := launch(t, k.command(t, fmt.Sprintf(`exec kube-apiserver --secure-port %d --etcd-servers http://127.0.0.1:%d \
		--bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none --cert-dir certs \
		--token-auth-file tokens.csv --anonymous-auth=false --service-cluster-ip-range 192.0.2.0/24 --service-account-issuer test \
		--service-account-key-file signer/ca.pem --service-account-signing-key-file signer/ca-key.pem`, port, port+1)), syscall.SIGKILL)
	said := func() string { return etcd.stderr.String() + server.stderr.String() }
	eventually(t, 2*time.Minute, said, func() bool {
		if etcd.ended() || server.ended() {
			t.Fatal(said())
		}
		if !strings.Contains(server.stderr.String(), "Serving securely") {
			return false
		}
		_, err := k.try(t, "", "kubectl get --raw /readyz")
		return err == nil
	})
}
