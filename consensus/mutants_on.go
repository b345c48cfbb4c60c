//go:build mutants

package consensus

import (
	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/wallet"
)

// Switches that enable deliberate bugs for mutation testing. They are set before the
// first group is opened, and only read after that.
var (
	mutantStaleRead           bool
	mutantRestoreWithoutEpoch bool
	mutantReusedEpoch         bool
	mutantBlindTransfer       bool
	mutantBlindComparison     bool
	mutantGapAtStop           bool
	mutantEarlyPromotion      bool
	mutantHalfLease           bool
)

// Mutants returns the switches for this package's deliberate bugs, by name.
func Mutants() map[string]*bool {
	return map[string]*bool{
		"early-acknowledgement": &strictraft.EarlyAcknowledgement,
		"stale-read":            &mutantStaleRead,
		"restore-without-epoch": &mutantRestoreWithoutEpoch,
		"reused-epoch":          &mutantReusedEpoch,
		"blind-transfer":        &mutantBlindTransfer,
		"mixed-call":            &strictraft.MixedCall,
		"beside-loop":           &strictraft.BesideLoop,
		"forgotten-term":        &strictraft.BesideLoop,
		"kept-leader":           &strictraft.KeptLeader,
		"ghost-tail":            &strictraft.GhostTail,
		"deaf-pipeline":         &strictraft.DeafPipeline,
		"blind-comparison":      &mutantBlindComparison,
		"gap-at-stop":           &mutantGapAtStop,
		"early-promotion":       &mutantEarlyPromotion,
		"unknown-voter":         &strictraft.UnknownVoter,
		"early-demotion":        &strictraft.EarlyDemotion,
		"half-lease":            &mutantHalfLease,
	}
}

// mutantRead is a deliberate bug: it serves a read from local state without confirming
// leadership. It returns nil if op is not a read.
func mutantRead(g *Group, op wallet.Op) (res *wallet.Result) {
	if read, ok := op.(*wallet.Read); ok {
		g.View(func(s *wallet.Shard) { res = s.ReadNow(read) })
	}
	return res
}
