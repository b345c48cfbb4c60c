package doctor

import (
	"strings"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/doctor/finding"
)

func TestApprovals_OnlyWarns(t *testing.T) {
	for reported, want := range map[string]int{"by-name,by-name": 1, "by-name,": 1, "by-name,by-token": 0, ",": 0} {
		c := &cluster{}
		for approvals := range strings.SplitSeq(reported, ",") {
			c.view = append(c.view, &edgereelv1.StatusResponse{Approvals: approvals})
		}
		if c.approvals(); len(c.found) != want || !finding.OK(c.found) {
			t.Errorf("%s: got %v, want %d warnings", reported, c.found, want)
		}
	}
}

func TestApprovals_IgnoresEmptyReplicas(t *testing.T) {
	for registry, want := range map[*edgereelv1.RegistryStatus]int{{}: 0, {Leader: "eu"}: 1, {RegistrySeq: 7}: 1} {
		c := &cluster{}
		c.view = append(c.view, &edgereelv1.StatusResponse{Approvals: "by-name", Registry: registry})
		if c.approvals(); len(c.found) != want {
			t.Errorf("registry {%v}: got %v, want %d warnings", registry, c.found, want)
		}
	}
}
