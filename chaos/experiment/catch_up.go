package experiment

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/shards/placement"
)

// awaitVoters waits for the voters to catch up, and records those that do not. The nodes that
// are down have failed the run already.
func (r *run) awaitVoters(ctx context.Context) {
	r.cfg.Progress("waiting for every voter to catch up")
	running := slices.DeleteFunc(r.names(), func(name string) bool { return r.down[name] != "" })
	within := time.Duration(r.cfg.Scenario.Heal.Within)
	behind := awaitCatchUp(ctx, within, running, func() statuses { return r.statuses(ctx, running) })
	for _, name := range slices.Sorted(maps.Keys(behind)) {
		text := fmt.Sprintf("%s had not caught up %s after the load ended: %s", name, within, behind[name])
		r.event(Event{Kind: EventBehind, Nodes: []string{name}, Text: text})
	}
}

// awaitCatchUp polls until the nodes are healthy and have applied what any of them had applied
// at first. That goal is fixed, because an existing cluster has other users. If the time runs
// out, it returns the problems of each node that has some.
func awaitCatchUp(ctx context.Context, within time.Duration, nodes []string, poll func() statuses) map[string]string {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	goalSeq := map[uint32]uint64{}
	for complete := false; ; {
		all := poll()
		groups := all.groups()
		if !complete { // a node that has not responded may be ahead
			for _, g := range groups {
				goalSeq[g.shard] = max(goalSeq[g.shard], g.seq)
			}
			complete = len(all) == len(nodes)
		}
		behind := map[string]string{}
		for _, name := range nodes {
			if all[name] == nil {
				behind[name] = "it does not respond"
			} else if missing := unreported(all[name].GetShardIds(), groups); missing != "" {
				behind[name] = "no node reports the voters of " + missing
			} else if problems := voterProblems(name, groups, goalSeq); problems != "" {
				behind[name] = problems
			}
		}
		if len(behind) == 0 || !wait.For(ctx, pollInterval) {
			return behind
		}
	}
}

// unreported names the registry or the first of the shards if its voters are unknown. No voter
// could be found behind in such a group.
func unreported(shards []uint32, groups []group) string {
	for _, id := range append([]uint32{registryGroup}, shards...) {
		if !slices.ContainsFunc(groups, func(g group) bool { return g.shard == id && len(g.voters) > 0 }) {
			return placement.GroupName(id)
		}
	}
	return ""
}

// voterProblems describes the first few replicas of a node that have not caught up.
func voterProblems(node string, groups []group, goalSeq map[uint32]uint64) string {
	const shown = 3
	var problems []string
	for _, g := range groups {
		name := placement.GroupName(g.shard)
		switch s := g.replicas[node]; {
		case !slices.Contains(g.voters, node):
		case s == nil:
			problems = append(problems, name+" is not open")
		case s.GetShardSeq() < goalSeq[g.shard]:
			problems = append(problems, fmt.Sprintf("%s is at operation %d of %d", name, s.GetShardSeq(), goalSeq[g.shard]))
		case s.GetTrouble() != "":
			problems = append(problems, name+" reports: "+s.GetTrouble())
		case s.GetLeader() == "":
			problems = append(problems, name+" knows no leader")
		}
	}
	if len(problems) > shown {
		problems = append(problems[:shown], fmt.Sprintf("and %d more", len(problems)-shown))
	}
	return strings.Join(problems, "; ")
}

// votersBehind returns a reason for each voter that did not catch up. It also compares the saved
// ledgers with the history, because runs of v0.5.0 and older did not record the outcome of their wait.
func (e *evidence) votersBehind(ctx context.Context) (map[string]string, error) {
	ackedSeq := map[uint32]uint64{}
	for i := range e.records {
		if r := &e.records[i]; r.Effect == history.Applied {
			ackedSeq[r.Shard] = max(ackedSeq[r.Shard], r.ShardSeq)
		}
	}
	behind, shards := map[string]string{}, e.cluster().Shards
	for _, node := range e.copies {
		heads, err := node.GetShards(ctx)
		if err != nil {
			return nil, err
		}
		var lacking uint64
		for _, head := range heads.GetShards() {
			// If the run did not record the voters, every replica counts as one.
			i := slices.IndexFunc(shards, func(v Voters) bool { return v.Shard == head.GetShard() })
			if want := ackedSeq[head.GetShard()]; head.GetShardSeq() < want && (i < 0 || slices.Contains(shards[i].Nodes, node.Name())) {
				lacking += want - head.GetShardSeq()
			}
		}
		if lacking > 0 {
			behind[node.Name()] = fmt.Sprintf("%s had not caught up: its saved ledger lacks %d operations", node.Name(), lacking)
		}
	}
	for _, event := range e.timeline.Events {
		if event.Kind == EventBehind {
			behind[strings.Join(event.Nodes, ", ")] = event.Text
		}
	}
	return behind, nil
}
