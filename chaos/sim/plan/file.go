package plan

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/edgereel/edgereel/chaos/faults/faultcatalog"
	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/internal/timetext"
)

// Version is the version of the plan file format.
const Version = 1

// File is a plan file, which describes a repeatable simulation. The seed determines
// everything except the faults and the goroutine schedule.
type File struct {
	Version int    `json:"version"`
	Stack   string `json:"stack"`
	Seed    uint64 `json:"seed"`
	// Virtual is the simulated duration of the run that generated the faults. It does
	// not limit a replay, which lasts as long as the faults take.
	Virtual string  `json:"virtual"`
	Faults  []Fault `json:"faults"`
}

// Duration returns Virtual as a time.Duration.
func (f *File) Duration() time.Duration {
	d, _ := timetext.Duration(f.Virtual) // validated by Read
	return d
}

// Read reads a plan file. It rejects unknown keys, invalid values and faults that the
// plan's stack does not support.
func Read(path string) (*File, error) {
	b, err := textfile.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the plan: %w", err)
	}
	f := &File{}
	if err := strict(b, f); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if f.Version != Version {
		return nil, fmt.Errorf("%s: unsupported version %d; this build reads version %d", path, f.Version, Version)
	}
	if d, err := timetext.Duration(f.Virtual); err != nil || d <= 0 {
		return nil, fmt.Errorf("%s: virtual %q must be a positive duration, such as 30m", path, f.Virtual)
	}
	for i, fault := range f.Faults {
		if _, err := faultcatalog.PlanKind(string(fault.Kind), stacks(f.Stack)...); err != nil {
			return nil, fmt.Errorf("%s: fault %d: %w", path, i+1, err)
		}
	}
	return f, nil
}

// stacks returns the simulation with the given name, "whole" or "shards". For any
// other name, it returns both simulations.
func stacks(name string) []faultcatalog.Runner {
	if stack := faultcatalog.Runner(name); stack == faultcatalog.Whole || stack == faultcatalog.Shards {
		return []faultcatalog.Runner{stack}
	}
	return []faultcatalog.Runner{faultcatalog.Whole, faultcatalog.Shards}
}

// Write writes the plan to path, with one fault per line.
func (f *File) Write(path string) error {
	var b bytes.Buffer
	head, err := json.Marshal(File{Version: Version, Stack: f.Stack, Seed: f.Seed, Virtual: f.Virtual, Faults: []Fault{}})
	if err != nil {
		return fmt.Errorf("write the plan: %w", err)
	}
	b.Write(bytes.TrimSuffix(head, []byte("]}")))
	for i, fault := range f.Faults {
		text, err := json.Marshal(fault)
		if err != nil {
			return fmt.Errorf("write the plan: %w", err)
		}
		if i > 0 {
			b.WriteByte(',')
		}
		fmt.Fprintf(&b, "\n  %s", text)
	}
	b.WriteString("\n]}\n")
	if err := os.WriteFile(path, b.Bytes(), 0o600); err != nil {
		return fmt.Errorf("write the plan: %w", err)
	}
	return nil
}

// strict decodes JSON and rejects unknown fields.
func strict(b []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	return d.Decode(into)
}
