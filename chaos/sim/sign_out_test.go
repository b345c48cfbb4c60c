package sim

import (
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestSignOut_AStaleReplicaDoesNotReportThatThereIsNoWallet(t *testing.T) {
	tier.CI(t)
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{}, func(w *areaWorld) {
			stale, others := w.members[0], w.members[1:]
			office := w.lobby(operatorName, w.connect(others[0].Region, others[0].Name, others[1].Name))
			isolated := w.lobby(operatorName, w.connect(stale.Region, stale.Name))
			_, err := isolated.open("first", stale.Region)
			w.must(err)
			for _, other := range others {
				w.network.Cut(stale.Name, other.Name)
				w.network.Cut(other.Name, stale.Name)
			}
			w.await("the others open a wallet", func() error {
				_, err := office.open("anna", others[0].Region)
				return err
			})
			if res, err := isolated.SignOut(w.ctx, &edgereelv1.SignOutRequest{Player: "anna", Key: "stop"}); client.CodeOf(err) != "shards_left" {
				t.Errorf("a sign-out through the isolated node: %v, %v, want shards_left", res, err)
			}
			if res, err := office.SignOut(w.ctx, &edgereelv1.SignOutRequest{Player: "nobody", Key: "stop"}); err != nil || len(res.GetWallets()) > 0 {
				t.Errorf("a sign-out of an unknown player: %v, %v, want no wallets", res, err)
			}
		})
	})
}
