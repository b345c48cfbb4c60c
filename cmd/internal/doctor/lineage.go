package doctor

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
)

// reviewLineage reports other clusters that were restored from this ledger.
func reviewLineage(nodes []Node) (problems []finding.Finding) {
	const check = "lineage"
	var replacedBy, failure string
	var successors []string
	for _, n := range nodes {
		replacedBy, successors = cmp.Or(replacedBy, n.Backup.GetReplacedBy()), append(successors, n.Backup.GetSuccessors()...)
		if text := n.Backup.GetLineageError(); text != "" {
			failure = n.Name + " cannot check for a takeover: " + text
		}
	}
	if replacedBy != "" {
		return []finding.Finding{finding.Fail(check, fmt.Sprintf("cluster %s has taken over, so this cluster refuses writes", replacedBy),
			"send clients to that cluster and shut this one down; undo the takeover only if it was a mistake, because that stops the other cluster; see docs/reference/takeover.md")}
	}
	for _, successor := range slices.Compact(slices.Sorted(slices.Values(successors))) {
		problems = append(problems, finding.Warn(check, fmt.Sprintf("this ledger was restored as cluster %s, and both can pay out the same money", successor),
			fmt.Sprintf("if no real player has used it, run `edgereel backup declare %s --as copy`; use --as takeover only if it replaces this cluster, which then stops", successor)))
	}
	if failure != "" {
		problems = append(problems, finding.Warn(check, failure, checkTarget))
	}
	return problems
}
