package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// keepOldHosts sets the disks of the killed cluster aside, where no restore can see them. The
// returned function boots these hosts again after a takeover, with their clients and tokens.
func (d *day) keepOldHosts(a *account) (boot func()) {
	dir, aside := d.dir, filepath.Join(d.home, "old-hosts")
	d.must(exec.CommandContext(d.ctx, "cp", "-a", dir, aside).Run())
	voters, addresses, clerk, balanceMinor := slices.Clone(d.voters), d.addresses, d.clerk(a), a.netMinor.Load()
	payout := &edgereelv1.WithdrawRequest{Wallet: a.wallet, TransactionId: "paid-twice", AmountMinor: 1, Currency: a.currency}
	return func() {
		successor := filepath.Base(d.dir)
		d.act, d.dir, d.voters, d.addresses = "boot the old hosts", dir, voters, addresses
		d.must(os.Rename(aside, dir))
		for _, node := range voters {
			d.startForwarder(node)
			d.start(node)
		}
		d.await("the refusal of a payout", func() error {
			ctx, cancel := context.WithTimeout(d.ctx, 3*time.Second)
			defer cancel()
			if _, err := clerk.Withdraw(ctx, payout); client.CodeOf(err) != "cluster_replaced" {
				return fmt.Errorf("it returned the code %q", client.CodeOf(err))
			}
			return nil
		})
		res, err := clerk.GetWallet(d.ctx, a.wallet, false)
		if w := res.GetWallet(); err != nil || w.GetBalanceMinor()-w.GetDebtMinor() != balanceMinor {
			d.t.Errorf("%s: the books had %d, and the wallet is {%v}: %v", d.act, balanceMinor, w, err)
		}
		if report := d.run("doctor"); report.code != 10 || !strings.Contains(report.stdout, "cluster "+successor+" has taken over") {
			d.t.Errorf("%s: doctor reports %+v", d.act, report)
		}
		d.killNodes()
	}
}
