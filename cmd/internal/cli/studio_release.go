package cli

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"math/big"
	"os"
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic/gate"
)

// Share is the fraction of wallets that play a canary release, in ten-thousandths. Its
// text form is a percentage: 500 is "5%".
type Share uint32

// UnmarshalText parses a percentage such as "5%" or "0.25%".
func (s *Share) UnmarshalText(text []byte) error {
	percent, ok := strings.CutSuffix(string(text), "%")
	v, valid := new(big.Rat).SetString(percent)
	if !ok || !valid || len(percent) > 8 || strings.ContainsAny(percent, "eEpPxX/_ ") {
		return fmt.Errorf("%q is not a percentage: write it like 5%%", text)
	}
	v.Mul(v, big.NewRat(100, 1))
	if !v.IsInt() || v.Sign() <= 0 || v.Cmp(big.NewRat(10_000, 1)) > 0 {
		return fmt.Errorf("%q must be between 0.01%% and 100%%, in steps of 0.01%%", text)
	}
	*s = Share(v.Num().Uint64())
	return nil
}

func (s Share) String() string {
	if s%100 == 0 {
		return fmt.Sprintf("%d%%", s/100)
	}
	return fmt.Sprintf("%d.%02d%%", s/100, s%100)
}

// moveFlags are the flags of every command that changes the state of a release.
type moveFlags struct {
	reachFlags
	Name releaseName `arg:"" name:"release" help:"The release, or a revision such as GAME@1.0.0+r1." placeholder:"GAME@VERSION"`
	personFlags
	ETag string `name:"etag" help:"Apply only if the release is as studio show printed it with this etag." placeholder:"ETAG"`
	Yes  bool   `help:"Do not ask for confirmation."`

	// prepare, if set, completes the request from the release's review before it is sent.
	prepare func(*edgereelv1.Release, *edgereelv1.MoveReleaseRequest) error
	// reviewed is the review on which an approval is based. prepare sets it.
	reviewed *releaseReview
}

// waitFlags let a command wait until every shard has applied a release's new state.
type waitFlags struct {
	Wait   bool          `help:"Wait until every shard has applied the change, and print progress."`
	Within time.Duration `help:"Give up after this time. With --wait, it limits only the wait for the shards." default:"1m" placeholder:"DURATION" name:"timeout"`
}

type (
	studioCanary struct {
		moveFlags
		waitFlags
		Share Share `help:"Percentage of wallets, like 5%. The same wallets stay selected for the life of the canary." required:"" placeholder:"SHARE"`
	}
	studioPromote struct {
		moveFlags
		waitFlags
	}
	studioRollback struct {
		moveFlags
		waitFlags
	}
	studioRetire struct {
		moveFlags
		waitFlags
	}
)

func (*studioCanary) Help() string {
	return `Requires the admin role. The canary is assigned by wallet, and the same wallets stay
selected. Run the command again with another share to widen or narrow it. The
cluster rolls a canary back automatically if its module fails, is slow, or produces
results that deviate from its PAR sheet.

Example:
  edgereel studio canary comet-spins@1.1.0 --share 5% --wait --person Ben --reason "first look"`
}

func (*studioPromote) Help() string {
	return `Requires the admin role. New rounds use this version in every region. Open rounds
finish on the version that they started with. The previous version is kept for
rollback. Promoting a revision changes only the front end and rules of its release.

If someone else has made another version live since this one was approved, the command
asks before it replaces that version. A script must then pass --etag or --yes.

Example:
  edgereel studio promote comet-spins@1.1.0 --wait --person Ben --reason "a quiet night"`
}

func (*studioRollback) Help() string {
	return `Requires the admin role. Rolling back a canary stops it. Rolling back a live version
makes the previous version live again. Open rounds finish on the version that they
started with. Rolling back a revision, such as comet-spins@1.1.0+r1, restores only
the previous front end and rules.

If the previous version has been retired, the command asks before it restores an older
one. A script must then pass --etag or --yes.

Example:
  edgereel studio rollback comet-spins@1.1.0 --wait --person Ben --reason "players complain"`
}

func (*studioRetire) Help() string {
	return `Requires the admin role. Retire a version that was already replaced to stop the
catalogues that pin it.

Retiring the live version switches the game off, so the command asks first, and a script
must pass --etag or --yes. Open rounds can still be finished. To stop a game only for a
while, use edgereel studio halt.

Examples:
  edgereel studio retire comet-spins@1.0.0 --person Ben --reason "it has a defect"
  edgereel studio retire comet-spins@1.1.0 --yes --person Ben --reason "end of contract"`
}

// Run starts a canary or changes its share.
func (m *studioCanary) Run(ctx context.Context, std *streams) error {
	return m.move(ctx, std, "canary", m.Share, m.waitFlags)
}

// Run makes a release live.
func (m *studioPromote) Run(ctx context.Context, std *streams) error {
	return m.move(ctx, std, "live", 0, m.waitFlags)
}

// Run rolls a release back.
func (m *studioRollback) Run(ctx context.Context, std *streams) error {
	return m.move(ctx, std, "rolled_back", 0, m.waitFlags)
}

// Run retires a release.
func (m *studioRetire) Run(ctx context.Context, std *streams) error {
	return m.move(ctx, std, "retired", 0, m.waitFlags)
}

func (m *moveFlags) move(ctx context.Context, std *streams, to string, share Share, wait waitFlags) error {
	if !wait.Wait && wait.Within > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, wait.Within)
		defer cancel()
	}
	_, s, done, err := m.openStudio(ctx)
	if err != nil {
		return err
	}
	defer done()
	request := &edgereelv1.MoveReleaseRequest{To: to, ShareX10000: uint32(share)}
	moved, err := m.decide(ctx, std, s, request)
	if err != nil {
		return fmt.Errorf("move %s to %s: %w", m.Name, to, err)
	}
	var shards []*edgereelv1.ShardRelease
	if wait.Wait && moved.GetRevises() == "" { // shards store nothing about a revision
		if shards, err = m.await(ctx, std, s, request, moved.GetRegistrySeq(), wait.Within); err != nil {
			return err
		}
	}
	if effect := describeEffect(moved, to); effect != "" {
		fmt.Fprintln(std.err, effect)
	}
	if slices.ContainsFunc(shards, (*edgereelv1.ShardRelease).GetHalted) {
		fmt.Fprintf(std.err, "The game is halted until you run edgereel studio resume %s.\n", m.Name.game)
	}
	r := newReleaseReport(moved, shards)
	r.Review = cmp.Or(m.reviewed, r.Review)
	if m.JSON {
		return printJSON(std.out, r)
	}
	_, err = fmt.Fprintf(std.out, "%s is %s\n", m.Name, r.stateText())
	return err
}

// follows reports whether a shard has applied the requested state change.
func follows(s *edgereelv1.ShardRelease, asked *edgereelv1.MoveReleaseRequest) bool {
	version := asked.GetVersion()
	released := s.GetEnabled() || s.GetHalted()
	switch asked.GetTo() {
	case "canary":
		return s.GetCanaryVersion() == version && s.GetCanaryShareX10000() == asked.GetShareX10000()
	case "live":
		return s.GetLiveVersion() == version && released
	default: // rolled_back or retired: no new round may use the version
		return s.GetCanaryVersion() != version && (s.GetLiveVersion() != version || !released) && !slices.Contains(s.GetPinnedVersions(), version)
	}
}

// neverPlayed reports whether a release was retired without ever being a canary or
// live. In that case, await accepts a response that lists no shards as success. For
// other releases an empty list proves nothing, because a shard may still offer the
// release.
func neverPlayed(r *edgereelv1.Release) bool {
	return r.GetState() == "retired" && !slices.ContainsFunc(r.GetHistory(), func(s *edgereelv1.ReleaseStep) bool {
		return s.GetState() == "canary" || s.GetState() == "live"
	})
}

// releaseReader is the part of *client.Studio that await uses.
type releaseReader interface {
	Release(ctx context.Context, game, version string) (*edgereelv1.GetReleaseResponse, error)
}

// await polls until every shard has applied the release's new state, and prints a line
// for each shard. It fails if the release has meanwhile moved to another state.
//
// seq is the change's sequence number in the release registry. A release state with a
// lower number predates the change and is ignored.
func (m *moveFlags) await(ctx context.Context, std *streams, s releaseReader, asked *edgereelv1.MoveReleaseRequest, seq uint64, within time.Duration,
) ([]*edgereelv1.ShardRelease, error) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	began, told := time.Now(), map[uint32]bool{}
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		found, err := s.Release(ctx, m.Name.game, m.Name.version)
		all := err == nil && (len(found.GetShards()) > 0 || asked.GetTo() == "retired" && neverPlayed(found.GetRelease()))
		var behind []string
		for _, shard := range found.GetSilentShards() {
			all, behind = false, append(behind, fmt.Sprint(shard))
		}
		for _, shard := range found.GetShards() {
			if !follows(shard, asked) {
				all, behind = false, append(behind, fmt.Sprint(shard.GetShard()))
				continue
			}
			if !told[shard.GetShard()] {
				told[shard.GetShard()] = true
				fmt.Fprintf(std.err, "shard %d applied the change after %.1f s\n", shard.GetShard(), time.Since(began).Seconds())
			}
		}
		if all {
			return found.GetShards(), nil
		}
		if r := found.GetRelease(); err == nil && r.GetRegistrySeq() >= seq && r.GetState() != asked.GetTo() {
			return nil, fmt.Errorf("%s has since changed to %s: edgereel studio show %s shows why", m.Name, found.GetRelease().GetState(), m.Name)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil, fmt.Errorf("%s is recorded as %s, but not every shard applied that within %s (waiting for %s): the nodes keep trying; "+
				"see edgereel studio show %s and edgereel cluster status", m.Name, asked.GetTo(), within, strings.Join(append(behind, "a response"), ", "), m.Name)
		}
	}
}

type studioReportCommand struct {
	reachFlags
	Name releaseName `arg:"" name:"release" help:"The release." placeholder:"GAME@VERSION"`
	HTML string      `help:"Write the report as one HTML file." placeholder:"FILE" type:"path"`
}

func (*studioReportCommand) Help() string {
	return `Prints the report that the cluster stored when it checked the release. With --json,
the stored bytes are printed unchanged.

Examples:
  edgereel studio report comet-spins@1.1.0
  edgereel studio report comet-spins@1.1.0 --html report.html`
}

// Run fetches and prints the report of a release's checks.
func (r *studioReportCommand) Run(ctx context.Context, std *streams) error {
	_, s, done, err := r.openStudio(ctx)
	if err != nil {
		return err
	}
	defer done()
	found, err := s.Release(ctx, r.Name.game, r.Name.version)
	if err != nil {
		return err
	}
	digest := found.GetRelease().GetReport()
	if digest == "" {
		return fmt.Errorf("%s has no report: it is %s", r.Name, reportless(found.GetRelease()))
	}
	text, err := s.Blob(ctx, digest)
	if err != nil {
		return err
	}
	report, err := gate.ParseReport(text)
	if err != nil {
		return err
	}
	if revised := found.GetRelease().GetRevises(); revised != "" {
		fmt.Fprintf(std.err, "This is the report of %s, which does not cover the revision's pay table: "+
			"see edgereel studio show %s.\n", revised, r.Name)
	}
	if r.HTML != "" {
		var page bytes.Buffer
		if err := report.WriteHTML(&page); err != nil {
			return err
		}
		if err := os.WriteFile(r.HTML, page.Bytes(), 0o644); err != nil { //nolint:gosec // the report is not secret
			return fmt.Errorf("write the report: %w", err)
		}
	}
	return printReport(std.out, text, report, r.JSON)
}

func printReport(out io.Writer, text []byte, report *gate.Report, asJSON bool) error {
	if !asJSON {
		return report.WriteText(out)
	}
	_, err := out.Write(append(bytes.TrimRight(text, "\n"), '\n'))
	return err //nolint:wrapcheck // a write error on standard output needs no context
}

// reportless returns the reason why a release has no report.
func reportless(r *edgereelv1.Release) string {
	if r.GetKeyId() == "" {
		return "a built-in game"
	}
	return r.GetState()
}
