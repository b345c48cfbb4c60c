package restore

import (
	"testing"

	"github.com/edgereel/edgereel/node/trust/keystore"
)

func TestKeepsLonger(t *testing.T) {
	term := func(days uint32, setAtMS int64) keystore.Retention {
		return keystore.Retention{TermDays: days, TermSetAtMS: setAtMS}
	}
	for name, c := range map[string]struct {
		own, theirs keystore.Retention
		want        bool
	}{
		"a successor lengthens the term":         {term(200, 1), term(900, 2), true},
		"a successor ends pruning":               {term(200, 1), term(0, 2), true},
		"a successor shortens the term":          {term(200, 1), term(130, 2), false},
		"a successor starts pruning":             {term(0, 0), term(200, 2), false},
		"a predecessor had no term":              {term(200, 1), term(0, 0), false},
		"a predecessor's term has been replaced": {term(200, 2), term(900, 1), false},
	} {
		if got := keepsLonger(c.theirs, c.own); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
