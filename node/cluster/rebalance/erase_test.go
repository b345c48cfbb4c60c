package rebalance_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

const erasedPlayer, erasedReason = "anna-k-1984", "her doctor's letter"

// staff returns a client with a personal token.
func (c *cluster) staff(brand, name string, roles ...string) *client.Operator {
	issuer, err := c.made.Tokens()
	c.must(err)
	text, err := issuer.Personal(brand, name, roles, 0, time.Hour)
	c.must(err)
	return c.client.Operator(text)
}

func (c *cluster) open(as *client.Operator, currency, home string) string {
	c.Helper()
	res, err := as.OpenWallet(c.Context(), &edgereelv1.OpenWalletRequest{Player: erasedPlayer, Currency: currency, HomeRegion: home})
	c.must(err)
	return res.GetWallet().GetWallet()
}

func (c *cluster) wantCode(code string) func(any, error) {
	return func(_ any, err error) {
		c.Helper()
		if client.CodeOf(err) != code {
			c.Errorf("want %s, got %v", code, err)
		}
	}
}

// wantErased checks that a shard has the self-exclusion, but neither its reason nor a claim.
func (c *cluster) wantErased(shard uint32) {
	c.Helper()
	directory, err := seeds.LoadDirectory(c.made.Keys().Directory, nil)
	c.must(err)
	c.leaderOf(shard).View(func(sh *wallet.Shard) {
		blocks, err := sh.PlayerBlock(directory.Lookup("acme", erasedPlayer, ""))
		if err != nil || len(blocks.Records) != 1 || !blocks.Records[0].SelfExclusion || bytes.Contains(sh.Snapshot(), []byte(erasedReason)) {
			c.Errorf("shard %d has the blocks %+v, or their reason: %v", shard, blocks, err)
		}
		for _, currency := range []string{"EUR", "USD"} {
			if id, ok := sh.Claimed(directory.Lookup("acme", erasedPlayer, currency)); ok {
				c.Errorf("shard %d links the player to %s", shard, id)
			}
		}
	})
}

// closedInFeed returns the wallets that a brand's feed reports as closed.
func (c *cluster) closedInFeed(brand string, shards uint32) (wallets []string) {
	issuer, err := c.made.Tokens()
	c.must(err)
	feed := c.client.Feed(func() (string, error) {
		return issuer.Personal(brand, "sink", []string{token.RoleReports}, 0, time.Hour)
	})
	for shard := uint32(1); shard <= shards; shard++ {
		head := c.leaderOf(shard).Status().Head.Seq
		for res, err := range feed.Follow(c.Context(), &edgereelv1.FollowRequest{After: &edgereelv1.Cursor{Shard: shard}}) {
			c.must(err)
			for _, e := range res.GetEvents() {
				if e.GetKind() == "close_wallet" {
					wallets = append(wallets, e.GetWallet())
				}
			}
			if res.GetCursor().GetSeq() >= head {
				break
			}
		}
	}
	return wallets
}

// The player has the same id at two brands. At acme, one of their wallets is in an added shard.
func TestErasePlayer(t *testing.T) {
	tier.CI(t)
	run(t, 2, func(c *cluster) {
		ctx := c.Context()
		c.leaderOf(1)
		patience.NoError(c.T, "a second brand", func() error {
			_, err := c.client.Operator(c.token).SetBrand(ctx, &edgereelv1.SetBrandRequest{Operator: "rival", Create: true, Jurisdiction: new("test"), Reason: "new"})
			return err
		})
		call(c, (*client.NodeCaller).RequireTokenApprovals, &edgereelv1.RequireTokenApprovalsRequest{Reason: "policy"})
		c.rebalance(&edgereelv1.RebalanceGoal{AddShards: []string{"ap"}})
		c.settle()
		ann, ben, support := c.staff("acme", "ann", token.RolePayments), c.staff("acme", "ben", token.RolePayments), c.staff("acme", "sam", token.RoleSupport)
		rival := c.staff("rival", "rita", token.RoleOperator)
		wallets, atRival := []string{c.open(ann, "EUR", "eu"), c.open(ann, "USD", "ap")}, c.open(rival, "EUR", "eu")
		_, err := ann.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: wallets[1], TransactionId: "in", AmountMinor: 5, Currency: "USD"})
		c.must(err)
		_, err = support.BlockPlayer(ctx, &edgereelv1.BlockPlayerRequest{Player: erasedPlayer, Key: "k", Reason: erasedReason, SelfExclusion: true})
		c.must(err)

		approvedBy := func(approver *client.Operator, player string) *edgereelv1.ErasePlayerRequest {
			res, err := approver.ApprovePayment(ctx, &edgereelv1.ApprovePaymentRequest{ErasedPlayer: player})
			c.must(err)
			return &edgereelv1.ErasePlayerRequest{Player: erasedPlayer, Approval: res.GetApproval()}
		}
		approved := approvedBy(ben, erasedPlayer)
		c.wantCode("wrong_role")(support.ErasePlayer(ctx, approved))
		for _, req := range []*edgereelv1.ErasePlayerRequest{
			{Player: erasedPlayer, Approver: "ben"}, {Player: "without-a-wallet"}, approvedBy(ann, erasedPlayer), approvedBy(ben, "another"), approvedBy(rival, erasedPlayer),
		} {
			c.wantCode("second_approver_required")(ann.ErasePlayer(ctx, req))
		}
		c.wantCode("wallet_in_use")(ann.ErasePlayer(ctx, approved))
		if closed := c.closedInFeed("acme", 3); len(closed) != 0 {
			c.Fatalf("refused calls have closed %v", closed)
		}

		_, err = ann.Withdraw(ctx, &edgereelv1.WithdrawRequest{Wallet: wallets[1], TransactionId: "out", AmountMinor: 5, Currency: "USD"})
		c.must(err)
		for _, want := range []int{2, 0} {
			res, err := ann.ErasePlayer(ctx, approved)
			if c.must(err); len(res.GetWallets()) != want || len(res.GetBlocks()) != 1 || len(res.GetRemains()) != 5 {
				c.Errorf("want %d wallets, got %v", want, res)
			}
		}
		// A restore ends the approval of an erasure that the casino then repeats.
		_, err = ann.ErasePlayer(ctx, approvedBy(rival, erasedPlayer))
		c.must(err)
		c.wantCode("player_blocked")(ann.OpenWallet(ctx, &edgereelv1.OpenWalletRequest{Player: erasedPlayer, Currency: "EUR", HomeRegion: "eu"}))
		if got := c.closedInFeed("acme", 3); !slices.Equal(got, wallets) || len(c.closedInFeed("rival", 3)) != 0 || c.open(rival, "EUR", "eu") != atRival {
			c.Errorf("the feed has closed %v of %v, or the other brand is affected", got, wallets)
		}
		page, err := support.GetStatement(ctx, &edgereelv1.GetStatementRequest{Wallet: wallets[1], NewestFirst: true, Limit: 1})
		if c.must(err); page.GetLines()[0].GetActor() != "acme/ann" || page.GetLines()[0].GetPerson() != "ben" || !page.GetLines()[0].GetPersonVerified() {
			c.Errorf("the statement ends with %v", page.GetLines())
		}
		log := fmt.Sprint(call(c, (*client.NodeCaller).ReadAuditLog, &edgereelv1.ReadAuditLogRequest{Operator: "acme", Action: "ErasePlayer"}))
		if strings.Contains(log, erasedPlayer) || !strings.Contains(log, wallets[0]) || !strings.Contains(log, "acme/ann") {
			c.Errorf("the audit log has %s", log)
		}

		c.rebalance(&edgereelv1.RebalanceGoal{AddShards: []string{"us"}})
		c.settle()
		for shard := uint32(1); shard <= 4; shard++ {
			c.wantErased(shard)
			c.must(c.admin().ReadJournal(ctx, shard, 1, 0, func(entry *edgereelv1.JournalEntry) error {
				if strings.Contains(entry.String(), erasedPlayer) {
					return fmt.Errorf("the journal has the player id: %v", entry)
				}
				return nil
			}))
		}
	})
}

// Each step of the erasure survives in only one shard.
func TestRecoveryCompletesAnErasure(t *testing.T) {
	run(t, 2, func(c *cluster) {
		directory, err := seeds.LoadDirectory(c.made.Keys().Directory, nil)
		c.must(err)
		other, err := wallet.ParseID(c.openWallet("other", "us"))
		c.must(err)
		ann := c.staff("acme", "ann", token.RoleOperator)
		closed, err := wallet.ParseID(c.open(ann, "EUR", "us"))
		c.must(err)
		unlinked, err := wallet.ParseID(c.open(ann, "USD", "us"))
		c.must(err)
		_, err = ann.BlockPlayer(c.Context(), &edgereelv1.BlockPlayerRequest{Player: erasedPlayer, Key: "k", Reason: erasedReason, SelfExclusion: true})
		c.must(err)
		shardOf := func(lookup wallet.Hash) uint32 { return 1 + uint32(lookup[0])/128 }
		person, claim := directory.Lookup("acme", erasedPlayer, ""), directory.Lookup("acme", erasedPlayer, "USD")
		c.commitOp(2, &wallet.CloseWallet{Meta: byStaff, Wallet: closed, Approver: "ben"})
		c.commitOp(shardOf(person), &wallet.EraseReasons{Meta: byStaff, Lookup: person, Approver: "ben"})
		c.commitOp(shardOf(claim), &wallet.Erase{Meta: byStaff, Wallet: unlinked, Lookup: claim})

		c.recoverAlone(2)
		c.wantErased(1)
		c.wantErased(2)
		c.leaderOf(2).View(func(sh *wallet.Shard) {
			if !sh.Closed(closed) || !sh.Closed(unlinked) || sh.Closed(other) {
				c.Errorf("closed: %t, %t and %t", sh.Closed(closed), sh.Closed(unlinked), sh.Closed(other))
			}
		})
	})
}
