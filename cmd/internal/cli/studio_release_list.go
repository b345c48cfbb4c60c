package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic/gate"
)

// releaseName is game@version.
type releaseName struct{ game, version string }

// UnmarshalText reads game@version.
func (n *releaseName) UnmarshalText(text []byte) error {
	game, version, ok := strings.Cut(string(text), "@")
	if !ok || game == "" || version == "" {
		return fmt.Errorf("%q is not a release name: write GAME@VERSION, like comet-spins@1.1.0", text)
	}
	n.game, n.version = game, version
	return nil
}

func (n releaseName) String() string { return n.game + "@" + n.version }

// releaseReport is the --json output for one release.
type releaseReport struct {
	Schema  int    `json:"schema"`
	Game    string `json:"game"`
	Version string `json:"version"`
	Family  string `json:"family"` // empty for a game without variants
	Variant string `json:"variant"`
	Studio  string `json:"studio"` // the studio that signed the release
	KeyID   string `json:"key_id"` // the signing key; empty for a built-in game
	// State: draft, checked, needs_review, rejected, approved, canary, live, rolled_back or retired.
	State             string         `json:"state"`
	CanaryShareX10000 uint32         `json:"canary_share_x10000"` // the share of wallets that play the canary, in ten-thousandths
	Module            string         `json:"module"`              // a SHA-256 digest, like envelope, par_sheet and report; each is empty if there is no such document
	ModuleBytes       uint64         `json:"module_bytes"`
	Envelope          string         `json:"envelope"`
	ParSheet          string         `json:"par_sheet"`
	FrontEnd          string         `json:"front_end"` // empty if the release uses the reference page
	Report            string         `json:"report"`
	Modes             []modeReport   `json:"modes"`
	History           []stepReport   `json:"history"`                 // every state change
	Shards            []shardRelease `json:"shards"`                  // the versions that each shard runs; filled in by --wait and studio show
	SilentShards      []uint32       `json:"silent_shards,omitempty"` // the shards whose leader did not respond; only in studio show, and only if there are any
	Failures          []string       `json:"failures"`                // a sentence for each failed check of this push
	RegistrySeq       uint64         `json:"registry_seq"`            // the registry's sequence at the time of the read

	ETag            string       `json:"etag,omitempty"`             // identifies this state for --etag; not in studio push
	LiveVersion     string       `json:"live_version,omitempty"`     // the version that a promotion replaces
	PreviousVersion string       `json:"previous_version,omitempty"` // the version that a rollback of live_version restores
	Stops           []stopReport `json:"stops,omitempty"`            // the halt and the quarantine that keep it from starting rounds; only in studio show and releases

	Pinned   bool           `json:"pinned,omitempty"`   // true if it was replaced, but a catalogue keeps it in play
	Unproved bool           `json:"unproved,omitempty"` // true if the check left open points, so that an approval needs --accept
	Check    *checkProgress `json:"check,omitempty"`    // only while a draft is being checked
	Review   *releaseReview `json:"review,omitempty"`   // for a revision, in studio push, and in studio show and approve unless the release is in play
	Alarms   []alarmReport  `json:"alarms,omitempty"`   // the RTP alarms that have not been cleared

	Revises   string           `json:"revises,omitempty"`    // only for a revision: the version of its release
	Revisions []revisionReport `json:"revisions,omitempty"`  // the release's revisions; its own files stay those that were checked
	Switches  []switchReport   `json:"switches,omitempty"`   // every change of the front end and rules that its players get
	StillOpen []string         `json:"still_open,omitempty"` // only with --at: the other versions that an open page could still show
}

type stepReport struct {
	State       string `json:"state"`
	Person      string `json:"person"`
	Reason      string `json:"reason"`
	AtMS        int64  `json:"at_ms"`        // the time on the registry's clock
	ShareX10000 uint32 `json:"share_x10000"` // the share of wallets, for a canary

	Actor          string `json:"actor,omitempty"`           // the holder of the token that requested it, if that was recorded
	PersonVerified bool   `json:"person_verified,omitempty"` // true if a token authenticated person
	AcceptedReport string `json:"accepted_report,omitempty"` // the report whose open points this approval accepted
}

// shardRelease describes which versions of the game one shard runs.
type shardRelease struct {
	Shard             uint32        `json:"shard"`
	LiveVersion       string        `json:"live_version"`
	CanaryVersion     string        `json:"canary_version"`
	CanaryShareX10000 uint32        `json:"canary_share_x10000"`
	Enabled           bool          `json:"enabled"`     // whether the game accepts new rounds
	Quarantined       bool          `json:"quarantined"` // true if the live version, the canary or a pinned release had incidents on this shard and gets no new rounds
	Tallies           []tallyReport `json:"tallies"`
}

type tallyReport struct {
	Version        string `json:"version"`
	Mode           string `json:"mode"`
	Rounds         uint64 `json:"rounds"`
	Incidents      uint64 `json:"incidents"`
	ReturnX1000000 uint64 `json:"return_x1000000"` // the sum of win divided by cost over all rounds, in millionths
}

func newReleaseReport(m *edgereelv1.Release, shards []*edgereelv1.ShardRelease) *releaseReport {
	r := &releaseReport{
		Schema: 1, Game: m.GetGame(), Version: m.GetVersion(), Family: m.GetFamily(), Variant: m.GetVariant(), Studio: m.GetStudio(),
		KeyID: m.GetKeyId(), State: m.GetState(), CanaryShareX10000: m.GetCanaryShareX10000(), Module: m.GetModule(), ModuleBytes: m.GetModuleBytes(),
		Envelope: m.GetEnvelope(), ParSheet: m.GetParSheet(), FrontEnd: m.GetFrontEnd(), Report: m.GetReport(), RegistrySeq: m.GetRegistrySeq(),
		Modes: []modeReport{}, History: []stepReport{}, Shards: []shardRelease{}, Failures: []string{}, Pinned: m.GetPinned(),
		ETag: m.GetEtag(), LiveVersion: m.GetLiveVersion(), PreviousVersion: m.GetPreviousVersion(),
	}
	r.addCheck(m)
	r.addAlarms(m)
	r.addRevisions(m)
	for _, x := range m.GetModes() {
		r.Modes = append(r.Modes, modeReport{Name: x.GetName(), CostX100: x.GetCostX100(), RTP: x.GetRtp(), MaxWinX: x.GetMaxWinX()})
	}
	for _, h := range m.GetHistory() {
		r.History = append(r.History, stepReport{
			State: h.GetState(), Person: h.GetPerson(), Reason: h.GetReason(), AtMS: h.GetAtMs(), ShareX10000: h.GetShareX10000(),
			Actor: h.GetActor(), PersonVerified: h.GetPersonVerified(), AcceptedReport: h.GetAcceptedReport(),
		})
	}
	for _, s := range shards {
		r.Shards = append(r.Shards, newShardRelease(s))
	}
	slices.SortFunc(r.Shards, func(a, b shardRelease) int { return int(a.Shard) - int(b.Shard) })
	return r
}

func newShardRelease(s *edgereelv1.ShardRelease) shardRelease {
	r := shardRelease{
		Shard: s.GetShard(), LiveVersion: s.GetLiveVersion(), CanaryVersion: s.GetCanaryVersion(), CanaryShareX10000: s.GetCanaryShareX10000(),
		Enabled: s.GetEnabled(), Quarantined: s.GetQuarantined(), Tallies: []tallyReport{},
	}
	for _, t := range s.GetTallies() {
		r.Tallies = append(r.Tallies, tallyReport{
			Version: t.GetVersion(), Mode: t.GetMode(), Rounds: t.GetRounds(), Incidents: t.GetIncidents(), ReturnX1000000: t.GetReturnX1000000(),
		})
	}
	return r
}

type studioReleases struct {
	reachFlags
	Game string `arg:"" optional:"" help:"List only the releases of this game." placeholder:"GAME"`
}

func (*studioReleases) Help() string {
	return `Examples:
  edgereel studio releases
  edgereel studio releases comet-spins --json | jq -r '.[] | "\(.version) \(.state)"'`
}

// Run lists the releases.
func (l *studioReleases) Run(ctx context.Context, std *streams) error {
	_, s, done, err := l.openStudio(ctx)
	if err != nil {
		return err
	}
	defer done()
	found, err := s.Releases(ctx, l.Game)
	if err != nil {
		return err
	}
	stops := readStops(ctx, std, s, l.Game)
	reports := []*releaseReport{}
	for _, m := range found.GetReleases() {
		r := newReleaseReport(m, nil)
		r.addStops(stops)
		reports = append(reports, r)
	}
	if l.JSON {
		return printJSON(std.out, reports)
	}
	table := tabwriter.NewWriter(std.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "GAME\tVERSION\tSTATE\tSINCE\tBY\tSTUDIO\tMODULE")
	for _, r := range reports {
		last := r.lastStep()
		const row = "%s\t%s\t%s\t%s\t%s\t%s\t%.12s\n"
		fmt.Fprintf(table, row, r.Game, r.Version, r.stateText(), timeOf(last.AtMS), last.Person, r.Studio, r.Module)
		for _, x := range r.Revisions {
			fmt.Fprintf(table, row, r.Game, x.Version, "revision "+x.State, timeOf(x.AtMS), x.Person, r.Studio, r.Module)
		}
	}
	if len(stops) > 0 {
		fmt.Fprintln(table)
	}
	for _, stop := range stops {
		fmt.Fprintln(table, stop)
	}
	return table.Flush()
}

type studioRelease struct {
	reachFlags
	Name         releaseName `arg:"" name:"release" help:"The release, or a revision such as GAME@1.0.0+r1." placeholder:"GAME@VERSION"`
	Wait         bool        `help:"Follow a running check until its verdict."`
	At           string      `help:"Show the revision whose front end and rules were in force at this time, such as that of a round." placeholder:"TIME"`
	SaveRules    string      `help:"Download the release's rules for players, for review." placeholder:"FILE" type:"path"`
	SaveFrontEnd string      `help:"Download the zip of the release's front end, for review." placeholder:"FILE" type:"path"`
}

func (*studioRelease) Help() string {
	return `Shows a release's digests, the progress or result of its check, its RTP alarms, its
history, the version that each shard runs, and each shard's round and incident counts.
It also lists the revisions of its front end and rules, and when each was in force.

Pass its etag to a command such as promote with --etag, and that command is refused if
anything that it depends on has changed in the meantime.

Examples:
  edgereel studio show comet-spins@1.1.0
  edgereel studio show comet-spins@1.1.0 --at 2026-11-01T08:30:00Z --save-rules rules.json
  edgereel studio show comet-spins@1.1.0 --json | jq '.shards[] | {shard, live_version, canary_version}'`
}

// Run shows one release.
func (l *studioRelease) Run(ctx context.Context, std *streams) error {
	_, s, done, err := l.openStudio(ctx)
	if err != nil {
		return err
	}
	defer done()
	found, err := l.read(ctx, std, s)
	if err != nil {
		return err
	}
	r := newReleaseReport(found.GetRelease(), found.GetShards())
	r.SilentShards = found.GetSilentShards()
	if l.At != "" {
		if r, err = l.resolveAt(ctx, s, r); err != nil {
			return err
		}
	}
	r.addStops(readStops(ctx, std, s, l.Name.game))
	if l.SaveRules != "" {
		if err := l.saveRules(ctx, s, r.ParSheet); err != nil {
			return err
		}
	}
	if l.SaveFrontEnd != "" {
		if err := l.saveFrontEnd(ctx, s, r.FrontEnd); err != nil {
			return err
		}
	}
	if l.JSON {
		return printJSON(std.out, r)
	}
	return r.print(std.out)
}

func (l *studioRelease) saveRules(ctx context.Context, s *client.Studio, sheetDigest string) error {
	text, err := s.Blob(ctx, sheetDigest)
	if err != nil {
		return err
	}
	sheet, err := gate.ParsePAR(text)
	if err != nil {
		return err
	}
	if len(sheet.Rules) == 0 {
		return usage("no rules were pushed with this release: omit --save-rules")
	}
	return os.WriteFile(l.SaveRules, sheet.Rules, 0o600)
}

func (l *studioRelease) saveFrontEnd(ctx context.Context, s *client.Studio, digest string) error {
	if digest == "" {
		return usage("the release has no front end: omit --save-front-end")
	}
	archive, err := s.Blob(ctx, digest)
	if err != nil {
		return err
	}
	return os.WriteFile(l.SaveFrontEnd, archive, 0o600)
}

func (r *releaseReport) lastStep() stepReport {
	if len(r.History) == 0 {
		return stepReport{}
	}
	return r.History[len(r.History)-1]
}

// stateText returns the state, followed by a canary's share, stops, alarms or the progress of a check.
func (r *releaseReport) stateText() string {
	text := r.State
	switch {
	case r.Pinned:
		text += ", pinned"
	case r.Check != nil:
		return fmt.Sprintf("%s (%s)", r.State, r.Check)
	case r.CanaryShareX10000 > 0:
		text += " " + Share(r.CanaryShareX10000).String()
	}
	return text + r.stopsText() + r.alarmsText()
}

// printSuccession names the other version that a decision would change.
func (r *releaseReport) printSuccession(table io.Writer) {
	promotable := r.State == "approved" || r.State == "canary"
	if promotable && r.LiveVersion != "" {
		fmt.Fprintf(table, "promotion\treplaces %s\n", r.LiveVersion)
	}
	if r.State == "live" && r.PreviousVersion != "" {
		fmt.Fprintf(table, "rollback\trestores %s\n", r.PreviousVersion)
	}
}

func (r *releaseReport) print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "release\t%s@%s\nstate\t%s\n", r.Game, r.Version, r.stateText())
	for _, stop := range r.Stops {
		fmt.Fprintf(table, "stopped\t%s\n", stop)
	}
	r.printSuccession(table)
	if r.ETag != "" {
		fmt.Fprintf(table, "etag\t%s\n", r.ETag)
	}
	if r.Family != "" {
		fmt.Fprintf(table, "family\t%s, variant %s\n", r.Family, r.Variant)
	}
	fmt.Fprintf(table, "studio\t%s, key %s\nmodule\t%s, %d bytes\nreport\t%s\n", r.Studio, r.KeyID, r.Module, r.ModuleBytes, r.Report)
	if r.FrontEnd != "" {
		fmt.Fprintf(table, "front end\t%s\n", r.FrontEnd)
	}
	r.printInForce(table, "%s\t%s\n")
	for _, m := range r.Modes {
		fmt.Fprintf(table, "mode\t%s: cost %d.%02d×, RTP %s, at most %d×\n", m.Name, m.CostX100/100, m.CostX100%100, m.RTP, m.MaxWinX)
	}
	r.printAlarms(table)
	r.Review.printTo(table, "%s\t%s\n")
	if r.awaitsAcceptance() {
		fmt.Fprintf(table, "next\t%s\n", r.acceptCommand())
	}
	fmt.Fprintln(table, "\nWHEN\tSTATE\tBY\tWHY")
	for _, h := range r.History {
		state := h.State
		if h.AcceptedReport != "" {
			state += " with open points"
		}
		if h.ShareX10000 > 0 {
			state += " " + Share(h.ShareX10000).String()
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", timeOf(h.AtMS), state, h.by(), h.Reason)
	}
	r.printRevisions(table)
	if len(r.Shards) > 0 {
		fmt.Fprintln(table, "\nSHARD\tLIVE\tCANARY\tTAKES ROUNDS\tROUNDS OF THIS VERSION\tINCIDENTS\tRETURN")
	}
	for _, s := range r.Shards {
		s.print(table, r.Version)
	}
	if len(r.SilentShards) > 0 {
		fmt.Fprintf(table, "\nNo leader responded for shards %v, so their versions are unknown: see edgereel cluster status\n", r.SilentShards)
	}
	return table.Flush()
}

func (s *shardRelease) print(table io.Writer, version string) {
	var rounds, incidents, returned uint64
	for _, t := range s.Tallies {
		if t.Version == version {
			rounds, incidents, returned = rounds+t.Rounds, incidents+t.Incidents, returned+t.ReturnX1000000
		}
	}
	canary, takes, rtp := "none", "yes", "none"
	if s.CanaryVersion != "" {
		canary = s.CanaryVersion + " " + Share(s.CanaryShareX10000).String()
	}
	if s.Quarantined && s.CanaryVersion != "" {
		canary += ", quarantined"
	} else if s.Quarantined {
		takes = "except on a quarantined release"
	}
	if !s.Enabled {
		takes = "no"
	}
	if rounds > 0 {
		rtp = fmt.Sprintf("%.4f", float64(returned)/1e6/float64(rounds))
	}
	live := cmp.Or(s.LiveVersion, "none")
	fmt.Fprintf(table, "%d\t%s\t%s\t%s\t%d\t%d\t%s\n", s.Shard, live, canary, takes, rounds, incidents, rtp)
}

// printPushed prints the result of a push and the next step.
func (r *releaseReport) printPushed(out io.Writer) error {
	name := r.Game + "@" + r.Version
	verdict, failures := "is "+r.State, r.Failures
	if r.State == "needs_review" {
		verdict, failures = "needs review", nil // the review lists them as open
	}
	fmt.Fprintf(out, "%s %s\nmodule  %s\nreport  %s\n", name, verdict, r.Module, r.Report)
	r.Review.printTo(out, "%-8s%s\n")
	for _, f := range failures {
		fmt.Fprintf(out, "failed  %s\n", f)
	}
	r.printInForce(out, "%-8s%s\n")
	next, evidence := "edgereel studio show "+name, "the report (edgereel studio report "+name+")"
	if r.Revises != "" {
		evidence = "the files (" + next + ", with --save-front-end or --save-rules)"
	}
	switch r.State {
	case "checked":
		next = "someone else reviews " + evidence + " and approves it:\n        edgereel studio approve " + name + " --person NAME --reason TEXT"
	case "needs_review":
		next = "someone else reads " + evidence + " and may accept what is open:\n        " + r.acceptCommand()
	case "rejected":
		next = "fix the failures and push again; edgereel studio report " + name + " --html report.html writes the full report"
	}
	_, err := fmt.Fprintf(out, "next    %s\n", next)
	return err
}

func dayOf(ms int64) string {
	if ms == 0 {
		return "at the start"
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02")
}

func timeOf(ms int64) string {
	if ms == 0 {
		return "at the start"
	}
	return time.UnixMilli(ms).UTC().Format("2006-01-02 15:04:05Z")
}
