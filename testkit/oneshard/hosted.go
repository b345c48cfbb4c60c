package oneshard

import "github.com/edgereel/edgereel/gamelogic"

// Hosted adapts a gamelogic.Host to the interface rounds.Modules.
type Hosted struct{ Host *gamelogic.Host }

// Game returns the module with the given digest, or nil if it is not loaded.
func (h Hosted) Game(digest [32]byte) gamelogic.Game {
	if m := h.Host.Module(digest); m != nil {
		return m
	}
	return nil
}
