package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/inputs"
)

// kube is a home for the tools of Kubernetes, in which they know no cluster but the test's.
type kube struct {
	home, path string
	hasServer  bool
}

func newKube(t *testing.T) kube {
	t.Helper()
	k := kube{home: t.TempDir(), path: os.Getenv("PATH")}
	if cache, err := os.UserCacheDir(); err == nil {
		k.path = filepath.Join(cache, "edgereel", "helm", "bin") + ":" + k.path
	}
	if _, err := k.try(t, "", "command -v helm"); err != nil {
		lacking(t, "there is no helm: deploy/helm/install.sh")
	}
	inputs.Files(t, "testdata/chart", deployFolder)
	in(t, ".", "cp", "-r", "testdata/chart/.", deployFolder, k.home)
	return k
}

func (k kube) command(t *testing.T, script string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "sh", "-euc", script)
	cmd.Dir, cmd.WaitDelay = k.home, 10*time.Second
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

// validate has the API server check objects without creating them, if the test has a server.
func (k kube) validate(t *testing.T, objects string) (err error) {
	if k.hasServer {
		_, err = k.try(t, objects, "kubectl apply --context test --server-side --dry-run=server --validate=strict --filename -")
	}
	return err
}
