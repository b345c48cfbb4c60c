package node_test

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// A node must not present what its copy of the registry lacks as a fact. The calls work as soon as
// the registry serves, which is when a script that sets up a new cluster makes them.
func TestEmptyRegistry_CallsAreRetryableUntilItServes(t *testing.T) {
	tier.CI(t)
	withPods(t, 3, func(t *testing.T, p *pods) {
		p.games = games.All()[1:2]
		p.start(t, 0)
		sre, err := p.issuer(t, cluster1, 0).Operator("sre", []string{token.RoleAdmin, token.RoleAuditor}, time.Hour)
		must(t, err)
		setBrand := edgereelv1connect.NewBrandServiceClient(p.publicClient(0, sre)).SetBrand
		readLog := edgereelv1connect.NewStaffServiceClient(p.publicClient(0, sre)).ReadAuditLog
		nova := &edgereelv1.SetBrandRequest{
			Operator: "nova", Create: true, Jurisdiction: new("MT"),
			Catalogue: &edgereelv1.Catalogue{Games: []*edgereelv1.CatalogueGame{{Game: "comet-spins"}}},
		}
		returns(t, "registry_unavailable", readLog, &edgereelv1.ReadAuditLogRequest{})
		returns(t, "registry_unavailable", setBrand, nova)

		p.start(t, 1, 2)
		poll.Schedule{Limit: time.Minute, Interval: time.Millisecond}.Until(t, "the catalogue", func() bool {
			_, err := setBrand(t.Context(), nova)
			if api.DetailOf(err).GetEffect() == edgereelv1.Effect_EFFECT_NOT_APPLIED {
				t.Fatal(err)
			}
			return err == nil
		})
		if len(returns(t, "", readLog, &edgereelv1.ReadAuditLogRequest{}).GetEvents()) == 0 {
			t.Error("the audit log is empty")
		}
	})
}
