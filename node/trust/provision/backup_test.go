package provision

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/edgereel/edgereel/node/config"
)

func TestPlan_Backup(t *testing.T) {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	read := func(backup string) (Plan, error) {
		path := filepath.Join(t.TempDir(), "plan.yaml")
		text := `cluster: prod
operators: [{id: acme, jurisdiction: MT}]
nodes: [{node: a, region: a, address: "a.example:7443"}, {node: b, region: b, address: "b.example:7443"}, {node: c, region: c, address: "c.example:7443"}]
backup: ` + strings.NewReplacer("PUBLIC", key.Recipient().String(), "PRIVATE", key.String()).Replace(backup)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return ReadPlan(path)
	}
	for backup, want := range map[string]string{
		"{target: {url: /b}}":                                             "backup.recipients",
		"{recipients: [PUBLIC]}":                                          "backup.target.url",
		"{target: {url: /b}, recipients: [PRIVATE]}":                      "backup.recipients[0]",
		"{target: {url: /b}, recipients: [PUBLIC], interval_seconds: 61}": "backup.interval_seconds",
		"{target: {url: /b}, recipients: [PUBLIC], retention_hours: -1}":  "backup.retention_hours",
	} {
		if _, err := read(backup); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), key.String()) {
			t.Errorf("%s: got %v, want a problem with %s", backup, err, want)
		}
	}

	plan, err := read("{target: {url: /b}, recipients: [PUBLIC]}")
	if err != nil {
		t.Fatal(err)
	}
	made, err := Prepare(Folder(t.TempDir()), plan, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	// v0.2.0 ignores such a variable.
	member, err := config.LoadWith(made.Config("b"), []string{"EDGEREEL_BACKUP_DIR=/scripts"})
	if err != nil || member.Backup.Target.URL != "/b" || member.Backup.RetentionHours != config.DefaultRetentionHours {
		t.Fatalf("node.yaml has %+v: %v", member.Backup, err)
	}
	for _, votes := range []bool{true, false} {
		cfg, err := Joining(member, member.Peers, config.Peer{Node: "d", Region: "c", Mesh: "d.example:7443", Public: "d.example:7443"}, votes)
		if err != nil || cfg.Backup.Enabled() != votes {
			t.Errorf("voter %t inherits %+v: %v", votes, cfg.Backup, err)
		}
	}
}
