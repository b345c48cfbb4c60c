package experiment

import (
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const memberAlive = "alive"

// leastLostPackets keeps a few stray losses from counting as a lossy link.
const leastLostPackets = 5

// mostOf reports whether more than half of the responding witnesses confirm something about a
// node. One is not enough, because a node that is cut off reports all the others as lost.
func (all statuses) mostOf(witnesses []string, node string, confirms func(witness string) bool) bool {
	votes := 0
	for _, w := range witnesses {
		switch {
		case w == node || all[w] == nil:
		case confirms(w):
			votes++
		default:
			votes--
		}
	}
	return votes > 0
}

// lost reports whether the witnesses cannot reach the node. Its silence alone counts only if they
// are silent too, because the fault may be on the runner's path.
func (all statuses) lost(node string, witnesses []string) bool {
	if !slices.ContainsFunc(witnesses, func(w string) bool { return w != node && all[w] != nil }) {
		return all[node] == nil
	}
	health := all.voterHealth()
	return all.mostOf(witnesses, node, func(w string) bool {
		alive := slices.ContainsFunc(all[w].GetMembers(), func(m *edgereelv1.Member) bool { return m.GetNode() == node && m.GetState() == memberAlive })
		// Gossip finds a way around a single cut link.
		return !alive || slices.ContainsFunc(health, func(v *edgereelv1.VoterHealth) bool {
			return v.GetNode() == w && slices.Contains(v.GetUnreached(), node)
		})
	})
}

// voterHealth returns what the leaders report about their voters.
func (all statuses) voterHealth() (voters []*edgereelv1.VoterHealth) {
	for _, status := range all {
		for _, s := range status.GetShards() {
			voters = append(voters, s.GetHealth().GetVoters()...)
		}
	}
	return voters
}

// restarted reports whether the node is another process than before.
func (all statuses) restarted(node string, before statuses) bool {
	was, is := before[node].GetDigests(), all[node].GetDigests()
	return was != nil && is.GetOccasion() == "start" && is.GetMeasuredAtMs() != was.GetMeasuredAtMs()
}

// interruptedSince reports whether every node has restarted, or every shard has held an election.
func (all statuses) interruptedSince(before statuses) bool {
	allRestarted := len(before) > 0
	for node := range before {
		allRestarted = allRestarted && all.restarted(node, before)
	}
	terms := map[uint32]uint64{}
	for _, g := range all.groups() {
		terms[g.shard] = g.term
	}
	keptItsTerm := func(g group) bool { return g.shard != registryGroup && terms[g.shard] <= g.term }
	return allRestarted || len(before) > 0 && !slices.ContainsFunc(before.groups(), keptItsTerm)
}

func (all statuses) link(from, to string) *edgereelv1.MeshLink {
	for _, l := range all[from].GetLinks() {
		if l.GetPeer() == to {
			return l
		}
	}
	return nil
}

// roundTripUS returns the longer of a node's two measurements. A link's figure follows a change
// slowly, and gossip probes time out on a very slow link.
func (all statuses) roundTripUS(from, to string) int64 {
	longest := all.link(from, to).GetRoundTripUs()
	for _, m := range all[from].GetMembers() {
		if m.GetNode() == to {
			longest = max(longest, m.GetRoundTripUs())
		}
	}
	return int64(longest)
}

// slower reports whether the round trips to the node have grown by at least half of the delay.
func (all statuses) slower(node string, witnesses []string, before statuses, delay time.Duration) bool {
	return all.mostOf(witnesses, node, func(w string) bool {
		was := before.roundTripUS(w, node)
		return was > 0 && all.roundTripUS(w, node)-was >= delay.Microseconds()/2
	})
}

// lossier reports whether the share of lost packets on the node's links in the recent samples
// exceeds the share before the fault by a tenth of percent. QUIC counts only some of the losses.
func (all statuses) lossier(node string, witnesses []string, before statuses, recent []statuses, percent float64) bool {
	loses := func(from, to string) bool {
		var sent, lost float64
		for i := 1; i < len(recent); i++ {
			// The counts cover the last two minutes, so they drop whenever old traffic leaves them.
			if was, is := recent[i-1].link(from, to), recent[i].link(from, to); was != nil && is.GetSentPackets() > was.GetSentPackets() {
				sent += float64(is.GetSentPackets() - was.GetSentPackets())
				lost += float64(is.GetLostPackets()) - float64(was.GetLostPackets())
			}
		}
		usual := before.link(from, to)
		return lost >= leastLostPackets && 100*(lost/sent-float64(usual.GetLostPackets())/float64(usual.GetSentPackets()+1)) >= percent/10
	}
	return all.mostOf(witnesses, node, func(w string) bool { return loses(w, node) || loses(node, w) })
}
