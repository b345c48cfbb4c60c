package wallet_test

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/printer"
	"go/token"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic/meter"
	"github.com/edgereel/edgereel/wallet"
)

// TestVersion_NamesWhatDecides holds what Apply decides by beside its operations: limits,
// classes, currencies, and the meter that modules are held to. Two builds that follow the same version
// have to have the same, or their replicas differ.
func TestVersion_NamesWhatDecides(t *testing.T) {
	for version := uint8(5); version <= wallet.Version; version++ {
		path := filepath.Join("testdata", "golden", fmt.Sprint("v", version), "decides.txt")
		now := currencies(version)
		if version == wallet.Version {
			now += limits(t)
		}
		if _, err := os.Stat(path); *update && err != nil {
			if err := os.WriteFile(path, []byte(now), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if version < wallet.Version {
			// A shard follows it until every voter knows the next one, and goes by its numbers.
			now = stillThere(string(text), now+limits(t))
		}
		if string(text) != now {
			t.Errorf("version %d of the ledger decides by other numbers now:\n%s\nBegin a new version in kinds.go, and write its file with -update.",
				version, firstDifference(string(text), now))
		}
	}
}

// stillThere gives the lines of a version's file that this build still has. A limit that
// changes with a new version needs a name of its own, beside the old one. Which meter
// modules are held to is not decided by Apply: nodes learn a later one from releases.
func stillThere(old, now string) string {
	var out strings.Builder
	for line := range strings.Lines(old) {
		if strings.HasPrefix(line, "meter ") || strings.Contains(now, line) {
			out.WriteString(line)
		}
	}
	return out.String()
}

func currencies(version uint8) string {
	var out strings.Builder
	for _, c := range wallet.Currencies(version) {
		fmt.Fprintf(&out, "currency %s %d\n", c.Code, c.Exponent)
	}
	return out.String()
}

func limits(t *testing.T) string {
	t.Helper()
	files := token.NewFileSet()
	parsed, err := parser.ParseFile(files, "shard_limits.go", nil, parser.SkipObjectResolution)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	for _, decl := range parsed.Decls {
		if d, ok := decl.(*ast.GenDecl); ok && d.Tok == token.CONST {
			for _, spec := range d.Specs {
				s := spec.(*ast.ValueSpec)
				fmt.Fprintf(&out, "limit %s ", s.Names[0])
				if err := printer.Fprint(&out, files, s.Values[0]); err != nil {
					t.Fatal(err)
				}
				out.WriteByte('\n')
			}
		}
	}
	for class := range wallet.Classes {
		fmt.Fprintf(&out, "class %d from %d\n", class, wallet.ClassFrom(class))
	}
	fmt.Fprintf(&out, "operations of an entry %d\nsequences to a checkpoint %d\nshares %d\nmeter %d\n",
		wallet.MaxEntryOps, wallet.CheckpointEvery, wallet.ShareAll, meter.Version)
	return out.String()
}
