package drill_test

import (
	"path/filepath"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

func (c *cluster) openIn(player, currency string) string {
	c.t.Helper()
	req := &edgereelv1.OpenWalletRequest{Player: player, Currency: currency, HomeRegion: "eu"}
	return must(c.OpenWallet(c.t.Context(), req))(c.t).GetWallet().GetWallet()
}

// staff logs in with a personal token, and returns a function like expect, which also returns the output.
func (c *cluster) staff(name, roles string) func(code int, text, command string) string {
	dir := filepath.Join(c.t.TempDir(), name)
	ticket := c.run("cluster", "issue-token", name, "--operator", "acme", "--role", roles, "--login")
	run(c.t, 0, "cluster", "login", strings.TrimSpace(ticket), "--out", dir)
	return func(code int, text, command string) string {
		c.t.Helper()
		out, errs := run(c.t, code, append(strings.Fields(command), "--cluster", filepath.Join(dir, "cluster.json"))...)
		if !strings.Contains(out+errs, text) {
			c.t.Errorf("%s as %s: want %q in\n%s%s", command, name, text, out, errs)
		}
		return strings.TrimSpace(out)
	}
}

func grantOf(stake string) string {
	expires := time.Now().AddDate(0, 1, 0).Format(time.DateOnly)
	return "wallet free-rounds grant --rounds 3 --reason r --game " + game + " --expires " + expires + " --stake " + stake
}

// checkWalletNames gives the commands wallets that are not in euros, by their id and by their player's.
func (c *cluster) checkWalletNames() {
	yen := c.openIn("yuki", "JPY")
	approver := c.staff("dana", "payments,read-players")
	payer := c.staff("omar", "payments,read-players")
	for i, name := range []string{yen, "yuki"} {
		id := []string{"a", "b"}[i]
		pay := " --reason r " + name + " --transaction " + id
		c.expect(0, "the amount is 900 JPY", "wallet deposit --amount 900"+pay+"-in")
		c.expect(0, "the amount is 100 JPY", "wallet withdraw --amount 100"+pay+"-out")
		c.expect(0, "the amount is 200 JPY", "wallet chargeback --amount 200"+pay+"-back")
		c.expect(0, " JPY", "wallet reverse --original "+id+"-out"+pay+"-undo")
		approval := approver(0, "approved 500 JPY", "wallet approve --correction --amount 500 "+name+" --transaction "+id+"-fix")
		payer(0, "the amount is 500 JPY", "wallet correct --amount 500 --approval "+approval+pay+"-fix")
		c.expect(0, "5000 JPY", "wallet limits --daily-loss 5000 "+name)
		c.expect(0, "each round is 20 JPY", grantOf("20")+" --id "+id+" "+name)
		c.expect(0, "20 JPY", "wallet free-rounds list "+name)
		c.expect(0, "3 rounds cancelled", "wallet free-rounds cancel --reason r --id "+id+" "+name)
		c.expect(0, "900 JPY", "wallet transaction "+name+" "+id+"-in")
		c.expect(0, id+"-fix", "wallet statement "+name)
		c.expect(0, yen, "wallet show "+name)
		settle := "operator settle " + yen + "-win --as remove --reason r --wallet " + name
		payer(cli.ExitFailed, "wallet "+yen+" is not seamless", settle)
	}
	if got := c.show(yen).GetWallet().GetBalanceMinor(); got != 2*(900-200+500) {
		c.t.Errorf("the balance is %d", got)
	}

	const approve = "wallet approve --transaction out --amount 500 "
	const deposit = "wallet deposit --amount 7 --reason r --transaction "
	missing := strings.Repeat("0", len(yen))
	approver(cli.ExitFailed, "not_applied: unknown_wallet", approve+missing)
	approver(cli.ExitFailed, "not_applied: unknown_wallet", approve+missing+" --currency EUR")
	approver(cli.ExitFailed, "not_applied: unknown_wallet", "wallet approve --transaction undo --original a-in "+missing)
	approver(cli.ExitFailed, "not_applied: unknown_player", approve+"Yuki")
	approver(cli.ExitFailed, "not_applied: wrong_currency", approve+yen+" --currency EUR")
	c.expect(cli.ExitFailed, "not_applied: unknown_wallet", deposit+"lost "+missing)
	c.expect(cli.ExitFailed, "not_applied: wrong_currency", deposit+"euros --currency EUR "+yen)

	// A player's id can look like a wallet's.
	hexPlayer := strings.Repeat("ab", len(yen)/2)
	dinars := c.openIn(hexPlayer, "KWD")
	c.expect(0, "0.007 KWD", deposit+"hex-1 "+hexPlayer)
	c.expect(0, "0.014 KWD", deposit+"hex-2 --currency KWD "+hexPlayer)
	c.expect(0, dinars, "wallet show "+hexPlayer)

	euros := c.openIn("yuki", "EUR")
	c.expect(cli.ExitUsage, euros+" in EUR", deposit+"which yuki")
	c.expect(0, "the balance is 0.07 EUR", deposit+"chosen --currency EUR yuki")
	c.expect(cli.ExitFailed, "has one in USD", deposit+"none --currency USD yuki")

	narrow := c.staff("nora", "payments")
	narrow(0, "the balance is 0.14 EUR", deposit+"narrow-1 "+euros)
	narrow(cli.ExitFailed, "pass --currency", deposit+"narrow-2 "+yen)
	narrow(cli.ExitFailed, "pass --currency", "wallet correct --amount 7 --reason r --transaction n --approval "+
		approver(0, "7 JPY", "wallet approve --correction --amount 7 --transaction n "+yen)+" "+yen)
	narrow(0, "the amount is 7 JPY", deposit+"narrow-2 --currency JPY "+yen)
	narrow(cli.ExitFailed, "cannot look up players", deposit+"narrow-3 yuki")
	narrow(cli.ExitUsage, "pass --currency", approve+yen)
	narrow(0, "only the payment will check", approve+yen+" --currency JPY")
	c.staff("pia", "promotions")(0, "each round is 20 JPY", grantOf("20")+" --id narrow "+yen)
	c.staff("quinn", "protection")(cli.ExitFailed, "pass --currency", "wallet limits --daily-loss 40 "+yen)
	c.checkPlayInYen(yen)
}

func (c *cluster) checkPlayInYen(wallet string) {
	issued := must(c.IssuePlayerToken(c.t.Context(), &edgereelv1.IssuePlayerTokenRequest{Player: "yuki", Wallet: wallet, TtlSeconds: 3600}))(c.t)
	file := must(clusterfile.Read(c.file))(c.t)
	player := &clusterfile.File{
		CA: file.CAFile(), Nodes: file.Nodes,
		Players: []clusterfile.Player{{Player: "yuki", Wallet: wallet, Token: issued.GetToken()}},
	}
	path := filepath.Join(c.t.TempDir(), "cluster.json")
	check(c.t, clusterfile.Write(path, player))
	out, _ := run(c.t, 0, "play", "--game", game, "--rounds", "2", "--stake", "100", "--cluster", path)
	if !strings.Contains(out, " 200 JPY\n") {
		c.t.Errorf("two rounds at 100 JPY print\n%s", out)
	}
}
