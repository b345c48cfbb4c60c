package brands

import (
	"testing"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// laggingRegistry is a node whose replica stays at one state.
type laggingRegistry struct {
	*localRegistry
	replica *registry.State
}

func (r laggingRegistry) State() *registry.State { return r.replica }

func TestCommitLanguage_AtALaggingNode(t *testing.T) {
	leader := &localRegistry{registry.NewState()}
	acme := &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: 1}}
	if _, err := leader.Submit(t.Context(), registry.Op{Person: "ann", PutOperator: &registry.PutOperator{Profile: wallet.EncodeOp(acme), Summary: "new"}}); err != nil {
		t.Fatal(err)
	}
	commit := func(at Registry, req *edgereelv1.SetBrandRequest) error {
		_, err := (&Store{Registry: at, Now: time.Now}).CommitLanguage(t.Context(), Change{Operator: "acme", Holder: "ann", Request: req})
		return err
	}
	supply := &edgereelv1.SetBrandRequest{LanguageJson: new(`{"language":"it","page":{"spin":"Gira"}}`)}
	remove := &edgereelv1.SetBrandRequest{RemoveLanguage: new("it")}

	restarted := laggingRegistry{leader, registry.NewState()}
	if err := commit(restarted, supply); api.DetailOf(err).GetEffect() != edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE {
		t.Errorf("a node that has not read the registry returned %v", err)
	}

	lagging := laggingRegistry{leader, leader.state}
	if err := commit(leader, supply); err != nil {
		t.Fatal(err)
	}
	if err := commit(lagging, remove); err != nil || len(leader.state.Languages("acme")) > 0 {
		t.Errorf("the removal returned %v, and left %d files", err, len(leader.state.Languages("acme")))
	}
	before := leader.state
	if err := commit(leader, remove); err != nil || leader.state != before {
		t.Errorf("a retry returned %v, or changed the registry", err)
	}
}
