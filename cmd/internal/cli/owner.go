package cli

import (
	"fmt"
	"io"
	"os"

	"github.com/edgereel/edgereel/internal/secretfile"
)

// warnOfOtherOwner warns if root writes into the directory of a node that runs as another
// user. The node could not read the new files.
func warnOfOtherOwner(out io.Writer, dir string) {
	info, err := os.Stat(dir)
	if err != nil || os.Geteuid() != 0 {
		return
	}
	if owner, known := secretfile.OwnerOf(info); known && owner != 0 {
		fmt.Fprintf(out, "warning: %s belongs to user %d, who cannot read the files that root creates. Before you start the node, run: chown -R %[2]d %[1]q\n", dir, owner)
	}
}
