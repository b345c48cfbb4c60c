package cli

import (
	"fmt"
	"io"
	"path/filepath"
	"strings"

	"github.com/edgereel/edgereel/node/backup/restore"
)

// doctorStep is the last step of every recovery.
const doctorStep = "List what is outstanding for each brand, with the next commands: edgereel doctor"

func (b *backupRestore) printNextSteps(out io.Writer, r *restoreReport) {
	switch {
	case !b.isTakeover():
		fmt.Fprintln(out, "\nTo use the test copy, issue tokens for your tests: edgereel cluster issue-token --help")
		if held := r.Restored.HeldOperators; len(held) > 0 {
			fmt.Fprintf(out, "A test copy never calls a casino's wallet, so these seamless operators take no bets: %s.\n", strings.Join(held, ", "))
		}
	case b.KeepCredentials:
		b.printReopening(out, r, "Before players return", "The brands keep their tokens and CA certificate. Repeat any revocation since "+restore.TimeText(r.Backup.RestorePointMS)+".")
	default:
		b.printReopening(out, r, "Before players return", "Send each casino ca/ca.pem and a new token: edgereel cluster issue-token CASINO --role operator")
	}
	if b.isTakeover() {
		fmt.Fprintln(out, "  - Issue new tokens for administrators, auditors and studios: edgereel cluster issue-token --help")
		fmt.Fprintln(out, "  - Invite any edge that is not listed above: edgereel cluster invite --help")
	}
	for _, cluster := range r.Restored.HistoryIn {
		fmt.Fprintf(out, "  - Check that the voters can read the backup of %s (restored_from in node.yaml), and keep it.\n", cluster)
	}
	if r.Backup.NeedsHistoryCommand {
		fmt.Fprintln(out, "  - Start adding the omitted journal: edgereel backup history --help")
	}
}

// printReopening prints the guide's three steps, and starts the list of what can wait.
func (b *backupRestore) printReopening(out io.Writer, r *restoreReport, title, access string) {
	since := r.Backup.RestorePointMS
	if r.Backup.TimeMS != 0 {
		since = min(since, r.Backup.TimeMS)
	}
	fmt.Fprintf(out, "\n%s:\n  1. %s\n", title, access)
	fmt.Fprintf(out, "  2. Have the casinos repeat their payments, blocks and other calls from shortly before %s.\n", restore.TimeText(since))
	fmt.Fprintln(out, "     A lost call counts as new, so repeat afterwards any block or limit that was set in the meantime.")
	if n := r.Restored.UndoneCash; n > 0 {
		fmt.Fprintf(out, "     First cancel any undone payment (%d) that must not return: %s\n", n, filepath.Join(b.Out, restore.UndoneCashFile))
	}
	if b.Area == "" {
		fmt.Fprintf(out, "  3. %s --cluster %s\n", doctorStep, filepath.Join(b.Out, "cluster.json"))
	} else {
		fmt.Fprintf(out, "  3. %s\n", doctorStep)
	}
	if held := r.Restored.HeldOperators; len(held) > 0 {
		fmt.Fprintf(out, "     These seamless operators take no bets until operator set --resume-outbox: %s.\n", strings.Join(held, ", "))
	}
	fmt.Fprintln(out, "\nAfterwards:")
	for _, list := range []struct {
		rows       int
		what, file string
	}{
		{r.Restored.UndoneRounds, "undone rounds", restore.UndoneRoundsFile},
		{r.Restored.UndoneGrants, "undone grants and cancellations of free rounds", restore.UndoneGrantsFile},
		{r.Restored.UnclaimedWallets, "blocked wallets without a player", restore.UnclaimedFile},
	} {
		if list.rows > 0 {
			fmt.Fprintf(out, "  - Review the %s (%d): %s\n", list.what, list.rows, filepath.Join(b.Out, list.file))
		}
	}
	if r.Restored.UnclaimedWallets > 0 {
		fmt.Fprintln(out, "    Do not pay out a wallet that is listed as erased, because it was empty when its player was erased.")
	}
	fmt.Fprintln(out, "  - Each node's wrap-key.txt is next to its keys. If you used a key provider, set it again: edgereel node wrap --help")
}
