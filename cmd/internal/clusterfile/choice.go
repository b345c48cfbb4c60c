package clusterfile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/devname"
	"github.com/edgereel/edgereel/internal/durable"
)

// choices records how the default cluster came about. All terminals share that default, so
// a command in one of them can replace the cluster on which another relies.
type choices struct {
	// Files are the cluster files that have been the default.
	Files []string `json:"files"`
	// Terminals has the latest login or use of each recent terminal, oldest first.
	Terminals []choice `json:"terminals"`
}

type choice struct {
	Terminal int    `json:"terminal"`
	File     string `json:"file"`
}

func (c choice) isOwn() bool { return c.Terminal == terminal() }

const (
	choicesFile  = "choices.json"
	maxTerminals = 100
	advice       = "run `edgereel cluster use` with one of these files, pass --cluster, or set " + EnvName
)

func (c *choices) choose(path string) {
	c.Terminals = append(slices.DeleteFunc(c.Terminals, choice.isOwn), choice{terminal(), path})
	c.Terminals = c.Terminals[max(0, len(c.Terminals)-maxTerminals):]
}

func readChoices() (c choices) {
	if path, err := cacheFile(choicesFile); err == nil {
		text, _ := bounded.ReadFile(path, bounded.TextBytes)
		_ = json.Unmarshal(text, &c) // without the record, nothing counts as chosen
	}
	return c
}

// record adds a new default, and the one that it replaces.
func (c choices) record(path string) error {
	replaced, _ := savedDefault() // there may be none
	c.Files = slices.DeleteFunc(append(c.Files, replaced, path), func(file string) bool { return !isFile(file) })
	slices.Sort(c.Files)
	c.Files = slices.Compact(c.Files)
	text, err := json.Marshal(c)
	note, noCache := cacheFile(choicesFile)
	if err := errors.Join(err, noCache); err != nil {
		return err
	}
	return durable.WriteFile(note, text, 0o600)
}

// Cluster returns the name of the cluster for which the file's token was issued, or "".
func (f *File) Cluster() string { return token.PeekAudience(cmp.Or(f.OperatorToken, f.StudioToken)) }

// String names the cluster and its file.
func (f *File) String() string {
	name := cmp.Or(f.Cluster(), "unnamed")
	if devname.Is(name) {
		name += ", a sandbox"
	}
	if f.Path == "" {
		return name
	}
	return name + " (" + f.Path + ")"
}

// CheckChosen returns an error if Open fell back to the default cluster, and the user may have
// meant another. It must be called before the cluster is changed.
func (f *File) CheckChosen() error {
	if !f.isDefault {
		return nil
	}
	if _, set := os.LookupEnv(EnvName); set {
		return fmt.Errorf("%s is empty: set it to a cluster, or unset it to use the default, %s", EnvName, f)
	}
	c := readChoices()
	if i := slices.IndexFunc(c.Terminals, choice.isOwn); i >= 0 {
		path := c.Terminals[i].File
		if chosen, err := Read(path); err == nil && f.sameCluster(chosen) {
			return nil
		} else if !devname.Is(f.Cluster()) {
			return fmt.Errorf("this terminal chose %s, but the default is now the cluster %s: %s", path, f, advice)
		}
	}
	return f.CheckOnlyCandidate()
}

// CheckOnlyCandidate returns an error if a terminal that has chosen no cluster could mean another one.
func (f *File) CheckOnlyCandidate() error {
	files := readChoices().Files
	names, _ := Names() // there are none without a configuration directory
	for _, name := range names {
		path, _ := Named(name) // Names has checked the name
		files = append(files, path)
	}
	for _, path := range files {
		other, err := Read(path)
		if err != nil {
			continue
		}
		// A login outlasts its sandbox, but the sandbox's own file exists only while it runs.
		mayHaveStopped := devname.Is(other.Cluster()) && !inDevDirectory(path)
		bothSandboxes := devname.Is(other.Cluster()) && devname.Is(f.Cluster())
		if !mayHaveStopped && !bothSandboxes && !f.sameCluster(other) {
			return fmt.Errorf("this terminal has not chosen between the cluster %s and the cluster %s: %s", f, other, advice)
		}
	}
	return nil
}

// sameCluster also compares addresses, because two clusters can have the same name.
func (f *File) sameCluster(other *File) bool {
	return f.Cluster() == other.Cluster() && slices.ContainsFunc(f.Nodes, func(n Node) bool {
		return slices.ContainsFunc(other.Nodes, func(o Node) bool { return o.API == n.API })
	})
}
