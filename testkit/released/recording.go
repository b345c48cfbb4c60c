package released

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// Recording reports whether the tests should record this release's behaviour
// again. To record a new release, add it to All and run:
//
//	EDGEREEL_RECORD=v0.2.0 EDGEREEL_CI=1 go test -count=1 -run Released ./...
func (r Release) Recording() bool { return os.Getenv("EDGEREEL_RECORD") == r.String() }

// File returns the path of one of the release's recordings, relative to the
// directory that contains testdata.
func (r Release) File(name string) string {
	return filepath.Join("testdata", "released", r.String(), name)
}

// Recorded returns the recording at path. If r is being recorded, Recorded first
// replaces the file with the result of record.
func Recorded[T any](t *testing.T, r Release, path string, record func() T) T {
	t.Helper()
	if r.Recording() {
		write(t, path, record())
	}
	return Read[T](t, path)
}

// Read returns the recording at path.
func Read[T any](t *testing.T, path string) T {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var kept T
	d := json.NewDecoder(bytes.NewReader(content))
	d.UseNumber()
	if err := d.Decode(&kept); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return kept
}

// RecordResponses adds responses to the recording at path. Existing patterns are
// widened, so after several runs only values that never vary must match exactly.
// For the fields named in moving, only the type is recorded.
func RecordResponses(t *testing.T, path string, answers map[string]any, moving ...string) {
	t.Helper()
	kept := map[string]any{}
	if _, err := os.Stat(path); err == nil {
		kept = Read[map[string]any](t, path)
	}
	for question, answer := range answers {
		if before, ok := kept[question]; ok {
			kept[question] = Widen(before, answer)
		} else {
			kept[question] = Note(answer, moving...)
		}
	}
	write(t, path, kept)
}

// write stores a list or an object as JSON, with one element per line.
func write(t *testing.T, path string, content any) {
	t.Helper()
	var lines []string
	line := func(before string, element any) {
		var out strings.Builder
		e := json.NewEncoder(&out)
		e.SetEscapeHTML(false)
		if err := e.Encode(element); err != nil {
			t.Fatal(err)
		}
		lines = append(lines, before+strings.TrimSpace(out.String()))
	}
	ends := "[]"
	switch content := reflect.ValueOf(content); content.Kind() {
	case reflect.Slice:
		for _, element := range content.Seq2() {
			line("", element.Interface())
		}
	case reflect.Map:
		ends = "{}"
		for name, element := range content.Seq2() {
			line(strconv.Quote(name.String())+": ", element.Interface())
		}
		slices.Sort(lines)
	default:
		t.Fatalf("a %s is neither a list nor an object", content.Kind())
	}
	err := os.MkdirAll(filepath.Dir(path), 0o750)
	if err == nil {
		err = os.WriteFile(path, []byte(ends[:1]+"\n"+strings.Join(lines, ",\n")+"\n"+ends[1:]+"\n"), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// Run compiles a Go program against the release's packages, runs it and returns
// its output.
func (r Release) Run(t *testing.T, program string, args ...string) []byte {
	t.Helper()
	source := r.Source(t)
	dir, err := os.MkdirTemp(source, "program") //nolint:usetesting // it must be inside the module to import internal packages
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	path := filepath.Join(dir, "main.go")
	if err := os.WriteFile(path, []byte(program), 0o600); err != nil {
		t.Fatal(err)
	}
	return []byte(run(t, "go", append([]string{"-C", source, "run", "-trimpath", path}, args...)...))
}

// RunOn is Run for a program that takes the path of a file and prints JSON.
func (r Release) RunOn(t *testing.T, program, file string) any {
	t.Helper()
	path, err := filepath.Abs(file)
	if err != nil {
		t.Fatal(err)
	}
	return Decode(t, r.Run(t, program, path))
}

// Decode parses JSON into the form that patterns use.
func Decode(t *testing.T, content []byte) any {
	t.Helper()
	d := json.NewDecoder(bytes.NewReader(content))
	d.UseNumber()
	var value any
	if err := d.Decode(&value); err != nil {
		t.Fatalf("%v in %.200s", err, content)
	}
	return value
}

// HelpOf returns a Help that runs the given binary with --help.
func HelpOf(program string) Help {
	return func(verb ...string) string {
		out, _ := exec.Command(program, append(slices.Clone(verb), "--help")...).Output() //nolint:noctx // help ends at once
		return string(out)
	}
}

// Judge fails the test for each difference that has no entry in reasons, and for each
// entry that matches no difference.
func Judge(t *testing.T, found []string, reasons map[string]string) {
	t.Helper()
	for _, difference := range found {
		if reasons[difference] == "" {
			t.Errorf("programs written for this release would break: %s", difference)
		}
	}
	for difference := range reasons {
		if !slices.Contains(found, difference) {
			t.Errorf("this accepted difference no longer occurs: %s", difference)
		}
	}
}
