package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// backupGroup is `edgereel backup`.
type backupGroup struct {
	Status  backupStatus  `cmd:"" help:"Show how recent the running cluster's backup is."`
	Now     backupNow     `cmd:"" help:"Take new snapshots and wait until the backup is complete."`
	List    backupList    `cmd:"" help:"List the backups in a target and their restorable times."`
	Keygen  backupKeygen  `cmd:"" help:"Create a key pair for encrypting backups."`
	Verify  backupVerify  `cmd:"" help:"Check that a backup is intact."`
	Restore backupRestore `cmd:"" help:"Create a new cluster from a backup."`
	Declare backupDeclare `cmd:"" rare:"" help:"Declare a cluster a takeover or a test copy."`
	History backupHistory `cmd:"" rare:"" help:"Copy the journal segments of a backup to an archive directory."`
	Drill   backupDrill   `cmd:"" help:"Rehearse a restore in a scratch cluster."`
}

// targetFlags are the flags of every command that reads a backup target.
type targetFlags struct {
	Target          string `help:"Directory or s3://BUCKET/PREFIX that holds the backup." placeholder:"URL" xor:"source"`
	Config          string `help:"Take the target and the cluster ID from this node.yaml." placeholder:"FILE" type:"path" xor:"source"`
	Endpoint        string `help:"Address of the S3 server (default: Amazon S3)." placeholder:"URL"`
	Region          string `help:"Region of the bucket." placeholder:"NAME"`
	CredentialsFile string `help:"AWS credentials file (default: the AWS_* environment variables)." placeholder:"FILE" type:"path"`
	IAMRole         bool   `help:"Use the IAM role of this instance or pod." name:"iam-role"`
	CAFile          string `help:"CA certificate of the S3 server." name:"ca-file" placeholder:"FILE" type:"path"`
	ClusterID       string `help:"ID of the backed-up cluster, if it is not the one that serves." name:"cluster-id" placeholder:"ID"`
	Signer          string `help:"Accept only a backup that is signed with this fingerprint." placeholder:"HEX"`

	AsOf     *string       `help:"Read a versioned bucket as it was at this time, such as before objects were deleted." placeholder:"TIME"`
	RetryFor time.Duration `help:"How long to wait for the end of an S3 outage." default:"10m" placeholder:"DURATION"`

	messages io.Writer
}

// AfterApply is called by kong.
func (f *targetFlags) AfterApply(std *streams) error {
	std.err = syncWriter(std.err) // retries are reported while the progress is shown
	f.messages = std.err
	return nil
}

// openStore opens the target. cluster is empty if no flag determines it.
func (f targetFlags) openStore() (store objectstore.Store, cluster string, err error) {
	cfg, err := f.connect()
	return cfg.Store, cfg.Cluster, err
}

// address returns the target that the flags name.
func (f targetFlags) address() (t config.Target, cluster string, _ error) {
	t, cluster = config.Target{URL: f.Target}, f.ClusterID
	if f.Config != "" {
		cfg, err := config.Read(f.Config)
		if err != nil {
			return t, "", err
		}
		t, cluster = cfg.Backup.Target, cmp.Or(cluster, cfg.Cluster)
	}
	if t.URL == "" {
		return t, "", usage("pass --target, or --config with a node.yaml that sets backup.target")
	}
	t.Endpoint, t.Region, t.CAFile = cmp.Or(f.Endpoint, t.Endpoint), cmp.Or(f.Region, t.Region), cmp.Or(f.CAFile, t.CAFile)
	if f.CredentialsFile != "" || f.IAMRole {
		t.CredentialsFile, t.IAMRole = f.CredentialsFile, f.IAMRole
	}
	if err := t.Validate("target"); err != nil {
		return t, "", usage("%w", err)
	}
	return t, cluster, nil
}

// defaultCluster returns the only cluster in a target, or else the only one that is neither
// replaced nor a copy.
func defaultCluster(ctx context.Context, store objectstore.Store) (string, error) {
	clusters, err := backup.Clusters(ctx, store)
	switch {
	case err != nil:
		return "", err
	case len(clusters) == 1:
		return clusters[0], nil
	case len(clusters) == 0:
		return "", errNoBackupIn(store)
	}
	serving, err := servingClusters(ctx, store, clusters)
	if err != nil {
		return "", err
	}
	if len(serving) != 1 {
		return "", usage("%s holds backups of %s: choose one with --cluster-id", store, strings.Join(clusters, ", "))
	}
	return serving[0], nil
}

func errNoBackupIn(store objectstore.Store) error {
	return fmt.Errorf("%w: %s holds no matching backup: pass the value of backup.target.url as --target", backup.ErrNoBackup, store)
}
