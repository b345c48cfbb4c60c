package cli

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// readOnly lists the commands and groups that never change the cluster to which they connect.
// Every other command, including a new one, names its cluster and needs it to be chosen.
var readOnly = []string{
	"games", "doctor", "support-bundle", "report",
	"wallet show", "wallet transaction", "wallet statement", "wallet free-rounds list", "player blocks", "round list", "round verify",
	"operator show", "operator list", "operator catalogue show", "operator jackpots list", "operator outbox", "operator reconcile",
	"ledger verify", "ledger export-round", "ledger watch", "ledger follow", "ledger retention show",
	"studio check", "studio replay", "studio releases", "studio show", "studio report", "studio keys list",
	"cluster login", "cluster status", "cluster trust", "cluster tokens", "cluster audit-log",
	"backup status", "analytics webhooks", "analytics deliveries",
}

// targetNotice is in the context of a command that may change a cluster.
type targetNotice struct {
	stderr io.Writer
	named  sync.Once
}

type targetKey struct{}

// withTarget prepares the context of a command, such as "wallet deposit", for confirmTarget.
func withTarget(ctx context.Context, command string, stderr io.Writer) context.Context {
	if slices.ContainsFunc(readOnly, func(name string) bool { return strings.HasPrefix(command+" ", name+" ") }) {
		return ctx
	}
	return context.WithValue(ctx, targetKey{}, &targetNotice{stderr: stderr})
}

// confirmTarget refuses a cluster that the user did not choose, and names any other.
func confirmTarget(ctx context.Context, file *clusterfile.File) error {
	t, mayChange := ctx.Value(targetKey{}).(*targetNotice)
	if !mayChange {
		return nil
	}
	if err := file.CheckChosen(); err != nil {
		return usage("%w", err)
	}
	t.named.Do(func() { fmt.Fprintf(t.stderr, "Cluster: %s\n", file) })
	return nil
}
