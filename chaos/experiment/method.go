package experiment

import (
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/chaos/scenario"
)

// clockSlack is the tolerance for comparing timeline timestamps. They come from the
// wall clock, which may be adjusted.
const clockSlack = time.Second

// doubt is a reason why a run does not prove what its scenario claims.
type doubt struct {
	verdict Verdict
	text    string
}

// method checks that a run injected the faults that its scenario lists, by comparing
// the timeline with the scenario's steps. A run proves nothing if a fault was skipped
// or hit the wrong node. The comparison is skipped for an aborted run, which
// Result.conclude already reports.
type method struct {
	timeline *Timeline
	cluster  *Cluster
	regions  map[string]string // region by node name, if the target defines it
	doubts   []doubt
}

func (e *evidence) doubts() []doubt {
	m := &method{timeline: &e.timeline, cluster: e.cluster(), regions: map[string]string{}}
	for _, p := range e.scenario.Idle() {
		m.doubt(Aborted, "line %d of the scenario: %s", p.Line, p.Text)
	}
	for _, event := range e.timeline.Events {
		if event.Kind == EventAbort || event.Kind == EventTrouble || event.Kind == EventNoSteady || event.Kind == EventTurnedAway {
			return m.doubts
		}
	}
	if m.cluster.Own {
		for _, member := range slices.Concat(e.scenario.Target.Members(), e.scenario.Target.Spares()) {
			m.regions[member.Node] = member.Region
		}
	}
	plan := e.scenario.Plan()
	if len(plan) == 0 {
		if onlyWatches(e.scenario) {
			m.watched()
		}
		return m.doubts
	}
	began, ended := m.steady(plan)
	for id, i := range plan {
		m.fault(id+1, i, began, ended)
		if i.Fault.Name == faultGrow {
			m.growth(e.scenario.Target, e.records)
		}
	}
	for _, event := range e.timeline.Events {
		if event.Kind == EventInject && (event.ID < 1 || event.ID > len(plan)) {
			m.doubt(Aborted, "%s at %s is not a fault of the scenario", event.Fault, m.at(event))
		}
	}
	return m.doubts
}

// onlyWatches reports whether a scenario leaves the faults to somebody else.
func onlyWatches(s *scenario.Scenario) bool { return s != nil && len(s.Method) == 0 && s.Length > 0 }

// watched checks a run that injected nothing itself.
func (m *method) watched() {
	m.steady([]scenario.Injection{{}})
	if _, count := m.event(EventHeal, 1); count == 0 {
		m.doubt(Aborted, "no fault was visible while the run watched: no node restarted or was lost by the others")
	}
}

func (m *method) doubt(v Verdict, format string, args ...any) {
	m.doubts = append(m.doubts, doubt{v, fmt.Sprintf(format, args...)})
}

func (m *method) at(e Event) string {
	return fmt.Sprintf("%.1f s", time.Duration(e.AtNS-m.timeline.BeganNS).Seconds())
}

// steady returns the first and last time at which the steady state was observed. All
// faults must be injected and healed between the two.
func (m *method) steady(plan []scenario.Injection) (began, ended int64) {
	var held []int64
	for _, e := range m.timeline.Events {
		if e.Kind == EventSteady && e.AtNS >= m.timeline.BeganNS && e.AtNS <= m.timeline.EndedNS {
			held = append(held, e.AtNS)
		}
	}
	if len(held) == 0 {
		m.doubt(NoSteadyState, "the steady state was not observed before or after the faults")
		return m.timeline.BeganNS, m.timeline.EndedNS
	}
	if last := plan[len(plan)-1]; len(held) == 1 || time.Duration(held[len(held)-1]-held[0]) < last.At+last.For-clockSlack {
		m.doubt(NoSteadyState, "the steady state was seen %d times, but not both before and after the faults", len(held))
		return held[0], m.timeline.EndedNS
	}
	return held[0], held[len(held)-1]
}

// event returns the last event with the given kind and ID, and how many there are.
func (m *method) event(kind string, id int) (found Event, count int) {
	for _, e := range m.timeline.Events {
		if e.Kind == kind && e.ID == id {
			found, count = e, count+1
		}
	}
	return found, count
}

// fault checks that one planned fault was injected and healed as specified.
func (m *method) fault(id int, i scenario.Injection, began, ended int64) {
	name := fmt.Sprintf("%s planned for %s", i.Fault.Name, i.At)
	made, count := m.event(EventInject, id)
	switch {
	case count != 1:
		m.doubt(Aborted, "%s was injected %d times", name, count)
		return
	case made.Fault != i.Fault.Name:
		m.doubt(Aborted, "%s was a %s", name, made.Fault)
	case made.AtNS > ended || time.Duration(made.AtNS-began) < i.At-clockSlack:
		m.doubt(Aborted, "%s was injected at %s, not between the two observations of the steady state", name, m.at(made))
	}
	m.nodes(name, i, made)
	if held, _ := m.event(EventWinsHeld, id); held.Text != i.AtWin {
		m.doubt(Aborted, "%s did not hit jackpot wins at the step %q", name, i.AtWin)
	}
	if i.DuringMoves {
		m.duringMoves(name, made)
	}
	if !i.Fault.Lasts {
		return
	}
	healed, count := m.event(EventHeal, id)
	switch lasted := time.Duration(healed.AtNS - made.AtNS); {
	case count != 1:
		m.doubt(Aborted, "%s was healed %d times", name, count)
	case !slices.Equal(healed.Nodes, made.Nodes):
		m.doubt(Aborted, "%s was injected on %q and healed on %q", name, made.Nodes, healed.Nodes)
	case healed.AtNS > ended || lasted < i.For-min(clockSlack, i.For/2):
		m.doubt(Aborted, "%s lasted %s, not %s, or longer than the run", name, lasted, i.For)
	case i.Fault.Link && m.timeline.Cluster != nil && m.cluster.Own && healed.Packets == 0:
		m.doubt(Aborted, "%s affected no packet, so it had no effect", name)
	}
	if _, refused := m.event(EventRefused, id); i.Fault.Refused && refused == 0 {
		m.doubt(Aborted, "the node was not seen to refuse to serve after %s", name)
	}
}

// nodes checks the affected nodes against the fault's selector.
func (m *method) nodes(name string, i scenario.Injection, made Event) {
	if len(made.Nodes) == 0 {
		m.doubt(Aborted, "%s affected no node", name)
	}
	if i.Whom.Count > 0 && len(made.Nodes) > i.Whom.Count {
		m.doubt(Aborted, "%s hit %d nodes, not %d", name, len(made.Nodes), i.Whom.Count)
	}
	grown, _ := m.timeline.grown()
	chosen := made.AtNS - int64(i.Ahead())
	for _, node := range made.Nodes {
		region, known := m.regions[node]
		switch {
		case !slices.Contains(m.cluster.Nodes, node) && !slices.Contains(grown.Nodes, node):
			m.doubt(Aborted, "%s hit %s, which is not a node of the cluster", name, node)
		case i.Whom.Node != "" && i.Whom.Node != node, known && i.Whom.Region != "" && i.Whom.Region != region,
			i.Whom.Leads() && !m.led(node, i.Whom.Shard, chosen):
			m.doubt(Aborted, "%s hit %s, which is not %q", name, node, i.Whom)
		}
	}
}

// led reports whether the node led the shard at about the given time. If shard is 0,
// it reports whether the node led at least one shard. The time is approximate because
// leader changes are detected by polling.
func (m *method) led(node string, shard uint32, at int64) bool {
	from, to := at-int64(clockSlack), at+int64(2*pollInterval)
	leading := map[uint32]string{}
	for _, e := range m.timeline.Events {
		if e.Kind != EventLeader || shard != 0 && e.Shard != shard || len(e.Nodes) != 1 {
			continue
		}
		if e.AtNS > to {
			break
		}
		if e.AtNS >= from && e.Nodes[0] == node {
			return true
		}
		if e.AtNS > from && leading[e.Shard] == node {
			return true // the node led until this event
		}
		leading[e.Shard] = e.Nodes[0]
	}
	for _, leader := range leading {
		if leader == node {
			return true
		}
	}
	return false
}

// missingReplicas returns a message for each voter whose replica was not verified, and
// for each duplicate or unexpected ledger copy. Without this check, a run could pass
// because a diverged replica was never read.
func (e *evidence) missingReplicas(r *verify.Report) []string {
	var missing []string
	c := e.cluster()
	voters := map[uint32][]string{}
	for _, s := range c.Shards {
		voters[s.Shard] = s.Nodes
		if !slices.ContainsFunc(r.Shards, func(at verify.Shard) bool { return at.Shard == s.Shard }) {
			missing = append(missing, fmt.Sprintf("no replica of shard %d was copied", s.Shard))
		}
	}
	grown, _ := e.timeline.grown()
	for _, s := range grown.Shards {
		voters[s.Shard] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(voters[s.Shard], s.Nodes))))
	}
	for _, s := range r.Shards {
		copied := r.Compared[s.Shard]
		for _, node := range voters[s.Shard] {
			if !slices.Contains(copied, node) {
				missing = append(missing, fmt.Sprintf("the replica of shard %d at %s was not copied", s.Shard, node))
			}
		}
		for i, node := range copied {
			if !slices.Contains(c.Nodes, node) && !slices.Contains(grown.Nodes, node) || slices.Index(copied, node) != i {
				missing = append(missing, fmt.Sprintf("the copy of shard %d at %s is a duplicate or comes from an unknown node", s.Shard, node))
			}
		}
	}
	return missing
}
