package experiment

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/experiment/outside"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	// leastSamples is how many samples in a row must show a symptom. A lossy link causes shorter ones.
	leastSamples = 6
	// lossSamples is the number of samples over which packet loss is measured.
	lossSamples = 40
	// noticedWithin is how long a fault must last for the other nodes to report it for certain.
	noticedWithin = 10 * time.Second
)

// needsEvidence reports whether a fault must show in the nodes' statuses. A node confirms a call to
// its fault API itself, and the kernel confirms a signal whose effect may be too short to show.
func (in *existing) needsEvidence(i scenario.Injection) bool {
	return !injectedByNode(i.Fault) && (!in.sendsSignals() || i.For >= noticedWithin)
}

// sendsSignals reports whether the faults are signals to local processes.
func (in *existing) sendsSignals() bool {
	_, local := in.Adapter.(outside.Local)
	return local && in.Inject == ""
}

// tracker collects the evidence that a fault has had an effect on each of its nodes.
type tracker struct {
	in               *existing
	fault            scenario.Injection
	nodes, witnesses []string
	before           statuses
	// stop ends the sampling. Until then, only the sampling goroutine uses the fields below.
	stop   func()
	recent []statuses
	// streak counts each node's latest samples with a symptom, and longest is its maximum.
	streak, longest map[string]int
	seen            map[string]string
	// silent counts the samples in which no node responded.
	silent int
}

func (in *existing) track(i scenario.Injection, nodes []string) *tracker {
	t := &tracker{in: in, fault: i, nodes: nodes, before: in.observer.view(), streak: map[string]int{}, longest: map[string]int{}, seen: map[string]string{}}
	peers := in.run.names()
	if !i.Peer.IsZero() {
		peers = in.run.choose(i.Peer)
	}
	if t.witnesses = slices.DeleteFunc(peers, func(n string) bool { return slices.Contains(nodes, n) }); len(t.witnesses) == 0 {
		t.witnesses = nodes
	}
	stop := untilHealed(in.background, func(ctx context.Context) error {
		for wait.For(ctx, pollInterval) {
			t.sample(in.observer.view())
		}
		return nil
	})
	t.stop = func() { _ = stop(in.background) }
	return t
}

func (t *tracker) sample(now statuses) {
	if len(now) == 0 {
		t.silent++
	}
	symptoms := t.symptoms(now)
	for _, node := range t.nodes {
		if t.streak[node]++; symptoms[node] == "" {
			t.streak[node] = 0
		}
		if n := t.streak[node]; n >= leastSamples && n > t.longest[node] {
			t.longest[node], t.seen[node] = n, fmt.Sprintf("%s was %s for %.0f s", node, symptoms[node], (time.Duration(n)*pollInterval).Seconds())
		} else if t.seen[node] == "" && t.fault.Fault.Downs && now.restarted(node, t.before) {
			t.seen[node] = node + " restarted"
		}
	}
}

// symptoms describes each node that shows the fault now.
func (t *tracker) symptoms(now statuses) map[string]string {
	t.recent = append(t.recent[max(0, len(t.recent)-lossSamples):], now)
	var delay time.Duration
	var percent float64
	if ruleOf := linkRules()[t.fault.Fault.Name]; ruleOf != nil {
		rule := ruleOf(t.fault.With)
		delay, percent = rule.Delay, 100*rule.Loss
	}
	found := map[string]string{}
	for _, node := range t.nodes {
		switch lost := now.lost(node, t.witnesses); {
		case lost && now[node] == nil:
			found[node] = "unreachable"
		case lost:
			found[node] = "cut off from its peers but not from the players"
		case delay > 0 && now.slower(node, t.witnesses, t.before, delay):
			found[node] = "slow to reach"
		case percent > 0 && now.lossier(node, t.witnesses, t.before, t.recent, percent):
			found[node] = "losing packets"
		}
	}
	return found
}

func (t *tracker) describe() string {
	var texts []string
	for _, node := range t.nodes {
		if text := t.seen[node]; text != "" {
			texts = append(texts, "("+text+")")
		}
	}
	return strings.Join(texts, " ")
}

// showed returns the shortest time for which a node showed the fault without a break.
func (t *tracker) showed() time.Duration {
	samples := t.longest[t.nodes[0]]
	for _, node := range t.nodes {
		samples = min(samples, t.longest[node])
	}
	return time.Duration(samples) * pollInterval
}

// awaitHealing returns an error if the fault still shows. A heal command can succeed without
// healing, so it waits even if the run is interrupted.
func (t *tracker) awaitHealing() error {
	remains := t.in.await(t.in.background, func(now statuses) string {
		for node, symptom := range t.symptoms(now) {
			return node + " is still " + symptom
		}
		return ""
	})
	if remains == "" {
		return nil
	}
	t.in.unhealed.Store(true)
	return fmt.Errorf("not healed: %s after %s; check the heal command and the node's log, or raise heal.within", remains, t.in.patience())
}

// confirm returns an error unless the fault has shown on every node and no longer does. If another
// fault may cause the same symptom, it leaves the second check to inGroups.
func (t *tracker) confirm(ctx context.Context) error {
	if !t.in.oneAtATime() {
		t.in.overlapped <- t
	} else if err := t.awaitHealing(); err != nil {
		return err
	}
	// If the faults spare a node, guardScope has aborted the run. A local signal needs no further proof.
	if t.silent >= leastSamples && !t.in.sendsSignals() && ctx.Err() == nil {
		if err := t.in.confirmBlackout(ctx, t.before); err != nil {
			return err
		}
	}
	unaffected := slices.DeleteFunc(slices.Clone(t.nodes), func(node string) bool { return t.seen[node] != "" })
	if len(unaffected) > 0 && ctx.Err() == nil {
		return fmt.Errorf("it had no visible effect on %s, so the run proves nothing; check the command (see --inject), and let the fault last at least %s",
			strings.Join(unaffected, ", "), noticedWithin)
	}
	return nil
}
