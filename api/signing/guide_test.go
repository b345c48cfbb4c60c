package signing

import (
	"crypto/x509"
	"encoding/pem"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/testkit/tier"
)

func TestGuideExample_Node(t *testing.T) {
	tier.CI(t)
	runExample(t, "js", "sign.mjs", "node", "--version")
}

// The step "other" of .ci/long installs these interpreters.
func TestLong_GuideExamples(t *testing.T) {
	tier.Long(t)
	t.Run("python", func(t *testing.T) { runExample(t, "python", "sign.py", "python3", "-c", "import jwt, cryptography") })
	t.Run("php", func(t *testing.T) { runExample(t, "php", "sign.php", "php", "--ri", "sodium") })
	t.Run("java", func(t *testing.T) { runExample(t, "java", "Sign.java", "java", "--describe-module", "jdk.compiler") })
}

// runExample runs the guide's code block in one language and verifies its output. With
// the probe arguments, the interpreter fails if it lacks something that the example needs.
func runExample(t *testing.T, language, file, interpreter string, probe ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), interpreter, probe...).CombinedOutput(); err != nil && os.Getenv("EDGEREEL_TOOLCHAINS") != "required" {
		t.Skipf("%s cannot run the example: %v\n%s", interpreter, err, out)
	}
	guide, err := os.ReadFile("../../docs/reference/access.md")
	must(t, err)
	_, source, _ := strings.Cut(string(guide), "```"+language+"\n")
	source, _, _ = strings.Cut(source, "```")
	v, dir := readVectors(t), t.TempDir()
	der, err := x509.MarshalPKCS8PrivateKey(v.key)
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "signing.pem"), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}), 0o600))
	must(t, os.WriteFile(filepath.Join(dir, file), []byte(source), 0o600))

	cmd := exec.CommandContext(t.Context(), interpreter, file, v.Path)
	cmd.Dir, cmd.Stdin, cmd.Stderr = dir, strings.NewReader(v.Body), t.Output()
	cmd.Env = append(os.Environ(), "KEY_ID="+v.KeyID, "OPERATOR="+v.Operator, "CLUSTER="+v.Cluster, "OPERATOR_TOKEN="+v.Token)
	began := time.Now()
	out, err := cmd.Output()
	must(t, err)
	if got, err := v.policy.Verify(strings.TrimSpace(string(out)), v.request, time.Now()); err != nil || !got.Expires.After(began) {
		t.Fatalf("%s: got %v, %v", out, got, err)
	}
}
