package cli

import (
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/backup/restore"
)

func TestBackupRestore_NextStepsFitTheRole(t *testing.T) {
	report := &restoreReport{Restored: &restore.Result{UndoneCash: 1, HeldOperators: []string{"acme-se"}}}
	for _, role := range []*lineage.Role{new(lineage.Takeover), new(lineage.Copy)} {
		var out strings.Builder
		(&backupRestore{As: role}).printNextSteps(&out, report)
		isCopy := *role == lineage.Copy
		for text, want := range map[string]bool{"acme-se": true, "players return": !isCopy, "payments": !isCopy, "--resume-outbox": !isCopy, "never calls": isCopy} {
			if strings.Contains(out.String(), text) != want {
				t.Errorf("%q is shown: %t, want %t\n%s", text, !want, want, &out)
			}
		}
	}
}

func TestBackupRestore_AsksForTheRole(t *testing.T) {
	for typed, want := range map[string]lineage.Role{"takeover\n": lineage.Takeover, " Copy\r\n": lineage.Copy, "\n": "", "yes\n": "", "": ""} {
		var b backupRestore
		err := b.askRole(&streams{in: strings.NewReader(typed), err: &strings.Builder{}})
		if (err != nil) != (want == "") || err == nil && *b.As != want {
			t.Errorf("%q gives %v, %v", typed, b.As, err)
		}
	}
	for _, b := range []backupRestore{{Yes: true}, {DryRun: true}, {As: new(lineage.Copy)}} {
		var prompt strings.Builder
		if err := b.askRole(&streams{in: strings.NewReader(""), err: &prompt}); err != nil || prompt.Len() > 0 {
			t.Errorf("%+v asks %q: %v", b, &prompt, err)
		}
	}
}
