package doctor

import (
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

func TestDiagnose_UnfinishedRotation(t *testing.T) {
	for key, unfinished := range map[string]bool{
		"authority former": true, "authority staged": true, "seeds staged": true,
		"authority ended": false, "authority active": false, "seeds former": false,
	} {
		kind, state, _ := strings.Cut(key, " ")
		nodes := healthy(t)
		nodes[0].Keys = []*edgereelv1.TrustKey{{Kind: kind, State: state}}
		found := Diagnose(nodes, nil)
		if (len(found) > 0) != unfinished || unfinished && !strings.Contains(found[0].Do, "cluster rotate "+kind) {
			t.Errorf("%s: %v", key, found)
		}
	}
}
