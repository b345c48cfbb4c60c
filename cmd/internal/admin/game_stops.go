package admin

import (
	"fmt"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/termtext"
)

// DescribeStop says where and why a game is halted or quarantined, as the end of a sentence about it.
func DescribeStop(stop *edgereelv1.GameStop) string {
	text := fmt.Sprintf("is %s in %s", stop.GetKind(), GroupNames(stop.GetShards()))
	if stop.GetReason() == "" {
		return text + ": the audit log has the details"
	}
	if stop.GetActor() != "" {
		text += " by " + stop.GetActor()
	}
	return termtext.Line(text + ": " + stop.GetReason())
}

// StoppedName returns the game of a halt, or the release of a quarantine.
func StoppedName(stop *edgereelv1.GameStop) string {
	if stop.GetVersion() == "" {
		return stop.GetGame()
	}
	return stop.GetGame() + "@" + stop.GetVersion()
}
