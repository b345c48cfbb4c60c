package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/cmd/internal/studio"
	"github.com/edgereel/edgereel/internal/termtext"
	"github.com/edgereel/edgereel/internal/wait"
)

// reportDigits is the shortest prefix of a report's digest that --accept takes.
const reportDigits = 12

// checkProgress describes the running check of a draft.
type checkProgress struct {
	Node          string `json:"node"`  // the voter that runs it
	Stage         string `json:"stage"` // a stage of the check, queued or interrupted
	Done          uint64 `json:"done"`
	Total         uint64 `json:"total"`
	RemainingMS   int64  `json:"remaining_ms"`   // an estimate; 0 until the speed has been measured
	ExceedsBudget bool   `json:"exceeds_budget"` // true if the release is expected to need review
}

// releaseReview is what an approver needs to know about a check.
type releaseReview struct {
	Summary  string   `json:"summary"` // the counts of the checks by result, and the margin
	Shown    []string `json:"shown"`   // each mode's exact RTP, or the interval that was reached
	Open     []string `json:"open"`    // what could not be proved
	Warnings []string `json:"warnings"`
	Earlier  []string `json:"earlier"` // the game's other pushes that did not pass

	ComparedWith  string        `json:"compared_with,omitempty"`  // the version whose rules the changes start from
	Changes       []rulesChange `json:"changes,omitempty"`        // the changes to the rules; an open point or a warning says if there are more
	NewComparison string        `json:"new_comparison,omitempty"` // only for an outdated revision: the digest that --accept needs instead of the report's
}

// rulesChange is one text, prize or payline that differs.
type rulesChange struct {
	Language string `json:"language"` // empty for what all languages share
	Path     string `json:"path"`     // the place in the rules file
	OldText  string `json:"old_text"` // empty if it was added
	NewText  string `json:"new_text"` // empty if it was removed
	Material bool   `json:"material"` // true if it may go beyond wording, which is an open point in a revision
}

func (r *releaseReport) addCheck(m *edgereelv1.Release) {
	r.Unproved = m.GetUnproved()
	if c := m.GetCheck(); c != nil {
		r.Check = &checkProgress{c.GetNode(), c.GetStage(), c.GetDone(), c.GetTotal(), c.GetRemainingMs(), c.GetExceedsBudget()}
	}
	if v := m.GetReview(); v != nil {
		r.Review = &releaseReview{
			Summary: v.GetSummary(), Shown: notNil(v.GetShown()), Open: notNil(v.GetOpen()), Warnings: notNil(v.GetWarnings()), Earlier: notNil(v.GetEarlier()),
			ComparedWith: v.GetComparedWith(), NewComparison: v.GetNewComparison(),
		}
		for _, c := range v.GetChanges() {
			r.Review.Changes = append(r.Review.Changes, rulesChange{c.GetLanguage(), c.GetPath(), c.GetOldText(), c.GetNewText(), c.GetMaterial()})
		}
	}
}

func (c *checkProgress) String() string {
	return fmt.Sprintf("%s on %s%s", c.Stage, c.Node, studio.TimeLeft(c.RemainingMS))
}

// printTo writes one line for each sentence. The format takes a label and a sentence.
func (v *releaseReview) printTo(out io.Writer, format string) {
	if v == nil {
		return
	}
	lines := func(label string, sentences ...string) {
		for _, sentence := range sentences {
			fmt.Fprintf(out, format, label, sentence)
		}
	}
	lines("checks", v.Summary)
	lines("shown", v.Shown...)
	v.printChanges(out, format)
	lines("warning", v.Warnings...)
	lines("open", v.Open...)
	lines("earlier", v.Earlier...)
}

// printChanges puts each old wording directly above the new one.
func (v *releaseReview) printChanges(out io.Writer, format string) {
	line := func(label, text string) {
		if text != "" {
			fmt.Fprintf(out, format, label, termtext.Line(text))
		}
	}
	if len(v.Changes) > 0 {
		line("rules", "compared with those of "+v.ComparedWith)
	}
	for _, c := range v.Changes {
		label, place := "changed", c.Path
		if c.OldText == "" {
			label = "added"
		} else if c.NewText == "" {
			label = "removed"
		}
		if c.Language != "" {
			place += " in " + c.Language
		}
		if c.Material {
			place += " (material)"
		}
		line(label, place)
		line("  old", c.OldText)
		line("  new", c.NewText)
	}
}

// outdated reports whether r is a revision whose approval must accept a new comparison.
func (r *releaseReport) outdated() bool { return r.Review != nil && r.Review.NewComparison != "" }

// toAccept returns the digest that --accept must name.
func (r *releaseReport) toAccept() string {
	if r.outdated() {
		return r.Review.NewComparison
	}
	return r.Report
}

// awaitsAcceptance reports whether the next step towards play is an approval with --accept.
func (r *releaseReport) awaitsAcceptance() bool {
	return r.State == "needs_review" || r.outdated() && (r.State == "checked" || r.State == "approved")
}

func (r *releaseReport) acceptCommand() string {
	return fmt.Sprintf("edgereel studio approve %s@%s --accept %.*s --reason TEXT", r.Game, r.Version, reportDigits, r.toAccept())
}

type studioApprove struct {
	moveFlags
	Accept     string `help:"Accept the open points of this report: its digest, or the first 12 digits. Requires --reason." placeholder:"REPORT" xor:"subject"`
	ClearAlarm string `help:"Clear the RTP alarm of this mode, and lift its suspension. Requires --reason." placeholder:"MODE" xor:"subject"`
}

func (*studioApprove) Help() string {
	return `Requires the admin role. The approver must not be the person who pushed the release.

If the release needs review, the command lists what is open and approves nothing.
Run it again with --accept and a reason, which stays in the release's history and
in the audit log. A rejected release cannot be approved.

The command also lists the old and the new wording of every change to the rules. If a
revision was compared with files that are no longer in force, it is compared again and
needs --accept with the digest of that comparison, even if it was already approved.

With --clear-alarm, it approves further play of a mode that has an RTP alarm, and
leaves the release's state as it is. See docs/operate/monitoring.md.

Examples:
  edgereel studio approve comet-spins@1.1.0 --person Ben --reason "read the report"
  edgereel studio approve comet-spins@1.2.0 --accept 4be1c0a97d35 --reason "lab certificate 2291"
  edgereel studio approve comet-spins@1.1.0 --clear-alarm base --reason "the lab found no fault"`
}

// Run approves a release.
func (m *studioApprove) Run(ctx context.Context, std *streams) error {
	switch {
	case m.ClearAlarm != "":
		return m.clearAlarm(ctx, std)
	case m.Accept == "":
	case len(m.Accept) < reportDigits:
		return usage("--accept needs at least %d digits of the report's digest: edgereel studio show %s shows it", reportDigits, m.Name)
	case strings.TrimSpace(m.Reason) == "":
		return usage("--accept needs --reason: say why the open points are acceptable")
	}
	m.prepare = func(seen *edgereelv1.Release, request *edgereelv1.MoveReleaseRequest) error {
		r := newReleaseReport(seen, nil)
		if m.reviewed = r.Review; !m.JSON {
			r.Review.printTo(std.err, "%-8s%s\n")
		}
		switch {
		case m.Accept == "" && (r.awaitsAcceptance() || r.outdated()) && !m.JSON:
			fmt.Fprintf(std.err, "next    %s\n", r.acceptCommand()) // the cluster refuses this request
		case m.Accept == "":
		case !strings.HasPrefix(r.toAccept(), strings.ToLower(m.Accept)):
			subject := "report"
			if r.outdated() {
				subject = "comparison"
			}
			return fmt.Errorf("%s is not its current %s: review it again with edgereel studio show %s", m.Accept, subject, m.Name)
		default:
			request.AcceptReport = r.toAccept()
		}
		return nil
	}
	return m.move(ctx, std, "approved", 0, waitFlags{})
}

type studioReject struct{ moveFlags }

func (*studioReject) Help() string {
	return `Requires the admin role. Declines a release that needs review, or stops the running
check of a draft. The studio can push the version again. It also declines a revision
that nobody has approved.

Example:
  edgereel studio reject comet-spins@1.2.0 --person Ben --reason "the interval is too wide"`
}

// Run rejects a release.
func (m *studioReject) Run(ctx context.Context, std *streams) error {
	return m.move(ctx, std, "rejected", 0, waitFlags{})
}

// read returns the release. With --wait, it first shows the progress of a running check.
func (l *studioRelease) read(ctx context.Context, std *streams, s releaseReader) (*edgereelv1.GetReleaseResponse, error) {
	show := &studio.PushProgress{Out: std.err, Live: isTerminal(std.err), Now: time.Now}
	defer show.End()
	for {
		found, err := s.Release(ctx, l.Name.game, l.Name.version)
		c := found.GetRelease().GetCheck()
		if !l.Wait || c == nil {
			return found, err
		}
		show.Tell(&edgereelv1.PushResponse{Stage: c.GetStage(), Done: c.GetDone(), Total: c.GetTotal(), Check: c})
		if !wait.For(ctx, time.Second) {
			return nil, ctx.Err()
		}
	}
}
