package leader_test

import (
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/testkit/oneshard"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/wallet"
)

// A shard makes nothing in another one's slots. It still tells a player's slot, which a node
// without the directory cannot compute.
func TestClaim_OfAnotherShard(t *testing.T) {
	b := newBench(t, oneshard.Operator, func(cfg *leader.Config) { cfg.Owns = func(int) bool { return false } })
	b.backOffice()
	before, _ := b.Last()
	id := wallet.ID{9}.String()
	_, err := serve[*edgereelv1.ClaimResponse](b, &edgereelv1.ClaimRequest{Player: "ben", Currency: "EUR", Candidate: id}, "")
	refused(t, err, retryable, "not_here")
	_, err = serve[*edgereelv1.OpenWalletResponse](b, &edgereelv1.OpenClaimedRequest{Wallet: id, Currency: "EUR"}, "")
	refused(t, err, retryable, "not_here")
	told, err := serve[*edgereelv1.ClaimResponse](b, &edgereelv1.ClaimRequest{Player: "ben", Currency: "EUR"}, "")
	if want := b.Directory.Lookup(oneshard.Operator, "ben", "EUR")[0]; err != nil || told.GetSlot() != uint32(want) {
		t.Errorf("the question is answered with %v, %v; want slot %d", told, err, want)
	}
	if after, _ := b.Last(); after != before {
		t.Errorf("%d records were made", after-before)
	}
}
