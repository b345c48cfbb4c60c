package sim

import (
	"crypto/ed25519"
	"fmt"
	"slices"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// A long heartbeat timeout also makes an idle leader slow to tell its followers of a commit.
func TestRegistry_EveryVoterReadsTheLatestChange(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		withWorld(t, ClusterConfig{Heartbeat: 6 * time.Second}, func(w *areaWorld) {
			writer := w.connect("eu-west", w.members[w.registryLeader()].Name).Studio(w.operatorToken)
			for i, m := range w.members {
				reader, name := w.connect(m.Region, m.Name).Studio(w.operatorToken), fmt.Sprint("studio-", i)
				key, _, err := ed25519.GenerateKey(nil)
				w.must(err)
				_, err = writer.AddKey(w.ctx, &edgereelv1.AddStudioKeyRequest{Studio: name, PublicKey: key, Person: "ann", Reason: "test"})
				w.must(err)
				studios, err := reader.Studios(w.ctx)
				w.must(err)
				if !slices.ContainsFunc(studios, func(s *edgereelv1.Studio) bool { return s.GetStudio() == name }) {
					t.Errorf("%s does not list %s", m.Name, name)
				}
			}
		})
	})
}
