package e2e

import "fmt"

// No other act plays the halted game.
const (
	dayHaltedGame = "quarry-falls"
	dayHaltReason = "the studio is examining a complaint"
)

// haltGame halts a game for the rest of the day.
func (d *day) haltGame() {
	d.ok(d.run("studio", "halt", dayHaltedGame, "--reason", dayHaltReason))
	d.checkHalted()
}

// checkHalted expects the halt and its reason in every shard.
func (d *day) checkHalted() {
	studio := d.reach(d.voters...).Studio(d.file.OperatorToken)
	d.await("every shard to report the halt", func() error {
		found, err := studio.GameStops(d.ctx, dayHaltedGame)
		if err != nil {
			return err
		}
		stops := found.GetStops()
		if len(stops) != 1 || stops[0].GetReason() != dayHaltReason || len(stops[0].GetShards()) != d.shards {
			return fmt.Errorf("got {%v}, want one halt in %d shards", found, d.shards)
		}
		return nil
	})
}
