package doctor

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// BackupsOf asks the voters about the backup, and returns its state in each area: current, stale,
// none, ahead or unknown.
func BackupsOf(ctx context.Context, c *admin.Client, areas []admin.Area) map[string]string {
	nodes := make([]Node, len(c.Nodes))
	var work sync.WaitGroup
	for i, n := range c.Nodes {
		if n.Status != nil && !n.Edge {
			work.Go(func() { nodes[i].Backup, nodes[i].BackupErr = readBackup(ctx, c, n.Name) })
		}
	}
	work.Wait()
	return backupStates(nodes, areas)
}

func backupStates(nodes []Node, areas []admin.Area) map[string]string {
	r, responded, anyBehind := newBackupReview(), false, false
	for _, n := range nodes {
		responded, anyBehind = responded || n.Backup != nil, anyBehind || n.Backup.GetBehind() != ""
		if n.Backup.GetConfigured() {
			r.add(n.Name, n.Backup)
		}
	}
	states, behind := map[string]string{}, whoIsBehind(nodes).Areas
	for _, a := range areas {
		switch {
		case anyBehind && (len(behind) == 0 || slices.Contains(behind, a.Area)):
			states[a.Area] = "ahead"
		case responded && len(r.clocksMS) == 0:
			states[a.Area] = "none"
		default:
			states[a.Area] = r.stateOf(a.Shards)
		}
	}
	return states
}

// stateOf judges the oldest restore point of some groups.
func (r *backupReview) stateOf(groups []uint32) string {
	if len(groups) == 0 || slices.ContainsFunc(groups, func(group uint32) bool { return r.groups[group] == nil }) {
		return "unknown"
	}
	state := "current"
	for _, group := range groups {
		if pointMS := r.groups[group].GetRestorePointMs(); pointMS == 0 {
			return "none"
		} else if r.age(pointMS) > backupStale {
			state = "stale"
		}
	}
	return state
}

// whoseIsLate returns a suffix that names the areas whose backup is stale or missing, or "".
func (r *backupReview) whoseIsLate() string {
	var late []string
	for _, a := range r.areas {
		if state := r.stateOf(a.Shards); state == "stale" || state == "none" {
			late = append(late, "area "+a.Area)
		}
	}
	if state := r.stateOf([]uint32{0}); len(r.areas) > 0 && (state == "stale" || state == "none") {
		late = append(late, "the registry")
	}
	if len(late) == 0 {
		return ""
	}
	return " in " + strings.Join(late, ", ")
}
