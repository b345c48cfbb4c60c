package doctor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/transport/sockets"
)

// Metrics holds two readings of a node's metrics, taken a few seconds apart.
type Metrics struct {
	// Text is the second reading, in the Prometheus text format.
	Text          []byte
	before, after map[string]*dto.MetricFamily
	// at is the local time of the second reading.
	at time.Time
	// status came with the second reading, unless that was a scrape.
	status *edgereelv1.StatusResponse
}

// maxMetricsBytes limits a scrape. A node's metrics are far smaller.
const maxMetricsBytes = 8 << 20

// readMetrics reads a node's metrics twice.
func readMetrics(ctx context.Context, c *admin.Client, n admin.Node) (*Metrics, error) {
	m := &Metrics{}
	for i := range 2 {
		if i > 0 && !wait.For(ctx, interval) {
			return nil, ctx.Err()
		}
		text, err := m.fetch(ctx, c, n)
		if err != nil {
			return nil, err
		}
		m.Text, m.at, m.before = text, time.Now(), m.after
		parser := expfmt.NewTextParser(model.UTF8Validation)
		if m.after, err = parser.TextToMetricFamilies(bytes.NewReader(text)); err != nil {
			return nil, fmt.Errorf("parse its metrics: %w", err)
		}
		if _, ok := m.gauge("edgereel_disk_free_bytes"); !ok {
			return nil, errors.New("its metrics lack edgereel_disk_free_bytes")
		}
	}
	return m, nil
}

// fetch gets a node's metrics through the status call. It scrapes the admin
// address instead if the node returned no status.
func (m *Metrics) fetch(ctx context.Context, c *admin.Client, n admin.Node) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()
	switch {
	case n.Status != nil:
		caller, err := c.Node(n.Name, c.Token)
		if err != nil {
			return nil, err
		}
		status, err := caller.StatusWithMetrics(ctx)
		if err != nil {
			return nil, err
		}
		if status.GetNode() != n.Name {
			return nil, admin.ErrOtherNode
		}
		text := []byte(status.GetMetrics())
		m.status, status.Metrics = status, ""
		return text, nil
	case n.Admin != "":
		return scrape(ctx, n.Admin)
	}
	return nil, errors.New("the node returned no status")
}

func scrape(ctx context.Context, admin string) ([]byte, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+admin+"/metrics", nil)
	if err != nil {
		return nil, err
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, DialContext: sockets.From(ctx).DialContext, DisableKeepAlives: true}
	response, err := (&http.Client{Transport: transport}).Do(request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s returned %s", request.URL, response.Status)
	}
	return bounded.Read(response.Body, maxMetricsBytes)
}

// gauge returns the sum of a gauge over all its labels. ok is false if the metric is
// missing.
func (m *Metrics) gauge(name string) (sum float64, ok bool) {
	if m == nil || m.after[name] == nil {
		return 0, false
	}
	for _, metric := range m.after[name].GetMetric() {
		sum += metric.GetGauge().GetValue()
	}
	return sum, true
}

// raised returns the given label of each series of a gauge that is not 0.
func (m *Metrics) raised(name, label string) (values []string) {
	if m == nil {
		return nil
	}
	for _, metric := range m.after[name].GetMetric() {
		if metric.GetGauge().GetValue() != 0 {
			values = append(values, labelOf(metric, label))
		}
	}
	return values
}

// grown returns the increase of a counter between the two readings, grouped by the
// given label.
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

// mean returns the mean of a histogram's observations between the two readings, or
// false if there were none.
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
