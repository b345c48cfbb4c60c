package leader_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/wallet"
)

func TestMatchPlayers_ReadsTheDirectoryOnceForAList(t *testing.T) {
	const players = 1100
	b, decrypted := newBench(t, "acme", nil), 0
	interrupted, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	b.restart(func(cfg *leader.Config) {
		cfg.OpenIdentity = func(id [16]byte, identity, key []byte) (string, error) {
			decrypted++
			interrupt()
			return b.Directory.OpenIdentity(id, identity, key)
		}
	})
	b.who = &edgereelv1.Principal{Operator: "acme"}
	claim := func(n int) {
		req := &edgereelv1.ClaimRequest{Player: fmt.Sprint("00", n), Currency: "EUR", Candidate: wallet.ID{1, 1, byte(n), byte(n >> 8)}.String()}
		if _, err := serve[*edgereelv1.ClaimResponse](b, req, ""); err != nil {
			t.Fatal(err)
		}
	}
	wantSimilar := func(list string, n int, want ...string) {
		t.Helper()
		res, err := serve[*edgereelv1.MatchPlayersResponse](b, &edgereelv1.MatchPlayersRequest{ListId: list, Players: []string{fmt.Sprint(n)}}, "")
		if err != nil || !slices.Equal(res.GetMatches()[0].GetSimilar(), want) {
			t.Fatalf("%d: got %v, %v; want %q", n, res, err, want)
		}
	}
	for n := range players {
		claim(n)
	}

	_, err := b.service.Serve(interrupted, leader.Call{Principal: b.who, Request: &edgereelv1.MatchPlayersRequest{ListId: "first"}})
	refused(t, err, retryable, "unavailable")
	for n := range players {
		wantSimilar("first", n, fmt.Sprint("00", n))
	}
	if decrypted != 2*players {
		t.Errorf("decrypted %d ids, want each of %d once for the index and once for its match", decrypted, players)
	}

	claim(players)
	wantSimilar("second", players, fmt.Sprint("00", players))
	b.who = &edgereelv1.Principal{Operator: "rival"}
	wantSimilar("second", players)
}
