package telemetry

import (
	"fmt"
	"strings"

	"github.com/prometheus/common/expfmt"
)

// MetricsText returns what /metrics serves, in the Prometheus text format.
func (t *Telemetry) MetricsText() (string, error) {
	families, err := withLibraryHelp(t.Registry).Gather()
	if err != nil {
		return "", fmt.Errorf("gather metrics: %w", err)
	}
	var text strings.Builder
	for _, family := range families {
		if _, err := expfmt.MetricFamilyToText(&text, family); err != nil {
			return "", fmt.Errorf("encode metrics: %w", err)
		}
	}
	return text.String(), nil
}
