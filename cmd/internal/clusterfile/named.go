package clusterfile

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
)

var clusterName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9_-]{0,62}$`)

func namedFolder() (string, error) {
	home, err := os.UserConfigDir()
	if err != nil {
		return "", fmt.Errorf("find the directory of cluster files: %w", err)
	}
	return filepath.Join(home, "edgereel", "clusters"), nil
}

// Named returns the path at which cluster login stores the file of the named cluster.
func Named(name string) (string, error) {
	if !clusterName.MatchString(name) {
		return "", fmt.Errorf("%q is not a valid cluster name: use letters, digits, - and _", name)
	}
	folder, err := namedFolder()
	return filepath.Join(folder, name, "cluster.json"), err
}

// Names lists the clusters that the user has logged in to.
func Names() (names []string, err error) {
	folder, err := namedFolder()
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(folder)
	if err != nil && !os.IsNotExist(err) {
		return nil, fmt.Errorf("list the clusters: %w", err)
	}
	for _, e := range entries {
		if e.IsDir() && clusterName.MatchString(e.Name()) {
			names = append(names, e.Name())
		}
	}
	return names, nil
}

// orNamed resolves a --cluster value, which is either a file path or the name of a
// cluster that the user has logged in to. An existing file takes precedence. A value
// that matches neither is returned unchanged.
//
// The flag parser expands "prod" to "$PWD/prod", so a path directly inside the working
// directory is also tried as a cluster name.
func orNamed(path string) string {
	here, _ := filepath.Abs(filepath.Base(path))
	if isFile(path) || path != here && path != filepath.Base(path) {
		return path
	}
	if named, err := Named(filepath.Base(path)); err == nil && isFile(named) {
		return named
	}
	return path
}

func isFile(path string) bool {
	info, err := os.Stat(path) //nolint:gosec // the user chooses the file
	return err == nil && !info.IsDir()
}
