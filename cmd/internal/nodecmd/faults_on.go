//go:build faults

package nodecmd

import (
	"context"
	"fmt"
	"net/http"

	"github.com/edgereel/edgereel/chaos/inject"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/node/telemetry"
)

func init() { config.TakesFaults = true }

// withFaults adds the fault injection endpoints to the admin server if faults.enabled
// is set.
func withFaults(cfg config.Config, tel *telemetry.Telemetry, admin *http.ServeMux, open Open) (Open, error) {
	tel.Log.Warn("this build supports fault injection and must not be used in production", "build", node.Build(), "enabled", cfg.Faults.Enabled)
	if !cfg.Faults.Enabled {
		return open, nil
	}
	tokens, err := seeds.LoadTokens(cfg.Keys.Tokens)
	if err != nil {
		return nil, fmt.Errorf("enable fault injection: %w", err)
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
