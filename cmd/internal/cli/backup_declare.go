package cli

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// backupDeclare is `edgereel backup declare`.
type backupDeclare struct {
	targetFlags
	ID              string       `arg:"" help:"ID of the cluster, as backup list shows it."`
	As              lineage.Role `help:"What the cluster is: takeover or copy." enum:"takeover,copy" required:"" placeholder:"ROLE"`
	Identity        string       `help:"File with a recipient's private key." required:"" placeholder:"FILE" type:"path"`
	AllowKnownSeeds bool         `help:"Let a replaced cluster resume although its successor's auditors may know its seeds."`
	DryRun          bool         `help:"Only print the resulting lineage."`
	Yes             bool         `help:"Do not ask for confirmation."`
	JSON            bool         `help:"Print JSON, see docs/cli-json.md."`
}

// declareReport is the --json output of backup declare.
type declareReport struct {
	Schema   int             `json:"schema"`
	Recorded bool            `json:"recorded"` // false with --dry-run
	Lineage  []listedCluster `json:"lineage"`
}

func (*backupDeclare) Help() string {
	return `Records in the target what a restored or recovered cluster is for.

A takeover is the only cluster that may take money. The others refuse writes within 25
seconds, and stay readable. To undo a takeover, declare the old cluster a takeover.

A copy is for tests. It raises no alert, and restores of production ignore its player
blocks, so never declare a cluster a copy if real players have used it.

Exit codes: 0 recorded, 1 rejected or failed, 2 usage.

Examples:
  edgereel backup declare prod-2 --as takeover --target /mnt/backup --identity key.txt
  edgereel backup declare staging --as copy --target /mnt/backup --identity key.txt --yes`
}

// Run records a cluster's role.
func (b *backupDeclare) Run(ctx context.Context, std *streams) error {
	store, _, err := b.openStore()
	if err != nil {
		return err
	}
	defer func() { _ = store.Close() }()
	f, key, err := b.findFamily(ctx, store)
	if err != nil {
		return err
	}
	record, err := f.tree.Declare(lineage.Record{Cluster: b.ID, Role: b.As, WrittenMS: time.Now().UnixMilli()}, f.backedUp)
	if err != nil {
		return err
	}
	next := f.tree.With(record)
	if err := b.checkResumed(std.err, f, next); err != nil {
		return err
	}
	printUnreached(std.err, f.tree.Unreached(record, f.backedUp))
	f.tree = next
	report := declareReport{Schema: 1, Recorded: !b.DryRun, Lineage: f.rows()}
	if !b.DryRun && !b.Yes {
		fmt.Fprint(std.err, "The result would be:\n\n")
		if err := errors.Join(printLineage(std.err, report.Lineage), confirmCluster(std, "the cluster", b.ID)); err != nil {
			return err
		}
	}
	outcome := "Nothing was written."
	if !b.DryRun {
		noteChange(ctx)
		if err := f.target.Write(ctx, key, f.tree); err != nil {
			return fmt.Errorf("%w; allow writes to %s in the target, and repeat the command", err, lineage.Prefix)
		}
		outcome = fmt.Sprintf("Cluster %s is now a %s. Running clusters that reach this target follow within 25 seconds.", b.ID, b.As)
	}
	if b.JSON {
		return printJSON(std.out, report)
	}
	fmt.Fprintf(std.out, "%s\n\n", outcome)
	return printLineage(std.out, report.Lineage)
}

// checkResumed guards a replaced cluster that would serve again. Its sessions are still open, and a
// successor that has run may have revealed their seeds (PROTOCOL 47).
func (b *backupDeclare) checkResumed(warnings io.Writer, f family, next lineage.Tree) error {
	for _, successor := range f.clusters() {
		for _, old := range f.tree.Ancestors(successor) {
			if b.AllowKnownSeeds || !f.tree.WasTakeover(successor) || f.tree.ReplacedBy(old) == "" || next.ReplacedBy(old) != "" {
				continue
			}
			if slices.Contains(f.backedUp, successor) {
				return fmt.Errorf("cluster %s has run, so its auditors may be able to predict the open sessions of %s: "+
					"restore %[2]s as a new takeover instead, or pass --allow-known-seeds", successor, old)
			}
			fmt.Fprintf(warnings, "If cluster %s was ever started, its auditors may be able to predict the open sessions of %s; see docs/reference/takeover.md.\n", successor, old)
		}
	}
	return nil
}

// findFamily returns the lineage that includes the cluster, and its signing key.
func (b *backupDeclare) findFamily(ctx context.Context, store objectstore.Store) (found family, key ed25519.PrivateKey, _ error) {
	keys, err := b.signingKeys(ctx, store)
	if err != nil {
		return found, nil, err
	}
	for signer, candidate := range keys {
		switch f, err := readFamily(ctx, &lineage.Target{Store: store, Signer: signer}); {
		case err != nil:
			return found, nil, err
		case !slices.Contains(f.clusters(), b.ID):
		case key != nil:
			return found, nil, usage("several signers have a cluster %q: choose one with --signer", b.ID)
		default:
			found, key = f, candidate
		}
	}
	if key == nil {
		return found, nil, fmt.Errorf("%s has no record or backup of a cluster %q for this key: `edgereel backup list` shows the IDs", store, b.ID)
	}
	return found, key, nil
}

// signingKeys returns the keys of all backups that the identity decrypts, by signer. A test copy
// can therefore be declared without its own private key.
func (b *backupDeclare) signingKeys(ctx context.Context, store objectstore.Store) (map[string]ed25519.PrivateKey, error) {
	identities, err := backup.ReadIdentities(b.Identity)
	if err != nil {
		return nil, err
	}
	clusters, err := backup.Clusters(ctx, store)
	if err != nil {
		return nil, err
	}
	keys, reason := map[string]ed25519.PrivateKey{}, errNoBackupIn(store)
	for _, cluster := range clusters {
		switch r, err := backup.Open(ctx, backup.ReaderConfig{Store: store, Cluster: cluster, Identities: identities, Signer: b.Signer}); {
		case backup.DefectOf(err) != "":
			reason = err
		case err != nil:
			return nil, err
		default:
			keys[r.Signer()] = r.Keys.SigningKey
		}
	}
	if len(keys) == 0 {
		return nil, reason
	}
	return keys, nil
}
