package leader

import (
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// StopMessage converts a stop to its API representation, without any shards.
func StopMessage(stop wallet.Stop) *edgereelv1.GameStop {
	if stop.Quarantined == "" {
		return &edgereelv1.GameStop{Game: stop.Game, Kind: "halted", Reason: stop.Reason, Actor: stop.Actor}
	}
	return &edgereelv1.GameStop{
		Game: stop.Game, Kind: "quarantined", Version: stop.Quarantined, Reason: "its module failed during a round",
	}
}

// SameStop reports whether two stops differ at most in their shards.
func SameStop(a, b *edgereelv1.GameStop) bool {
	sameSubject := a.GetGame() == b.GetGame() && a.GetKind() == b.GetKind() && a.GetVersion() == b.GetVersion()
	return sameSubject && a.GetReason() == b.GetReason() && a.GetActor() == b.GetActor()
}

// checkSeenStops refuses to resume a game if that would lift a stop which the caller has not seen.
func checkSeenStops(sh *wallet.Shard, req *edgereelv1.SetGameRequest) error {
	if !req.GetEnabled() || req.GetSeen() == nil {
		return nil
	}
	for _, stop := range sh.StopsOf(req.GetGame()) {
		m := StopMessage(stop)
		if !slices.ContainsFunc(req.GetSeen().GetStops(), func(seen *edgereelv1.GameStop) bool { return SameStop(seen, m) }) {
			return refuse("stale", "%s has been %s since you read its state: %q", stop.Game, m.GetKind(), m.GetReason())
		}
	}
	return nil
}
