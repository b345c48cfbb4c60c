// Command exports compares the exported Go declarations with those of every
// release, and fails if a program written for a release would no longer compile.
//
//	go -C tools run ./exports -root ..                # compare
//	go -C tools run ./exports -root OLD -write v0.2.0 # record a release
//
// Each release has a directory here. Its released.txt holds the declarations as Go
// without function bodies. Its accepted.txt lists the accepted differences, each
// below its reason.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/exp/apidiff"
)

const (
	module       = "github.com/edgereel/edgereel"
	releasedFile = "released.txt"
	acceptedFile = "accepted.txt"
)

func main() {
	root := flag.String("root", "..", "root of the checkout")
	record := flag.String("write", "", "record the checkout as this `release` instead of comparing it")
	flag.Parse()
	if err := run(*root, *record); err != nil {
		fmt.Fprintln(os.Stderr, "exports:", err)
		os.Exit(1)
	}
}

func run(root, record string) error {
	open, err := load(root)
	if err != nil {
		return fmt.Errorf("load the packages: %w", err)
	}
	now := declare(open)
	if record != "" {
		if _, err := read(root, now); err != nil {
			return fmt.Errorf("the declarations do not compile: %w", err)
		}
		return os.WriteFile(filepath.Join("exports", record, releasedFile), []byte(now), 0o644)
	}
	dirs, _ := filepath.Glob(filepath.Join("exports", "v[0-9]*")) // the pattern is valid
	if len(dirs) == 0 {
		return errors.New("found no recorded release; run tools/exports.sh")
	}
	var failures []error
	for _, dir := range dirs {
		if err := compare(root, dir, now); err != nil {
			failures = append(failures, fmt.Errorf("tools/%s: %w", dir, err))
		} else {
			fmt.Println("compatible with", filepath.Base(dir))
		}
	}
	return errors.Join(failures...)
}

// compare checks the current declarations against the release recorded in dir.
func compare(root, dir, now string) error {
	released, err := os.ReadFile(filepath.Join(dir, releasedFile))
	if err != nil {
		return err
	}
	accepted, err := os.ReadFile(filepath.Join(dir, acceptedFile))
	if err != nil {
		return err
	}
	found, err := differences(root, string(released), now)
	if err != nil {
		return err
	}
	return judge(found, string(accepted))
}

// differences returns the incompatible changes from the old declarations to the
// current ones.
func differences(root, old, now string) ([]string, error) {
	read, err := read(root, old, now)
	if err != nil {
		return nil, err
	}
	var found []string
	for _, change := range apidiff.Changes(read[0], read[1]).Changes {
		if !change.Compatible {
			found = append(found, change.Message)
		}
	}
	return found, nil
}
