package telemetry_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/node/telemetry/capacity"
)

func metricsText(t *testing.T, tel *telemetry.Telemetry) string {
	t.Helper()
	text, err := tel.MetricsText()
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func TestCapacity_ForgetsASubjectThatHasRoomAgain(t *testing.T) {
	tel := newTelemetry(t, telemetry.Config{})
	for _, subject := range []string{"brand old", "brand new"} {
		usage := capacity.Usage{}
		usage.Of(capacity.BrandPots, 10)(subject, 9)
		tel.Metrics.Capacity(usage)
	}
	if text := metricsText(t, tel); strings.Contains(text, "brand old") || strings.Count(text, "brand new") != 2 {
		t.Error(text)
	}
}

func TestMetricsText_OmitsTheBucketsOfALargeCatalogue(t *testing.T) {
	tel := newTelemetry(t, telemetry.Config{})
	const bucket = `edgereel_evaluate_seconds_bucket{game="game-0",le="0.0001"}`
	tel.Metrics.Evaluated("game-0", time.Millisecond)
	if !strings.Contains(metricsText(t, tel), bucket) {
		t.Error("a single game has no buckets")
	}
	for i := range 2000 {
		tel.Metrics.Evaluated(fmt.Sprint("game-", i), time.Millisecond)
	}
	text := metricsText(t, tel)
	if strings.Contains(text, bucket) || !strings.Contains(text, `edgereel_evaluate_seconds_count{game="game-0"} 2`) || len(text) > 512<<10 {
		t.Errorf("2,000 games take %d bytes", len(text))
	}
}
