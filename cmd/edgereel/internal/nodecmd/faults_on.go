//go:build faults

package nodecmd

import (
	"context"
	"fmt"
	"net/http"

	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/inject"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/node/telemetry"
)

// withFaults lets the admin address give the node faults, where the
// configuration says so.
func withFaults(cfg config.Config, tel *telemetry.Telemetry, admin *http.ServeMux, open Open) (Open, error) {
	tel.Log.Warn("this build takes injected faults and is no build for production", "build", node.Build(), "enabled", cfg.Faults.Enabled)
	if !cfg.Faults.Enabled {
		return open, nil
	}
	tokens, err := seeds.LoadTokens(cfg.Keys.Tokens)
	if err != nil {
		return nil, fmt.Errorf("let faults in: %w", err)
	}
	set := inject.New(inject.Config{Tokens: tokens.Verifier(cfg.Cluster, nil), Logger: tel.Log})
	set.Register(admin)
	return func(ctx context.Context, options node.Options) (Node, error) {
		set.Arm(&options)
		n, err := open(ctx, options)
		if opened, ok := n.(*node.Node); ok {
			set.Attach(opened)
		}
		return n, err
	}, nil
}
