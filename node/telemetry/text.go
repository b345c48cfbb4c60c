package telemetry

import (
	"fmt"
	"strings"

	"github.com/prometheus/common/expfmt"
)

// maxBucketedSeries keeps MetricsText within a response. A histogram has a line for each bucket of
// each game or brand.
const maxBucketedSeries = 256

// MetricsText returns what /metrics serves, in the Prometheus text format. A histogram with very
// many series has only their sums and counts.
func (t *Telemetry) MetricsText() (string, error) {
	families, err := withLibraryHelp(t.Registry).Gather()
	if err != nil {
		return "", fmt.Errorf("gather metrics: %w", err)
	}
	var text strings.Builder
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			if h := metric.GetHistogram(); h != nil && len(family.GetMetric()) > maxBucketedSeries {
				h.Bucket = nil
			}
		}
		if _, err := expfmt.MetricFamilyToText(&text, family); err != nil {
			return "", fmt.Errorf("encode metrics: %w", err)
		}
	}
	return text.String(), nil
}
