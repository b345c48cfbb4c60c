//go:build !faults

package nodecmd

import (
	"net/http"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/telemetry"
)

// withFaults returns the Open function unchanged, because this build has no fault
// injection.
func withFaults(_ config.Config, _ *telemetry.Telemetry, _ *http.ServeMux, open Open) (Open, error) {
	return open, nil
}
