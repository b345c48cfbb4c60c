package leader_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/testkit/oneshard"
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

// A node that does not know an operator's area yet asks the founding shards.
func TestDirectory_RefusesEntriesOfAnotherShard(t *testing.T) {
	for _, shard := range []uint32{oneshard.Number, oneshard.Number + 1} {
		b := newBench(t, oneshard.Operator, func(cfg *leader.Config) { cfg.OwnsDirectory = func(int) bool { return shard != oneshard.Number } })
		b.backOffice()
		area := &wallet.OperatorArea{Name: "eu", Shards: []uint32{shard}}
		if _, err := b.Apply(&wallet.Operator{Operator: oneshard.Operator, Settings: &wallet.OperatorSettings{Revision: 1, Area: area}}); err != nil {
			t.Fatal(err)
		}
		lookup := b.Directory.Lookup(oneshard.Operator, "ben", "EUR")
		order := &edgereelv1.PlayerOrder{Key: "k", Person: "bob", Reason: "asked", Play: true, Change: &edgereelv1.BlockChange{}}
		for _, req := range []proto.Message{
			&edgereelv1.ClaimRequest{Player: "ben", Currency: "EUR", Candidate: wallet.ID{9}.String()},
			&edgereelv1.ClaimRequest{Player: "ben", Currency: "EUR"},
			&edgereelv1.FindPlayerRequest{Player: "ben", Order: order},
			&edgereelv1.ReadDirectoryRequest{Lookups: [][]byte{lookup[:]}},
			&edgereelv1.ReadDirectoryRequest{Person: lookup[:]},
		} {
			if _, err := serve[proto.Message](b, req, ""); shard != oneshard.Number {
				refused(t, err, retryable, "not_here")
			} else if err != nil {
				t.Errorf("%T in the area's shard: %v", req, err)
			}
		}
	}
}

// A shard follows the oldest supported version during a rolling upgrade, and must still open wallets.
func TestOpenClaimed_BeforeAndAfterTheActivation(t *testing.T) {
	for _, version := range []uint8{wallet.MinVersion, wallet.Version} {
		b := newBenchAt(t, version, &counted{})
		b.backOffice()
		open := &edgereelv1.OpenClaimedRequest{Wallet: wallet.ID{9}.String(), Currency: "EUR", Player: "ben"}
		if _, err := serve[*edgereelv1.OpenWalletResponse](b, open, ""); err != nil {
			t.Errorf("at version %d: %v", version, err)
		}
	}
}
