package secretfile

import (
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestCheck(t *testing.T) {
	const root, node = 0, 1000
	for _, c := range []struct {
		mode        fs.FileMode
		owner, user int
		hint        string // "" is taken
	}{
		{0o600, node, node, ""},
		{0o400, node, node, ""},
		{0o640, node, node, "chmod 600 k"},
		{0o644, node, node, "chmod 600 k"},
		{0o604, node, node, "chmod 600 k"},
		{0o640, root, node, ""},
		{0o440, root, node, ""},
		{0o440, root, root, ""}, // as Kubernetes mounts it for an fsGroup
		{0o644, root, node, "chmod 640 k"},
		{0o660, root, node, "chmod 640 k"},
		{0o640, root, root, "chmod 600 k"},
		{0o644, root, root, "chmod 600 k"},
		{0o444, root, node, "defaultMode: 0440"},
	} {
		err := check("k", c.mode, c.owner, c.user)
		if (err == nil) != (c.hint == "") || err != nil && !strings.Contains(err.Error(), c.hint) {
			t.Errorf("mode %04o of user %d, read by %d: %v; want %q", c.mode, c.owner, c.user, err, c.hint)
		}
	}
}

func TestRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(path, []byte("secret"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := Read(path); err != nil || string(got) != "secret" {
		t.Errorf("read %q, %v", got, err)
	}
	if err := os.Chmod(path, 0o604); err != nil {
		t.Fatal(err)
	}
	if got, err := Read(path); err == nil && runtime.GOOS != "windows" {
		t.Errorf("a key that everybody can read gives %q", got)
	}
}
