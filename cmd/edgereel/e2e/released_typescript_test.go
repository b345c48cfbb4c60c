//go:build unix

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/released"
	"github.com/edgereel/edgereel/testkit/tier"
)

// TestReleased_TypeScriptClient checks that the latest release's programs type-check and run with
// the current client, and that the release's client works with the current nodes.
func TestReleased_TypeScriptClient(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	source, tsc := filepath.Join(released.Latest().Source(t), "sdk", "client", "typescript"), clientTool(t, typeScriptClient+"/node_modules/.bin/tsc")
	project := typeScriptProjectOf(t, source)
	// Inside its own directory, the package's name refers to the release's client.
	old := filepath.Join(project, "released")
	if err := os.CopyFS(old, os.DirFS(source)); err != nil {
		t.Fatal(err)
	}
	runIn(t, old, nil, tsc)
	write(t, filepath.Join(project, "core.ts"), exportsCheck(t, old, ""))
	write(t, filepath.Join(project, "page.ts"), exportsCheck(t, old, "/page"))
	// Parameters are compared in both directions, so that a message may gain fields.
	runIn(t, project, nil, tsc, "--noEmit", "--strict", "--strictFunctionTypes", "false", "--target", "es2022", "--module", "nodenext", "core.ts", "page.ts")

	for name, dir := range map[string]string{"current client": project, "released client": filepath.Join(old, "test")} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startClusterOf(t, program(t), t.TempDir(), nil, "--no-reports")
			c.awaitActivation()
			env := []string{"EDGEREEL_CLUSTER=" + c.file.Path, "NODE_EXTRA_CA_CERTS=" + filepath.Join(c.dir, "ca", "ca.pem")}
			runIn(t, dir, env, clientTool(t, "node"), "--test", "cluster.test.js")
		})
	}
}

// publicMembers compares classes without their private members, and makes optional fields
// required, so that their removal is noticed.
const publicMembers = `
type Public<T> = T extends string | number | bigint | boolean | Uint8Array | AbortSignal | URL | Request | Response ? T
  : T extends Promise<infer V> ? Promise<Public<V>>
  : T extends (...args: infer A) => infer R ? (...args: { [I in keyof A]: Public<A[I]> }) => Public<R>
  : { [K in keyof T]-?: Public<T[K]> };
`

var exportList = regexp.MustCompile(`export (type )?\{([^}]+)\}`)

// exportsCheck returns a program that compiles only if an entry point of the current client
// still has each export of the client in dir, with a compatible type.
func exportsCheck(t *testing.T, dir, entry string) []byte {
	t.Helper()
	lists := exportList.FindAllStringSubmatch(string(readFile(t, filepath.Join(dir, "dist", entry, "index.d.ts"))), -1)
	if len(lists) == 0 {
		t.Fatalf("the entry point %q exports nothing", entry)
	}
	check := fmt.Appendf(nil, "import * as now from '@edgereel/client%[1]s';\nimport * as old from './released/dist%[1]s/index.js';%s", entry, publicMembers)
	for _, list := range lists {
		for export := range strings.SplitSeq(strings.Trim(list[2], ", \n"), ",") {
			name, isType := strings.CutPrefix(strings.TrimSpace(export), "type ")
			of := "typeof %s." + name
			if name == "Applied" || name == "Result" {
				of = "%s." + name + "<string>"
			} else if isType || list[1] != "" {
				of = "%s." + name
			}
			check = fmt.Appendf(check, "export const keeps_%s = (value: Public<"+of+">): Public<"+of+"> => value;\n", name, "now", "old")
		}
	}
	return check
}
