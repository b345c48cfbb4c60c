package cli

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/node/backup"
)

// backupKeygen is `edgereel backup keygen`.
type backupKeygen struct {
	Out  string `help:"New file for the private key." required:"" placeholder:"FILE" type:"path"`
	JSON bool   `help:"Print JSON, see docs/cli-json.md."`
}

// backupKeyReport is the --json output of backup keygen.
type backupKeyReport struct {
	Schema    int    `json:"schema"`
	Identity  string `json:"identity"`  // the file with the private key
	Recipient string `json:"recipient"` // the public key, for backup.recipients
}

func (*backupKeygen) Help() string {
	return `Writes an age private key to a file and prints its public key. List the public key
under backup.recipients in the plan or node.yaml. Keys from age-keygen work too.

Exit codes: 0 done, 1 the file exists or cannot be written, 2 usage.

Examples:
  edgereel backup keygen --out backup-key.txt`
}

// Run creates the key.
func (c *backupKeygen) Run(ctx context.Context, std *streams) error {
	recipient, err := backup.NewIdentity(c.Out)
	if err != nil {
		return err
	}
	noteChange(ctx)
	if c.JSON {
		return printJSON(std.out, backupKeyReport{1, c.Out, recipient})
	}
	fmt.Fprintf(std.err, "Wrote the private key to %s. Keep it off the nodes; a restore needs it.\nAdd this public key to backup.recipients:\n", c.Out)
	_, err = fmt.Fprintln(std.out, recipient)
	return err
}
