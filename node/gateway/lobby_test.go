package gateway_test

import (
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Operations of an older ledger version are in no statement. A watch gets past them.
func TestWatchWallet_PassesWhatNoStatementShows(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDoor(t, nil)
		d.shards.answer = func(res proto.Message) error {
			page := res.(*edgereelv1.GetStatementResponse)
			page.Position = &edgereelv1.Position{WalletSeq: 500}
			if d.shards.calls[len(d.shards.calls)-1].Request.(*edgereelv1.GetStatementRequest).GetCursor() == "" {
				page.Lines = []*edgereelv1.StatementLine{{WalletSeq: 500}}
			}
			return nil
		}
		for after, want := range map[string]bool{"3": true, "500": false} {
			_, text := d.post(t, "LobbyService/WatchWallet", d.player(t), `{"wallet":"`+euWallet+`","afterSeq":"`+after+`"}`)
			if strings.Contains(text, `"500"`) != want {
				t.Errorf("after %s: %s", after, text)
			}
		}
	})
}

func TestWatchWallet_GoesElsewhereAfterTheEnd(t *testing.T) {
	d := newDoor(t, nil)
	d.gate.EndWatches()
	d.refuse(t, "LobbyService/WatchWallet", d.player(t), `{"wallet":"`+euWallet+`"}`, 503, "not_applied_retryable: draining")
}
