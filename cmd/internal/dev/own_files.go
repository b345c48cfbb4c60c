package dev

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/devname"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

// ownFiles returns the files and directories that dev creates in dir, and the directories that
// they may share with the user's files. The state comes last, so that an interrupted --fresh
// can be repeated.
func ownFiles(dir string) (own, shared []string) {
	l, f := layout{dir: dir}, provision.Folder(dir)
	for _, s := range sites {
		own = append(own, f.Node(s.node))
	}
	keys := f.Keys()
	own = append(own, f.CA(), filepath.Join(f.Authority(), transport.CAKeyFile), keys.Seeds, keys.Tokens, keys.Directory, l.studioKey(), l.backupKey(),
		l.clusterFile(), l.operatorFile(), l.backupDir(), filepath.Join(dir, analyticsDir), filepath.Join(dir, sandboxDir), filepath.Join(dir, stateFile))
	return own, []string{filepath.Dir(own[0]), f.Authority(), filepath.Dir(keys.Seeds)}
}

// refuseForeign returns an error if dev would use, replace or delete a file in dir that it did not create.
func refuseForeign(dir string) error {
	const advice = "use an empty directory or that of an earlier dev cluster"
	var saved state
	text, _ := bounded.ReadFile(filepath.Join(dir, stateFile), bounded.TextBytes)
	isSandbox := json.Unmarshal(text, &saved) == nil && devname.Is(saved.Cluster)
	own, shared := ownFiles(dir)
	if nodes, _ := os.ReadDir(shared[0]); len(nodes) > 0 && len(text) == 0 {
		return fmt.Errorf("%s has nodes but no %s; %s", dir, stateFile, advice)
	}
	foreign := []string{provision.Folder(dir).Identity()} // only cluster init and a restore write it
	if !isSandbox {
		foreign = append(foreign, own...)
	}
	for _, path := range foreign {
		if _, err := os.Lstat(path); err == nil {
			return fmt.Errorf("%s does not belong to a dev cluster; %s", path, advice)
		}
	}
	return nil
}

// empty removes what dev created in the directory, and leaves other files alone.
func empty(dir string) error {
	own, shared := ownFiles(dir)
	for _, path := range shared {
		if info, err := os.Lstat(path); err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return fmt.Errorf("%s is a link, and the files behind it may be another cluster's; remove the link, or choose another --data", path)
		}
	}
	for _, path := range own {
		if err := os.RemoveAll(path); err != nil {
			return fmt.Errorf("empty data directory: %w", err)
		}
	}
	return nil
}
