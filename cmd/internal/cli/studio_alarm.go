package cli

import (
	"context"
	"fmt"
	"io"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// alarmReport is the raised RTP alarm of one mode.
type alarmReport struct {
	Mode      string `json:"mode"`
	Kind      string `json:"kind"`   // deviates or overpays
	Reason    string `json:"reason"` // the evidence
	AtMS      int64  `json:"at_ms"`
	Suspended bool   `json:"suspended"` // true if the mode takes no new rounds
}

func (r *releaseReport) addAlarms(m *edgereelv1.Release) {
	for _, a := range m.GetAlarms() {
		r.Alarms = append(r.Alarms, alarmReport{a.GetMode(), a.GetKind(), a.GetReason(), a.GetAtMs(), a.GetSuspended()})
	}
}

func (a alarmReport) String() string {
	if a.Suspended {
		return "mode " + a.Mode + " is suspended"
	}
	return "mode " + a.Mode + " " + a.Kind
}

// alarmsText returns what follows the state of a release that has alarms.
func (r *releaseReport) alarmsText() string {
	var text strings.Builder
	for _, a := range r.Alarms {
		fmt.Fprintf(&text, ", %s", a)
	}
	return text.String()
}

func (r *releaseReport) printAlarms(table io.Writer) {
	for _, a := range r.Alarms {
		fmt.Fprintf(table, "alarm\t%s (%s): %s\n", a, timeOf(a.AtMS), a.Reason)
	}
	if len(r.Alarms) > 0 && r.State == "live" {
		fmt.Fprintf(table, "next\tedgereel studio check %s@%s, then roll it back or clear the alarm: see docs/operate/monitoring.md#respond-to-an-rtp-alarm\n", r.Game, r.Version)
	}
}

// clearAlarm runs `studio approve --clear-alarm`.
func (m *studioApprove) clearAlarm(ctx context.Context, std *streams) error {
	if strings.TrimSpace(m.Reason) == "" {
		return usage("--clear-alarm needs --reason: say why the mode may be played")
	}
	_, s, done, err := m.openStudio(ctx)
	if err != nil {
		return err
	}
	defer done()
	release, err := m.decide(ctx, std, s, &edgereelv1.MoveReleaseRequest{ClearAlarm: m.ClearAlarm})
	if err != nil {
		return fmt.Errorf("clear the alarm of %s: %w", m.Name, err)
	}
	if m.JSON {
		return printJSON(std.out, newReleaseReport(release, nil))
	}
	if alarmOf(release, m.ClearAlarm) != nil {
		_, err = fmt.Fprintf(std.out, "The alarm of %s, mode %s, was cleared, but has been raised again.\n", m.Name, m.ClearAlarm)
		return err
	}
	_, err = fmt.Fprintf(std.out, "The alarm of %s, mode %s, is cleared. Only new rounds can raise it again.\n", m.Name, m.ClearAlarm)
	return err
}
