package rebalance_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/audit/watch"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

// playRound commits a session with one made-up round.
func (c *cluster) playRound(shard uint32, id wallet.ID) wallet.Ref {
	seed := [32]byte{1}
	commitment := wallet.SeedCommitment(seed)
	c.commitOp(shard, &wallet.Catalogue{
		Game: "g", Version: "1", Digest: wallet.Hash{1}, Enabled: true, MinStakeMinor: 1, MaxStakeMinor: 1, Modes: []wallet.Mode{{Name: "base", CostX100: 100, MaxWinX: 1}},
	})
	for i := range 40 { // more than two segments
		c.commitOp(shard, &wallet.Deposit{Cash: wallet.Cash{Operator: "acme", Wallet: id, TransactionID: fmt.Sprint(i), AmountMinor: 1, Currency: "EUR"}})
	}
	c.commitOp(shard, &wallet.CommitSeed{Wallet: id, Session: 1, Epoch: 1, Commitment: commitment, Sealed: []byte{1}, KeyID: "k"})
	c.commitOp(shard, &wallet.OpenSession{Wallet: id, Key: "k", Game: "g", ClientSeed: "mine", Session: 1, Epoch: 1, Commitment: commitment, Sealed: []byte{1}, KeyID: "k"})
	play := &wallet.Play{PlayRequest: wallet.PlayRequest{Wallet: id, Session: 1, Step: 1, Mode: "base", StakeMinor: 1}, Closed: true}
	c.leaderOf(shard).View(func(sh *wallet.Shard) {
		ev, _, err := sh.PreparePlay(play.PlayRequest)
		c.must(err)
		play.Basis = ev.Basis
	})
	c.commitOp(shard, play)
	c.commitOp(shard, &wallet.CloseSession{Wallet: id, Session: 1, Seed: seed})
	return wallet.Ref{Wallet: id, Number: play.Round}
}

// ap1 ends up without shards, so it relays every call to ap2, which is not in the registry.
func TestProofsOnAnAddedShard(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		c.join("", "ap2")
		c.rebalance(&edgereelv1.RebalanceGoal{AddShards: []string{"us"}})
		c.settle()
		var id wallet.ID
		for i := 0; i == 0 || !c.holds(2, id); i++ {
			id, _ = wallet.ParseID(c.openWallet(fmt.Sprint("ann", i), "us"))
		}
		round := c.playRound(2, id).String()
		dir := c.TempDir()
		var pinned []string
		pin := func(status string) (keys []string) {
			patience.NoError(c.T, "watch", func() error {
				report, err := watch.Run(c.Context(), watch.Config{
					Dir: dir, CodeOf: client.CodeOf, Shards: []uint32{1, 2}, Voters: func(uint32) []string { return []string{"eu1", "us1", "ap1"} },
					Ask: func(ctx context.Context, node string, req *edgereelv1.GetCheckpointRequest) (*edgereelv1.GetCheckpointResponse, error) {
						caller, err := c.client.Node(node, c.token)
						c.must(err)
						return caller.GetCheckpoint(ctx, req)
					},
				})
				c.must(err)
				pinned = append(pinned, report.NewKeys...)
				if slices.ContainsFunc(report.Shards, func(s watch.Shard) bool { return s.Status != status || len(s.Signers) != 3 }) {
					return fmt.Errorf("got %+v", report)
				}
				// A voter signs once it knows its own key. The other voters learn that key a moment later.
				keys = call(c, (*client.NodeCaller).GetCheckpoint, &edgereelv1.GetCheckpointRequest{Shard: 2}).GetKeys()
				if slices.ContainsFunc(pinned, func(key string) bool { return !slices.Contains(keys, key) }) {
					return fmt.Errorf("a voter lists %v, but %v are pinned", keys, pinned)
				}
				return nil
			})
			return keys
		}
		var proofs [][]byte
		prove := func() {
			for _, node := range []string{"eu1", "us1", "ap1"} {
				patience.NoError(c.T, "a proof from "+node, func() error {
					proof, err := verify.Proof(c.Context(), verify.Config{Client: c.client, Nodes: []string{node}, Token: c.token}, round)
					if err == nil {
						proofs = append(proofs, proof)
					}
					return err
				})
			}
		}
		before := pin(watch.Consistent)
		prove()

		c.stop("eu1")
		c.must(os.Remove(filepath.Join(c.configs["eu1"].Data, keystore.Folder, "checkpoint.key")))
		c.start("eu1")
		c.rebalance(drain("ap1"))
		c.settle()
		after := pin(watch.Consistent)
		prove()
		signers := map[string]bool{}
		for _, proof := range proofs {
			proved, records, err := verify.OpenProof(proof, after)
			c.must(err)
			c.must(fairness.CheckRecords(records))
			if signers[proved.Signer] = true; proved.Origin != "test/2/1" || proved.Round.SeedFirst() != nil || proved.Round.Seed == "" {
				c.Errorf("got %+v of %+v", proved, proved.Round)
			}
		}
		if !signers["test/ap2"] || len(after) <= len(before) || !slices.Equal(after[:len(before)], before) {
			c.Errorf("%v have signed; the keys were %v, and are %v", signers, before, after)
		}
	})
}

func (c *cluster) holds(shard uint32, id wallet.ID) (found bool) {
	c.leaderOf(shard).View(func(sh *wallet.Shard) { _, found = sh.View(id) })
	return found
}
