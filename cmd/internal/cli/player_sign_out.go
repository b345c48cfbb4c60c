package cli

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

type playerSignOut struct {
	reachFlags
	Player string `arg:"" optional:"" help:"Player id, as passed to OpenWallet."`
	Wallet string `help:"Sign out of only this wallet, instead of naming the player." placeholder:"ID"`
	Reason string `help:"Reason to record in the ledger." placeholder:"TEXT"`
	Key    string `help:"Idempotency key (default: a new key)." placeholder:"ID"`
}

func (*playerSignOut) Help() string {
	return `Revokes the player's tokens and launch URLs in all their wallets. Open rounds stay
open, and a new launch continues them.

With --wallet, only that wallet's shard is needed. Use it to stop a player whose wallet
is in an area that is cut off from the brand's own.

Exit codes: 0 done, 1 failed or the player has no wallet, 2 usage.

Examples:
  edgereel player sign-out anna --reason "lost phone"`
}

// signOutReport is the --json output of player sign-out.
type signOutReport struct {
	Schema  int      `json:"schema"`
	Player  string   `json:"player"`
	Wallets []string `json:"wallets"`
}

// Run signs the player out.
func (p *playerSignOut) Run(ctx context.Context, std *streams) error {
	if (p.Player == "") == (p.Wallet == "") {
		return usage("pass either a player id or --wallet")
	}
	file, c, err := p.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	res, err := c.Operator(file.OperatorToken).SignOut(ctx, &edgereelv1.SignOutRequest{Player: p.Player, Wallet: p.Wallet, Key: cmp.Or(p.Key, rand.Text()), Reason: p.Reason})
	switch {
	case err != nil:
		return err
	case len(res.GetWallets()) == 0:
		noteNoChange(ctx)
		return fmt.Errorf("player %q has no wallet: check the player id", p.Player)
	case p.JSON:
		return printJSON(std.out, &signOutReport{1, p.Player, res.GetWallets()})
	}
	_, err = fmt.Fprintf(std.out, "Signed %s out of %s.\n", cmp.Or(printable(p.Player), "the player"), strings.Join(res.GetWallets(), ", "))
	return err
}
