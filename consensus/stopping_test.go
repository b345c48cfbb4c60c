package consensus

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/wallet"
)

// TestMachine_StopLeavesNoGap: raft goes on handing entries to a replica that stops. One that
// has started applies them all. One that has left an entry out applies none behind it.
func TestMachine_StopLeavesNoGap(t *testing.T) {
	for name, started := range map[string]bool{"started": true, "still starting": false} {
		t.Run(name, func(t *testing.T) {
			m, _ := testMachine(t)
			ctx, stop := context.WithCancel(t.Context())
			m.stop = ctx
			stop()
			applies := func() bool {
				return m.Apply(&raft.Log{Type: raft.LogCommand, Data: (&wallet.Entry{Version: 1}).Encode()}).(*applied).err == nil
			}
			if !started && applies() {
				t.Fatal("an entry is applied before the journal is complete")
			}
			m.completeBoot()
			for i := range 64 {
				if got := applies(); got != started {
					t.Fatalf("entry %d is applied: %v", i, got)
				}
			}
		})
	}
}

// TestGroup_CloseWhileCommitting: a leader is closed while several entries are on their way
// to a majority. It starts again on its own journal, and has what the others have.
func TestGroup_CloseWhileCommitting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const wallets = 16
		c := newCluster(t, 44)
		c.distance(10 * time.Millisecond)
		leader := c.start()
		for w := range byte(wallets) {
			leader.must(openWallet(wallet.ID{1, w}))
		}
		for round := range 3 {
			leader = c.leader("")
			var clients sync.WaitGroup
			for w := range byte(wallets) {
				clients.Go(func() {
					_, _ = leader.group.Submit(t.Context(), deposit(wallet.ID{1, w}, fmt.Sprintf("d%d-%d", round, w), 1))
				})
				settle(time.Millisecond)
			}
			c.close(leader.name)
			clients.Wait()
			c.open(leader.name)
			settle(5 * time.Second)
			if fatals := c.nodes[leader.name].fatals(); len(fatals) > 0 {
				t.Fatalf("after stop %d: %v", round+1, fatals)
			}
			c.agree()
		}
	})
}
