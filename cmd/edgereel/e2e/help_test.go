//go:build unix

package e2e

import (
	"archive/tar"
	"compress/gzip"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// namesDead has the doctor name a node that was killed, and packs what helps beside it.
func (c *cluster) namesDead(victim string) {
	c.t.Helper()
	r := c.run("doctor", "--json")
	var report struct {
		Findings []struct{ Check, Says, Do string }
	}
	if err := json.Unmarshal([]byte(r.stdout), &report); err != nil || r.code != 10 {
		c.t.Fatalf("doctor: exit code %d, %v\n%s%s", r.code, err, r.stdout, r.stderr)
	}
	if first := report.Findings[0]; first.Check != "node "+victim || first.Do == "" {
		c.t.Errorf("the doctor names %+v first, and %s is dead", first, victim)
	}
	out := filepath.Join(c.t.TempDir(), "help.tar.gz")
	c.ask(&struct{}{}, "support-bundle", "--config", filepath.Join(c.dir, "nodes", victim, "node.yaml"), "--out", out)
	packed := unpacked(c.t, out)
	for _, name := range []string{"findings.json", "host/node.yaml", "host/shards.json", "host/files.txt", "missing.txt"} {
		if len(packed[name]) == 0 {
			c.t.Errorf("the bundle has no %s, but %v", name, slices.Sorted(maps.Keys(packed)))
		}
	}
	wantOutput(c.t, strings.Join(slices.Sorted(maps.Keys(packed)), " "), `/cpu\.pprof`, `/heap\.pprof`, `/goroutine\.pprof`)
	secrets := c.secrets()
	if len(secrets) < 10 {
		c.t.Fatalf("only %d secrets are known", len(secrets))
	}
	for name, content := range packed {
		for secret, from := range secrets {
			if strings.Contains(content, secret) {
				c.t.Errorf("%s holds a secret of %s", name, from)
			}
		}
	}
}

func unpacked(t *testing.T, path string) map[string]string {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	zipped, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	packed := map[string]string{}
	for archive := tar.NewReader(zipped); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return packed
		}
		if err != nil {
			t.Fatal(err)
		}
		content, err := io.ReadAll(archive)
		if err != nil {
			t.Fatal(err)
		}
		packed[strings.TrimPrefix(header.Name, "edgereel-support/")] = string(content)
	}
}

var secretText = regexp.MustCompile(`[A-Za-z0-9+/=_.-]{32,}`)

// secrets are all long texts in the files of keys and tokens, also as others write the same
// bytes, and the players and their wallets.
func (c *cluster) secrets() map[string]string {
	c.t.Helper()
	all := map[string]string{}
	err := filepath.WalkDir(c.dir, func(path string, entry fs.DirEntry, err error) error {
		name := entry.Name()
		if err != nil || entry.IsDir() {
			if name == "data" {
				return filepath.SkipDir
			}
			return err
		}
		if !strings.HasSuffix(name, "-key.pem") && !strings.HasSuffix(path, filepath.Join("keys", name)) {
			return nil
		}
		content, err := os.ReadFile(path)
		for _, text := range secretText.FindAllString(string(content), -1) {
			if strings.HasPrefix(text, "age1") {
				continue // the public key, in a comment of the backup's key file
			}
			all[text] = name
			if raw, err := base64.StdEncoding.DecodeString(text); err == nil {
				all[string(raw)], all[hex.EncodeToString(raw)], all[base64.RawURLEncoding.EncodeToString(raw)] = name, name, name
			}
		}
		return err
	})
	if err != nil {
		c.t.Fatal(err)
	}
	all[c.file.OperatorToken] = "the operator"
	for _, p := range c.file.Players {
		all[p.Token], all[p.Wallet] = p.Player, p.Player
	}
	return all
}
