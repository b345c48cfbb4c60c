package brands

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
)

// localRegistry applies operations without Raft.
type localRegistry struct{ state *registry.State }

func (r *localRegistry) State() *registry.State { return r.state }

func (*localRegistry) CatchUp(context.Context) {}

func (r *localRegistry) Submit(_ context.Context, op registry.Op) (res registry.Result, _ error) {
	op.ID, op.Version = fmt.Sprint(r.state.Seq()), int(registry.SupportedRules())
	if r.state, res = r.state.Apply(&op); res.Refusal != nil {
		return res, res.Refusal
	}
	return res, nil
}

func TestCommit_NamesEveryRemovedPin(t *testing.T) {
	catalogue := &wallet.OperatorCatalogue{}
	for i := range 100 {
		catalogue.Games = append(catalogue.Games, wallet.OfferedGame{Game: fmt.Sprintf("game-%03d", i), Version: "1.0.0"})
	}
	pinned := &wallet.Operator{Operator: "acme", Settings: &wallet.OperatorSettings{Revision: 1, Catalogue: catalogue}}
	if kept := removedPins(pinned, pinned); len(kept) > 0 {
		t.Errorf("%q count as removed", kept)
	}
	s := &Store{Registry: &localRegistry{registry.NewState()}, Now: time.Now}
	if _, err := s.Registry.Submit(t.Context(), registry.Op{Person: "ann", PutOperator: &registry.PutOperator{Profile: wallet.EncodeOp(pinned), Summary: "pins"}}); err != nil {
		t.Fatal(err)
	}
	done, err := s.Commit(t.Context(), Change{Operator: "acme", Holder: "ann", ByAdmin: true, Request: &edgereelv1.SetBrandRequest{RemoveCatalogue: true}})
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{fmt.Sprint(done.Warnings()), fmt.Sprint(slices.Collect(s.Registry.State().Events(0)))} {
		for _, g := range catalogue.Games {
			if !strings.Contains(text, g.Game+"@1.0.0") {
				t.Fatalf("%s is missing from %s", g.Game, text)
			}
		}
	}
}
