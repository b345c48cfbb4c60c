package plan

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/edgereel/edgereel/internal/faultcatalog"
)

// Version numbers the form of a file.
const Version = 1

// File is one simulation that can be made again: its seed decides everything but
// the faults and the runtime's schedule.
type File struct {
	Version int    `json:"version"`
	Stack   string `json:"stack"`
	Seed    uint64 `json:"seed"`
	// Virtual is how long the run was that the faults were drawn for; made again,
	// they take the time they need.
	Virtual string  `json:"virtual"`
	Faults  []Fault `json:"faults"`
}

// Duration is Virtual.
func (f *File) Duration() time.Duration {
	d, _ := time.ParseDuration(f.Virtual) // Read has looked at it
	return d
}

// Read reads a file and refuses one it does not understand completely.
func Read(path string) (*File, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the plan: %w", err)
	}
	f := &File{}
	if err := strict(b, f); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	if f.Version != Version {
		return nil, fmt.Errorf("%s: version %d, this build knows %d", path, f.Version, Version)
	}
	if d, err := time.ParseDuration(f.Virtual); err != nil || d <= 0 {
		return nil, fmt.Errorf("%s: virtual %q is no time above 0, such as 30m", path, f.Virtual)
	}
	for i, fault := range f.Faults {
		if _, err := faultcatalog.PlanKind(string(fault.Kind), stacks(f.Stack)...); err != nil {
			return nil, fmt.Errorf("%s: fault %d: %w", path, i+1, err)
		}
	}
	return f, nil
}

// stacks returns the simulation that a plan names, or both if it names neither.
func stacks(name string) []faultcatalog.Runner {
	if stack := faultcatalog.Runner(name); stack == faultcatalog.Whole || stack == faultcatalog.Shards {
		return []faultcatalog.Runner{stack}
	}
	return []faultcatalog.Runner{faultcatalog.Whole, faultcatalog.Shards}
}

// Write writes it, a fault a line.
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

// strict refuses fields that nobody knows.
func strict(b []byte, into any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	return d.Decode(into)
}
