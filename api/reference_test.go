package api_test

import (
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

var update = flag.Bool("update", false, "write the pages and the TypeScript schema anew")

const written = "This page is generated from the code (`go test ./api -update`).\n"

func comparePage(t *testing.T, path, want string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(path, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(path); err != nil || string(got) != want {
		t.Errorf("%s is not what the code says (%v): run go test ./api -update", path, err)
	}
}

// table has one row for all names of which the other columns say the same.
type table struct {
	columns []string
	names   map[string][]string
}

func (t *table) add(name, columns string) {
	if t.names == nil {
		t.names = map[string][]string{}
	}
	if t.names[columns] == nil {
		t.columns = append(t.columns, columns)
	}
	t.names[columns] = append(t.names[columns], name)
}

func (t *table) rows() (rows string) {
	for _, columns := range t.columns {
		rows += "| " + strings.Join(t.names[columns], ", ") + " | " + columns + " |\n"
	}
	return rows
}

func TestReference_Errors(t *testing.T) {
	page := "# Errors\n\nEvery error has the form `effect: code: text` and carries a hint. Each code is listed under its usual effect. " +
		"**Act on the effect in the error you received**; see [what to do](../casino/guide.md#what-to-do-when-a-call-fails). " +
		"A *final* rejection also applies to earlier attempts of the request that are still in flight. " +
		"All rejections by the release registry have HTTP status 400, and an unknown path returns 404. " + written
	effects := map[string]*table{}
	for _, c := range api.Codes() {
		effect := "`" + api.EffectWord(c.Effect) + "`"
		if api.Final(c.Name) {
			effect += ", final"
		}
		w := httptest.NewRecorder()
		if err := api.WriteRefusal(w, httptest.NewRequestWithContext(t.Context(), http.MethodPost, "/", nil), c.Name); err != nil {
			t.Fatal(err)
		}
		if c.Effect == edgereelv1.Effect_EFFECT_NOT_APPLIED && w.Code == http.StatusTooManyRequests {
			t.Errorf("%s will not get better, and libraries repeat a 429", c.Name)
		}
		if effects[effect] == nil {
			effects[effect] = &table{}
		}
		effects[effect].add("`"+c.Name+"`", fmt.Sprintf("%d | %s", w.Code, strings.ReplaceAll(c.Hint, "<", `\<`)))
	}
	for _, effect := range slices.Sorted(maps.Keys(effects)) {
		page += "\n## " + effect + "\n\n| code | HTTP | what to do |\n|---|---|---|\n" + effects[effect].rows()
	}
	comparePage(t, "../docs/reference/errors.md", page)
}

func TestReference_Procedures(t *testing.T) {
	page := "# Procedures\n\nEach procedure is a POST to `https://NODE/edgereel.v1.PROCEDURE`; [the schema](../../api/proto/edgereel/v1) defines the messages. " +
		"A token needs one of the roles. Once a *keyed* call is committed, a retry with its idempotency key returns the original result, even if the token has expired. " +
		"Some calls marked *changes*, such as `Correct`, `BlockPlayer` and `SetLimits`, also have an idempotency key, but their retries need a valid token. " +
		"A number in parentheses is the method number on the play stream. " + written +
		"\n| procedures | roles | access |\n|---|---|---|\n"
	var procedures table
	for _, p := range api.Procedures() {
		name := "`" + strings.TrimPrefix(p.Path, "/edgereel.v1.") + "`"
		if p.Frame != 0 {
			name += fmt.Sprintf(" (%d)", p.Frame)
		}
		procedures.add(name, fmt.Sprintf("%s | %s", strings.Join(p.Roles, ", "), p.Access))
	}
	comparePage(t, "../docs/reference/procedures.md", page+procedures.rows())
}

func TestProcedures_AreThoseOfTheSchema(t *testing.T) {
	rows := api.Procedures()
	protoregistry.GlobalFiles.RangeFilesByPackage("edgereel.v1", func(file protoreflect.FileDescriptor) bool {
		for s := range file.Services().Len() {
			service := file.Services().Get(s)
			for m := range service.Methods().Len() {
				method := service.Methods().Get(m)
				path := fmt.Sprintf("/%s/%s", service.FullName(), method.Name())
				i := slices.IndexFunc(rows, func(p api.Procedure) bool { return p.Path == path })
				switch {
				case i < 0:
					t.Fatalf("%s has no row", path)
				case len(rows[i].Roles) == 0:
					t.Errorf("%s has no role", path)
				case api.AccessOf(dynamicpb.NewMessage(method.Input())) != rows[i].Access:
					t.Errorf("the request of %s does not tell its access", path)
				case rows[i].Has(api.SelfLogged|api.NotLogged) && rows[i].Access != api.Changes:
					t.Errorf("%s is exempt from the audit log, which only takes changes", path)
				case rows[i].Has(api.Forwarded) && rows[i].Has(api.Local|api.NeedsReplica|api.SameVoter):
					t.Errorf("%s has two routes", path)
				case rows[i].Has(api.PerOperator) && !slices.Contains(rows[i].Roles, "auditor"):
					t.Errorf("%s is open to the auditor of one operator, but not to auditors", path)
				case method.IsStreamingClient():
					t.Errorf("the handler of %s would run before the gateway has read and admitted a request", path)
				}
				rows = slices.Delete(rows, i, i+1)
			}
		}
		return true
	})
	if len(rows) != 0 {
		t.Errorf("rows without a procedure: %v", rows)
	}
}

// namesCode finds the places where source code gives an error its code.
var namesCode = regexp.MustCompile(`(?:[cC]ode\w*(?: +[\w.]*Code)? +=|[cC]ode:|\b(?:[rR]efuse|RefuseWithHint|usual|CodeFor|fault)\(|RefuseFor\([^,]+,|Error\([\w.]+,|\{dsse\.\w+,) ?"([a-z_]+)"`)

func TestCodes_AreThoseOfTheSource(t *testing.T) {
	used := map[string]string{}
	for _, folder := range []string{"../api", "../wallet", "../consensus", "../node"} {
		err := filepath.WalkDir(folder, func(path string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			source, err := os.ReadFile(path)
			for _, found := range namesCode.FindAllSubmatch(source, -1) {
				used[string(found[1])] = path
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	delete(used, "no_way_back") // only nodes send it to each other
	for _, c := range api.Codes() {
		if used[c.Name] == "" {
			t.Errorf("%s is listed twice, or nothing answers with it", c.Name)
		}
		delete(used, c.Name)
	}
	for code, path := range used {
		t.Errorf("%s has the code %s, which is not listed", path, code)
	}
}

// Who changes a payment that may have been applied, and sends it under a new id, pays twice.
func TestCodeFor_NoCorrectionOfWhatMayBeRight(t *testing.T) {
	for _, c := range append(api.Codes(), api.Code{Name: "of_a_later_release"}) {
		for _, effect := range []edgereelv1.Effect{edgereelv1.Effect_EFFECT_UNKNOWN, edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE} {
			if got := api.CodeFor(c.Name, effect); got.Effect != effect || got.Hint == "" || strings.Contains(got.Hint, "Correct") {
				t.Errorf("%s of %v is %+v", c.Name, effect, got)
			}
		}
	}
	if err := api.Refuse("mistyped", "text"); api.DetailOf(err).GetEffect() != edgereelv1.Effect_EFFECT_UNKNOWN {
		t.Errorf("a code that is not listed says %v", err)
	}
}

// The reversal of an expired transaction is refused, and no other request would do better.
func TestCodeFor_ExpiredOriginal(t *testing.T) {
	const effect = edgereelv1.Effect_EFFECT_NOT_APPLIED
	if got := api.CodeFor("key_expired", effect); got.Effect != effect || !strings.HasPrefix(got.Hint, "Look") {
		t.Errorf("%+v", got)
	}
}
