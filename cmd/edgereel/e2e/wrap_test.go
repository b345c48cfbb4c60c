//go:build unix

package e2e

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// startVault runs a real server on loopback, and gives the reader its command, $VAULT and a folder $SAFE.
func (r *reader) startVault() *process {
	cache, _ := os.UserCacheDir()
	bin := filepath.Join(cache, "edgereel", "vault", "bin", "vault")
	if _, err := exec.LookPath(bin); err != nil {
		const why = "vault is missing: run deploy/vault/install.sh"
		if os.Getenv("EDGEREEL_TOOLCHAINS") == "required" {
			r.t.Fatal(why)
		}
		r.t.Skip(why)
	}
	port, err := provision.FreePorts(2)
	if err != nil {
		r.t.Fatal(err)
	}
	at, safe := fmt.Sprint("127.0.0.1:", port), r.t.TempDir()
	r.env = append(r.env, "V="+bin, "SAFE="+safe, "VAULT=https://"+at, "VAULT_ADDR=https://"+at, "VAULT_TOKEN=root", "VAULT_CACERT="+safe+"/vault-ca.pem")
	p := launch(r.t, r.command(block{script: `unset VAULT_CACERT; exec "$V" server -dev-tls -dev-tls-cert-dir="$SAFE" -dev-no-store-token -dev-root-token-id=root -dev-listen-address=` + at}), syscall.SIGKILL)
	poll.UntilOrReport(r.t, p.stderr.String, time.Minute, func() bool { return strings.Contains(p.stdout.String(), "Root Token:") })
	return p
}

// TestWrappedKeys types "Wrapped keys" of docs/operate/members.md, with all that befalls a key service
// in between.
func TestWrappedKeys(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	r := newReader(t, program(t))
	vault := r.startVault()
	r.drawPorts()
	blocks := regexp.MustCompile("(?s)```sh\n(.*?)```")
	guide := guideSection(t, "operate/members.md", "Wrapped keys") + guideSection(t, "reference/keys.md", "Key providers")
	page := blocks.FindAllStringSubmatch(guide, -1)
	if len(page) != 2 {
		t.Fatalf("the page has %d blocks, and this test runs 2", len(page))
	}
	wrap, plain := page[0][1], page[1][1]
	const (
		show  = "edgereel node wrap --config node.yaml\n"
		token = `"$V" token create -policy=node -field=token >"$SAFE/token"` + "\n"
		read  = "edgereel cluster issue-token ann --role auditor --all-brands --config node.yaml\n"
	)
	sh := func(code int, want, script string) string {
		t.Helper()
		p := launch(t, r.command(block{script: "umask 077; cd prod/nodes/eu-west-1\n" + script}), syscall.SIGKILL)
		if !p.await(2*time.Minute) || p.code() != code || !regexp.MustCompile(want).MatchString(p.stdout.String()+p.stderr.String()) {
			t.Fatalf("%s\nwant exit code %d and %q:\n%s%s", script, code, want, p.stdout.String(), p.stderr.String())
		}
		return p.stdout.String()
	}
	r.run(block{script: `cat >plan.yaml <<END
cluster: prod
shards: 3
operators: [{id: acme, jurisdiction: TEST}]
nodes:
  - {node: eu-west-1, region: eu-west, address: "127.0.0.1:7443"}
  - {node: us-east-1, region: us-east, address: "127.0.0.1:7445"}
  - {node: ap-south-1, region: ap-south, address: "127.0.0.1:7447"}
END
edgereel cluster init --plan plan.yaml --out prod
test -z "$(grep -L edgereel_wrapped prod/keys/* prod/nodes/*/*.json $(find prod -name '*-key.pem'))"
test $(grep -rh AGE-SECRET-KEY prod | sort -u | wc -l) = 4`})
	sh(0, "", `"$V" secrets enable transit
echo 'path "transit/+/prod" {capabilities = ["update"]}' | "$V" policy write node -
cp node-key.pem before; `+token)
	sh(1, "key exists", wrap)
	sh(0, "age, transit", `cmp node-key.pem before; "$V" write -f transit/keys/prod; `+wrap)

	t.Log("frozen: what is written meanwhile is read by transit alone")
	signalPID(t, vault.pid(), syscall.SIGSTOP)
	sh(10, "transit .* no: ", "edgereel cluster seed-key seeds.json; edgereel cluster certificate --config node.yaml --authority ../../ca; "+show)
	signalPID(t, vault.pid(), syscall.SIGCONT)
	sh(10, "transit .* yes", `mv "$SAFE/wrap-key.txt" away; `+show)
	const start = "edgereel node --config prod/nodes/%s/node.yaml\n"
	nodes := block{kind: "node", script: fmt.Sprintf(start+start+start, "eu-west-1", "us-east-1", "ap-south-1")}
	r.startNodes(nodes)

	t.Log("a revoked token, and no identity: the node goes on")
	sh(1, "no provider unwraps.*valid token", `"$V" token revoke "$(cat "$SAFE/token")"; `+read)
	sh(0, "keys of eu-west-1", "export EDGEREEL_CLUSTER=../../cluster.json; edgereel play --game comet-spins --rounds 5; edgereel doctor || true")
	bundle := sh(0, "key provider transit", `mv away "$SAFE/wrap-key.txt"; edgereel support-bundle --cluster ../../cluster.json --config node.yaml --out b.tgz; tar -xzOf b.tgz`)
	if strings.Contains(bundle, "AGE-SECRET-KEY") || strings.Contains(bundle, strings.TrimSpace(sh(0, ".", `cat "$SAFE/token"`))) {
		t.Error("the bundle holds an identity or the token")
	}
	r.stopNodes()

	t.Log("a rotated key, a wrong one, and a server that is down")
	sh(0, "", token+`"$V" write -f transit/keys/prod/rotate; `+show)
	sh(10, "min_decryption_version", `"$V" write transit/keys/prod/config min_decryption_version=2 deletion_allowed=true; `+show)
	sh(0, "vault:v2:", "mkdir -p data/trust; echo secret >data/trust/a.key; "+wrap+"cat data/trust/a.key; rm data/trust/a.key")
	sh(10, "this key wrapped the file", `"$V" delete transit/keys/prod; "$V" write -f transit/keys/prod; "$V" write -f transit/keys/prod/rotate; `+show)
	vault.end(t, syscall.SIGKILL)
	sh(0, "warning +key provider transit", read+"edgereel node check --config node.yaml --timeout 1ms || true")
	sh(0, "BEGIN PRIVATE KEY", plain+read+"head -n 1 node-key.pem")
}
