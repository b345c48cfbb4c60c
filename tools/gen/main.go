// Command gen generates Go code from the protobuf schema and rejects changes that
// would break deployed peers.
//
//	go -C tools run ./gen -root ..         # write
//	go -C tools run ./gen -root .. -check  # compare, change nothing
//
// It compiles the .proto files with a Go library instead of protoc or buf. The library
// needs only Go and builds in seconds, and buf would require a newer protobuf runtime
// than the module pins.
//
// api/schema.lock lists every field, enum value and procedure ever accepted. If a line
// no longer matches the schema, gen reports a breaking change. To allow it, mark the
// line as retired by hand, which makes the change visible in review.
package main

import (
	"bytes"
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/protoutil"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/pluginpb"
)

const (
	module    = "github.com/edgereel/edgereel"
	protoDir  = "api/proto"
	outputDir = "api/edgereel"
	lockFile  = "api/schema.lock"
)

func main() {
	root := flag.String("root", "..", "root of the checkout")
	check := flag.Bool("check", false, "fail when the committed files differ; write nothing")
	flag.Parse()
	if err := run(*root, *check); err != nil {
		fmt.Fprintln(os.Stderr, "gen:", err)
		os.Exit(1)
	}
}

func run(root string, check bool) error {
	files, err := compile(filepath.Join(root, protoDir))
	if err != nil {
		return fmt.Errorf("compile the schema: %w", err)
	}
	problems := lint(files)
	lock, broken, err := mergeLock(filepath.Join(root, lockFile), facts(files))
	if err != nil {
		return err
	}
	for _, line := range broken {
		problems = append(problems, "breaking change: no longer in the schema: "+line)
	}
	if len(problems) > 0 {
		return errors.New("schema refused:\n  " + strings.Join(problems, "\n  "))
	}
	want := map[string][]byte{lockFile: lock}
	for _, plugin := range []string{"protoc-gen-go", "protoc-gen-connect-go"} {
		if err := runPlugin(root, files, want, "tool", "-modfile=tools/go.mod", plugin); err != nil {
			return fmt.Errorf("run %s: %w", plugin, err)
		}
	}
	stale, err := staleFiles(root, want)
	if err != nil {
		return err
	}
	finish := write
	if check {
		finish = compare
	}
	if err := finish(root, want, stale); err != nil {
		return err
	}
	// This plugin imports package api, so it needs the code that was just generated.
	clear(want)
	if err := runPlugin(root, files, want, "run", "./api/openapi/gen"); err != nil {
		return fmt.Errorf("generate the OpenAPI document: %w", err)
	}
	return finish(root, want, nil)
}

// compile compiles all .proto files under dir, in path order.
func compile(dir string) (linker.Files, error) {
	var paths []string
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && strings.HasSuffix(path, ".proto") {
			relative, _ := filepath.Rel(dir, path)
			paths = append(paths, filepath.ToSlash(relative))
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	compiler := protocompile.Compiler{
		Resolver:       protocompile.WithStandardImports(&protocompile.SourceResolver{ImportPaths: []string{dir}}),
		SourceInfoMode: protocompile.SourceInfoStandard,
	}
	return compiler.Compile(context.Background(), paths...)
}

// runPlugin runs a protoc plugin and adds the generated files to the given map. The
// keys are paths relative to the repository root. goArgs is the go command that starts the plugin.
func runPlugin(root string, files linker.Files, out map[string][]byte, goArgs ...string) error {
	request := &pluginpb.CodeGeneratorRequest{Parameter: proto.String("module=" + module)}
	// A protoc plugin requires each file to be listed after the files that it imports.
	added := map[string]bool{}
	var add func(file linker.File)
	add = func(file linker.File) {
		if added[file.Path()] {
			return
		}
		added[file.Path()] = true
		for i := range file.Imports().Len() {
			add(file.FindImportByPath(file.Imports().Get(i).Path()))
		}
		request.ProtoFile = append(request.ProtoFile, protoutil.ProtoFromFileDescriptor(file))
	}
	for _, file := range files {
		add(file)
		request.FileToGenerate = append(request.FileToGenerate, file.Path())
	}
	input, err := proto.Marshal(request)
	if err != nil {
		return err
	}
	command := exec.Command("go", goArgs...)
	command.Dir = root
	command.Stdin = bytes.NewReader(input)
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err != nil {
		return err
	}
	var response pluginpb.CodeGeneratorResponse
	if err := proto.Unmarshal(output, &response); err != nil {
		return err
	}
	if response.Error != nil {
		return errors.New(response.GetError())
	}
	for _, file := range response.GetFile() {
		out[file.GetName()] = []byte(file.GetContent())
	}
	return nil
}

// staleFiles lists generated files that no .proto produces any more.
func staleFiles(root string, want map[string][]byte) ([]string, error) {
	var stale []string
	err := filepath.WalkDir(filepath.Join(root, outputDir), func(path string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil || entry.IsDir() {
			return err
		}
		relative, _ := filepath.Rel(root, path)
		if _, ok := want[filepath.ToSlash(relative)]; !ok {
			stale = append(stale, relative)
		}
		return nil
	})
	return stale, err
}

func compare(root string, want map[string][]byte, stale []string) error {
	differing := slices.Clone(stale)
	for name, content := range want {
		have, err := os.ReadFile(filepath.Join(root, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if !bytes.Equal(have, content) {
			differing = append(differing, name)
		}
	}
	if len(differing) == 0 {
		return nil
	}
	slices.Sort(differing)
	return fmt.Errorf("generated files are out of date; run tools/generate.sh:\n  %s", strings.Join(differing, "\n  "))
}

func write(root string, want map[string][]byte, stale []string) error {
	for _, name := range stale {
		if err := os.Remove(filepath.Join(root, name)); err != nil {
			return err
		}
	}
	for name, content := range want {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, content, 0o644); err != nil {
			return err
		}
	}
	return nil
}
