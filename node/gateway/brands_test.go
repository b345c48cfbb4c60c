package gateway_test

import (
	"context"

	"github.com/edgereel/edgereel/node/brands"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/registry"
)

// emptyRegistry has the rules of ledger version 6 and no operators.
type emptyRegistry struct{ brands.Registry }

func (emptyRegistry) CatchUp(context.Context) {}

func (emptyRegistry) State() *registry.State {
	state, _ := registry.NewState().Apply(&registry.Op{Version: 3, ID: "1", Person: "test", Found: &registry.Found{}})
	return state
}

func withBrands(cfg *gateway.Config) { cfg.Brands = &brands.Store{Registry: emptyRegistry{}} }
