package telemetry

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"
)

// RTPAlarm is the raised alarm of a mode in play.
type RTPAlarm struct {
	Game, Version, Mode, Kind string
	Suspended                 bool
}

type alarmMetrics struct {
	raised, suspended *prometheus.GaugeVec
	published         *[]RTPAlarm // a pointer, so that Metrics stays comparable
}

// create initializes the metrics and returns them for registration.
func (a *alarmMetrics) create() []prometheus.Collector {
	*a = alarmMetrics{
		raised:    gauge("rtp_alarm", "1 while a mode in play has an RTP alarm. The kind is deviates or overpays.", "game", "version", "mode", "kind"),
		suspended: gauge("mode_suspended", "1 while a mode takes no new rounds because it overpays.", "game", "version", "mode"),
		published: new([]RTPAlarm),
	}
	return []prometheus.Collector{a.raised, a.suspended}
}

// RTPAlarms replaces the published alarms. Only one goroutine may call it.
func (m *Metrics) RTPAlarms(raised []RTPAlarm) {
	for _, a := range *m.alarms.published {
		if !slices.Contains(raised, a) {
			m.alarms.raised.DeleteLabelValues(a.Game, a.Version, a.Mode, a.Kind)
			m.alarms.suspended.DeleteLabelValues(a.Game, a.Version, a.Mode)
		}
	}
	for _, a := range raised {
		m.alarms.raised.WithLabelValues(a.Game, a.Version, a.Mode, a.Kind).Set(1)
		if a.Suspended {
			m.alarms.suspended.WithLabelValues(a.Game, a.Version, a.Mode).Set(1)
		}
	}
	*m.alarms.published = raised
}
