package rebuild

import (
	"testing"

	"github.com/edgereel/edgereel/consensus"
)

func TestTakeBetter(t *testing.T) {
	at := func(term, index uint64) candidate {
		return candidate{GroupRemains: GroupRemains{Shard: 1, LastTerm: term, LastIndex: index}}
	}
	undecided, otherShard := at(2, 50), at(2, 50)
	undecided.state.Differs, otherShard.Shard = &consensus.Difference{}, 2
	outvoted := undecided
	outvoted.Outvoted = true
	for name, c := range map[string]struct {
		own, theirs candidate
		want        string
	}{
		"longer log":             {at(2, 10), at(2, 11), "theirs"},
		"shorter in later term":  {at(2, 10), at(3, 5), "theirs"},
		"longer in earlier term": {at(3, 5), at(2, 10), "own"},
		"equal":                  {at(2, 10), at(2, 10), "own"},
		"theirs outvoted":        {at(2, 10), outvoted, "own"},
		"own outvoted":           {outvoted, at(2, 10), "theirs"},
		"theirs undecided":       {at(2, 10), undecided, "error"},
		"own undecided":          {undecided, at(2, 60), "error"},
		"shard not configured":   {at(2, 10), otherShard, "error"},
	} {
		c.own.Node, c.theirs.Node = "own", "theirs"
		best, got := []candidate{c.own}, "error"
		if takeBetter(best, []candidate{c.theirs}) == nil {
			got = best[0].Node
		}
		if got != c.want {
			t.Errorf("%s: got %s, want %s", name, got, c.want)
		}
	}
}
