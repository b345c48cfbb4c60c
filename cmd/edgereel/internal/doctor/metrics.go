package doctor

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	"github.com/edgereel/edgereel/internal/wait"
)

// Metrics are two readings of a node's metrics.
type Metrics struct {
	// Text is the second one as the node wrote it.
	Text          []byte
	before, after map[string]*dto.MetricFamily
	// at is this machine's clock at the second one.
	at time.Time
}

// maxMetricsBytes is far more than a node tells.
const maxMetricsBytes = 8 << 20

// readMetrics reads twice; nil where that fails.
func readMetrics(ctx context.Context, admin string) *Metrics {
	if admin == "" {
		return nil
	}
	before, _ := scrape(ctx, admin)
	if before == nil {
		return nil
	}
	if !wait.For(ctx, interval) {
		return nil
	}
	after, text := scrape(ctx, admin)
	if after == nil {
		return nil
	}
	return &Metrics{text, before, after, time.Now()}
}

func scrape(ctx context.Context, admin string) (families map[string]*dto.MetricFamily, text []byte) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+admin+"/metrics", nil)
	if err != nil {
		return nil, nil
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, nil
	}
	defer func() { _ = answer.Body.Close() }()
	if text, err = io.ReadAll(io.LimitReader(answer.Body, maxMetricsBytes)); err != nil || answer.StatusCode != http.StatusOK {
		return nil, nil
	}
	parser := expfmt.NewTextParser(model.UTF8Validation)
	if families, err = parser.TextToMetricFamilies(bytes.NewReader(text)); err != nil {
		return nil, nil
	}
	return families, text
}

// gauge is the sum of a gauge over its labels; false where there is none.
func (m *Metrics) gauge(name string) (sum float64, ok bool) {
	if m == nil || m.after[name] == nil {
		return 0, false
	}
	for _, metric := range m.after[name].GetMetric() {
		sum += metric.GetGauge().GetValue()
	}
	return sum, true
}

// grown is how much each counter grew between the readings, by the value of a label.
func (m *Metrics) grown(name, label string) map[string]float64 {
	if m == nil || m.after[name] == nil {
		return nil
	}
	grown := map[string]float64{}
	for _, metric := range m.after[name].GetMetric() {
		grown[labelOf(metric, label)] += metric.GetCounter().GetValue()
	}
	for _, metric := range m.before[name].GetMetric() {
		grown[labelOf(metric, label)] -= metric.GetCounter().GetValue()
	}
	return grown
}

// mean is a histogram's between the readings; false where nothing was counted.
func (m *Metrics) mean(name string) (time.Duration, bool) {
	if m == nil || m.after[name] == nil {
		return 0, false
	}
	var sum, count float64
	add := func(family *dto.MetricFamily, sign float64) {
		for _, metric := range family.GetMetric() {
			sum += sign * metric.GetHistogram().GetSampleSum()
			count += sign * float64(metric.GetHistogram().GetSampleCount())
		}
	}
	add(m.after[name], 1)
	add(m.before[name], -1)
	if count <= 0 {
		return 0, false
	}
	return time.Duration(sum / count * float64(time.Second)), true
}

func labelOf(metric *dto.Metric, name string) string {
	for _, pair := range metric.GetLabel() {
		if pair.GetName() == name {
			return pair.GetValue()
		}
	}
	return ""
}
