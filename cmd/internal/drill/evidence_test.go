package drill_test

import (
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestRoundDraws_AreThoseOfPlay(t *testing.T) {
	tier.CI(t)
	withBackedUpCluster(t, func(t *testing.T, _ lost, _ string, c *cluster) {
		session := c.sitDown("carl", c.funded("carl"))
		playWholeRound(t, session)
		round := playWholeRound(t, session).GetRound()
		must(session.Close(t.Context()))(t)
		c.verifyRound(0, round)
		played := runJSON[record.Round](t, 0, "ledger", "export-round", round, "--cluster", c.file)
		nonce := played.Steps[0].Nonce
		draws := must(gamelogic.NewDraws([32]byte(must(hex.DecodeString(played.Seed))(t)), gamelogic.DrawContext{
			Algorithm: gamelogic.Algorithm(played.Algorithm), ClientSeed: []byte(played.ClientSeed), StepNonce: nonce,
		}))(t)
		want := fmt.Sprintf("\n%d\n%d", must(draws.RawWord())(t), must(draws.RawWord())(t))
		got, _ := run(t, 0, "round", "draws", "--seed", played.Seed, "--client-seed", played.ClientSeed, "--per-step", "2", "--count", fmt.Sprint(2*nonce))
		if !strings.HasSuffix(strings.TrimSpace(got), want) {
			t.Errorf("the command printed %q, and step %d drew from %q", got, nonce, want)
		}
	})
}
