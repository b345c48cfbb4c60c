package cli

import (
	"context"
	"fmt"
	"io"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
)

// reachedNobody explains that a command has found no wallet for a player id, and returns the
// negative verdict. outcome is a sentence that says what the command has done all the same.
func reachedNobody(ctx context.Context, out io.Writer, file *clusterfile.File, c *client.Client, player, outcome string) error {
	fmt.Fprintf(out, "%+q has no wallet in the cluster of %s. %s\n", player, file.Path, outcome)
	suggestPlayers(ctx, out, c.Operator(file.OperatorToken), player)
	fmt.Fprintln(out, "Check the cluster and the id, which must be the player's and not a wallet's. If both are right, pass --allow-unknown-player.")
	return errVerdict
}

// suggestPlayers names the players whose ids resemble one that has no wallet.
func suggestPlayers(ctx context.Context, out io.Writer, as *client.Operator, player string) {
	matches, _ := matchPlayers(ctx, as, []string{player}) // only a hint
	for _, other := range matches[0].GetSimilar() {
		fmt.Fprintf(out, "Did you mean %+q, who has a wallet?\n", other)
	}
}
