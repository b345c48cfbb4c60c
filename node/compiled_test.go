package node_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/loopback"
)

// TestStart_DamagedCompiledModules: what only saves time never keeps a node from starting.
func TestStart_DamagedCompiledModules(t *testing.T) {
	t.Parallel()
	loopback.Simulate(t, func(t *testing.T) {
		l := newLoner(t)
		folder := filepath.Join(l.cfg.Data, "compiled")
		engine, err := filepath.Glob(filepath.Join(folder, "wazero-*", "*"))
		must(t, err)
		if len(engine) == 0 {
			t.Fatal("no module was kept compiled")
		}
		for _, test := range []struct {
			name   string
			damage func()
			told   string
		}{
			{"a flipped byte", func() {
				rewrite(t, engine[0], func(b []byte) []byte { b[len(b)/2] ^= 1; return b })
			}, "a compiled module is corrupt"},
			{"another head", func() {
				rewrite(t, engine[0], func(b []byte) []byte { b[0] ^= 1; return b })
			}, "a compiled module is corrupt"},
			{"another program's files", func() {
				must(t, os.RemoveAll(folder))
				must(t, os.MkdirAll(filepath.Join(folder, "theirs"), 0o700))
				must(t, os.WriteFile(filepath.Join(folder, "theirs", "SHA256SUMS"), []byte("00  ../../x\n"), 0o400))
				must(t, os.Symlink("/nowhere", filepath.Join(folder, "link")))
			}, "without a checksum"},
			{"a file in its place", func() {
				must(t, os.RemoveAll(folder))
				must(t, os.WriteFile(folder, nil, 0o400))
			}, "moving it aside"},
			{"a link to another program's folder", func() {
				theirs := filepath.Join(t.TempDir(), "theirs")
				must(t, os.WriteFile(theirs, nil, 0o600))
				must(t, os.RemoveAll(folder))
				must(t, os.Symlink(filepath.Dir(theirs), folder))
				t.Cleanup(func() { must(t, os.Remove(theirs)) }) // it is still there
			}, "without a checksum"},
			{"nothing", func() {}, ""},
			{"a folder that takes no files", func() {
				must(t, os.Chmod(folder, 0o500))
				t.Cleanup(func() { must(t, os.Chmod(folder+".aside", 0o700)) })
			}, "moving it aside"},
			{"a folder below that takes no files", func() {
				must(t, os.Chmod(folder+".aside", 0o700))
				below := filepath.Base(filepath.Dir(engine[0]))
				must(t, os.Chmod(filepath.Join(folder, below), 0o500))
				t.Cleanup(func() { must(t, os.Chmod(filepath.Join(folder+".aside", below), 0o700)) })
			}, "moving it aside"},
		} {
			if strings.HasSuffix(test.name, "takes no files") && os.Geteuid() == 0 {
				continue // root may write everywhere
			}
			test.damage()
			n, log, err := l.start(t, l.cfg)
			if err != nil {
				t.Fatalf("%s: %v", test.name, err)
			}
			l.ready(t, n)
			must(t, n.Close())
			if text := log.String(); !strings.Contains(text, test.told) || test.told == "" && strings.Contains(text, "compiled module") {
				t.Errorf("%s: the log does not say %q:\n%s", test.name, test.told, text)
			}
		}
	})
}
