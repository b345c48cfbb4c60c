package doctor

import (
	"strings"
	"testing"
)

func TestNotes_NameExposedReleasesOnce(t *testing.T) {
	nodes := healthy(t)
	before := len(Notes(nodes))
	for i := range nodes {
		nodes[i].Metrics = metrics(t, map[string]float64{`edgereel_draws_exposed{game="boxes",version="1.0.0"}`: 1})
	}
	if notes := Notes(nodes)[before:]; len(notes) != 1 || !strings.Contains(notes[0].Check, "boxes@1.0.0") {
		t.Errorf("the added notes are %v", notes)
	}
}
