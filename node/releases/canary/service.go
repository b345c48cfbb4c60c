package canary

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// Canary is a version of a game that is on trial with a share of the wallets.
type Canary struct {
	Game    string
	Version string
	Module  wallet.Hash
	// Live is the module for wallets outside the trial. It is zero if the game has no
	// live version.
	Live wallet.Hash
}

// Releases is the part of the registry that the watcher uses.
type Releases interface {
	// Leads reports whether this node is the registry leader. Only the leader watches
	// releases.
	Leads() bool
	// Canaries returns the canaries that should be running now. Live returns the live
	// versions that have a report.
	Canaries() []Canary
	Live() []Canary
	// Report returns the JSON report of a version's release check.
	Report(ctx context.Context, c Canary) ([]byte, error)
	// Rollback rolls a canary back in every shard. It is idempotent.
	Rollback(ctx context.Context, c Canary, reason string) error
}

// Cluster collects game statistics from the nodes.
type Cluster interface {
	// Tallies asks the nodes for a game's round statistics, and returns the responses
	// that arrive before ctx is done. A shard may be missing from the responses; the
	// next poll asks for it again.
	Tallies(ctx context.Context, game string) []*edgereelv1.TalliesReply
}

// Metrics records the watcher's activity.
type Metrics interface {
	// CanaryLooked is called after each test with the mode's number of rounds and its
	// return per unit of cost.
	CanaryLooked(game, version, mode string, rounds uint64, returned float64)
	// CanaryRolledBack counts a canary rollback. LiveAlarm counts a live version whose
	// results do not match its report.
	CanaryRolledBack(game string)
	LiveAlarm(game string)
}

// Config configures a Service. All fields except Every and Alarms are required.
type Config struct {
	Releases Releases
	Cluster  Cluster
	Metrics  Metrics
	Now      func() time.Time
	Logger   *slog.Logger
	// Every is the polling interval. Zero means 3 s.
	Every time.Duration
	// Alarms, if set, receives the findings about each mode, and enables the test for overpayment.
	Alarms Alarms
}

// The default polling interval and the timeouts of the service.
const (
	askEvery   = 3 * time.Second
	askTimeout = 2 * time.Second
	actTimeout = 10 * time.Second
)

// Service monitors canary and live versions while this node is the registry leader. A
// single goroutine owns all monitoring state.
type Service struct {
	cfg     Config
	cancel  context.CancelFunc
	wg      sync.WaitGroup
	watches map[subject]*watched
	// nextLive is the index of the live version at which the next round starts.
	nextLive int
}

// subject is a watched version: either a canary, which can be rolled back, or a live
// version, which only raises an alarm.
type subject struct {
	Canary
	live bool
}

// watched is the monitoring state of one version.
type watched struct {
	watch *Watch
	// reportLoaded is set once the report has been fetched. missLogged is set once a
	// failure to fetch it has been logged.
	reportLoaded, missLogged bool
	// shards holds the latest tallies of each shard, so that its rounds still count
	// while the shard is unreachable.
	shards Newest
	// reason explains why the version failed a test. It is empty until then.
	reason string
	told   string
	// limits and deviations are by mode, and are used only with Config.Alarms.
	limits     map[string]Limits
	deviations map[string]string
}

// New starts a watcher.
func New(cfg Config) (*Service, error) {
	if cfg.Releases == nil || cfg.Cluster == nil || cfg.Metrics == nil || cfg.Now == nil || cfg.Logger == nil {
		return nil, errors.New("watch canaries: Releases, Cluster, Metrics, Now and Logger must be set")
	}
	if cfg.Every <= 0 {
		cfg.Every = askEvery
	}
	ctx, cancel := context.WithCancel(context.Background())
	s := &Service{cfg: cfg, cancel: cancel, watches: map[subject]*watched{}}
	s.wg.Go(func() { s.run(ctx) })
	return s, nil
}

// Close stops the watcher and waits for it to exit.
func (s *Service) Close() error {
	s.cancel()
	s.wg.Wait()
	return nil
}

func (s *Service) run(ctx context.Context) {
	tick := time.NewTicker(s.cfg.Every)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			s.round(ctx)
		}
	}
}

// livePerRound keeps thousands of live versions from delaying the rollback of a canary.
const livePerRound = 32

// round checks every canary, and the next few live versions.
func (s *Service) round(ctx context.Context) {
	if !s.cfg.Releases.Leads() {
		clear(s.watches)
		return
	}
	var subjects []subject
	for _, c := range s.cfg.Releases.Canaries() {
		subjects = append(subjects, subject{Canary: c})
	}
	canaries := len(subjects)
	for _, c := range s.cfg.Releases.Live() {
		subjects = append(subjects, subject{c, true})
	}
	current := make(map[subject]bool, len(subjects))
	for _, c := range subjects {
		current[c] = true
	}
	maps.DeleteFunc(s.watches, func(c subject, _ *watched) bool { return !current[c] })
	live := subjects[canaries:]
	if s.nextLive >= len(live) {
		s.nextLive = 0
	}
	live = live[s.nextLive:min(s.nextLive+livePerRound, len(live))]
	s.nextLive += livePerRound
	for _, c := range slices.Concat(subjects[:canaries], live) {
		if ctx.Err() != nil {
			return
		}
		w := s.watches[c]
		if w == nil {
			w = &watched{watch: NewWatch(c.Module, nil, DefaultAlpha), shards: Newest{}, deviations: map[string]string{}}
			s.watches[c] = w
			s.cfg.Logger.Info("watching a release", "game", c.Game, "version", c.Version, "live", c.live, "module", c.Module.String())
		}
		s.look(ctx, c, w)
	}
}

func (s *Service) look(ctx context.Context, c subject, w *watched) {
	if !w.reportLoaded {
		s.loadReport(ctx, c, w)
	}
	if c.live {
		s.lookAtLive(ctx, c, w)
		return
	}
	if w.reason == "" {
		d := w.watch.Decide(s.ask(ctx, c, w), s.cfg.Now())
		s.tell(c, &d)
		if d.Rollback {
			w.reason = d.Reason
		} else if s.cfg.Alarms != nil {
			s.raise(ctx, c, w, nil)
			w.reason = s.cfg.Alarms.Overpayment(c.Canary)
		}
		if w.reason == "" {
			return
		}
	}
	// The decision is final. A failed rollback is retried at every poll.
	ctx, cancel := context.WithTimeout(ctx, actTimeout)
	defer cancel()
	if err := s.cfg.Releases.Rollback(ctx, c.Canary, w.reason); err != nil {
		s.cfg.Logger.Error("canary rollback failed; retrying", "game", c.Game, "version", c.Version, "reason", w.reason, "error", err)
		return
	}
	if w.told != w.reason {
		w.told = w.reason
		s.cfg.Metrics.CanaryRolledBack(c.Game)
		s.cfg.Logger.Warn("canary rolled back", "game", c.Game, "version", c.Version, "module", c.Module.String(), "reason", w.reason)
	}
}

// lookAtLive keeps testing after a failure, because a live version stays in play.
func (s *Service) lookAtLive(ctx context.Context, c subject, w *watched) {
	e := s.ask(ctx, c, w)
	d := w.watch.testModes(e)
	s.tell(c, &d)
	s.raise(ctx, c, w, d.Looks)
	w.reason = cmp.Or(w.reason, failed(e))
	if s.cfg.Alarms == nil {
		w.reason = cmp.Or(w.reason, d.Reason)
	}
	s.alarm(c, w)
}

// alarm logs and counts a live version that has failed a test. It does so only once,
// although a new registry leader reports the version again. The rollback is left to a
// human because it would affect every player.
func (s *Service) alarm(c subject, w *watched) {
	if w.told == w.reason {
		return
	}
	w.told = w.reason
	s.cfg.Metrics.LiveAlarm(c.Game)
	s.cfg.Logger.Error("the results of a live version do not match its report", "game", c.Game, "version", c.Version, "module", c.Module.String(), "reason", w.reason)
}

// loadReport fetches the version's report. Until that succeeds, only incidents and
// evaluation times are monitored.
func (s *Service) loadReport(ctx context.Context, c subject, w *watched) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	report, err := s.cfg.Releases.Report(ctx, c.Canary)
	if err == nil && s.cfg.Alarms != nil {
		w.limits, err = s.cfg.Alarms.Limits(c.Canary)
	}
	if err != nil {
		if !w.missLogged {
			w.missLogged = true
			s.cfg.Logger.Warn("cannot fetch the report; monitoring only incidents and evaluation times", "game", c.Game, "version", c.Version, "error", err)
		}
		return
	}
	w.reportLoaded = true
	laws, err := Laws(report)
	if err != nil {
		// A parse error is permanent, so do not retry.
		s.cfg.Logger.Error("cannot parse the report; monitoring only incidents and evaluation times", "game", c.Game, "version", c.Version, "error", err)
		return
	}
	for mode, limits := range w.limits {
		laws[mode].allowFor(limits)
	}
	modes := slices.Sorted(maps.Keys(laws))
	s.cfg.Logger.Info("monitoring a release against its report", "game", c.Game, "version", c.Version, "modes", modes)
	w.watch = NewWatch(c.Module, laws, DefaultAlpha)
}

func (s *Service) tell(c subject, d *Decision) {
	for _, k := range d.Looks {
		if !c.live {
			s.cfg.Metrics.CanaryLooked(c.Game, c.Version, k.Mode, k.Rounds, k.Return)
		}
		s.cfg.Logger.Info("tested a release against its report", "game", c.Game, "version", c.Version, "live", c.live, "mode", k.Mode, "look", k.Number, "rounds", k.Rounds,
			"return", k.Return, "return_tail", k.ReturnTail, "class", className(k.Class), "class_tail", k.ClassTail, "spends", k.Spends)
	}
}

// ask polls the nodes and returns everything that has been observed about the version
// so far.
func (s *Service) ask(ctx context.Context, c subject, w *watched) *Evidence {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	e := &Evidence{}
	for _, reply := range s.cfg.Cluster.Tallies(ctx, c.Game) {
		w.shards.Take(reply, c.Game)
		if !c.live {
			e.Times = append(e.Times, timing(c.Canary, reply))
		}
	}
	e.Tallies = merge(w.shards, c.Module)
	for _, sh := range w.shards {
		e.Quarantined = e.Quarantined || !c.live && sh.GetCanaryQuarantined() && sh.GetRelease().GetCanaryVersion() == c.Version
	}
	return e
}

func timing(c Canary, reply *edgereelv1.TalliesReply) Timing {
	t := Timing{Node: reply.GetNode()}
	for _, x := range reply.GetTimes() {
		switch x.GetModuleDigest() {
		case c.Module.String():
			t.CanarySteps, t.CanaryP99 = x.GetSteps(), time.Duration(min(x.GetP99Ns(), 1<<62))
		case c.Live.String():
			t.LiveSteps, t.LiveP99 = x.GetSteps(), time.Duration(min(x.GetP99Ns(), 1<<62))
		}
	}
	return t
}

// merge sums a module's round statistics over all shards, by bet mode. A shard on
// another ledger version may report a win histogram with a different number of
// buckets. For such a shard, merge counts the incidents and ignores the rounds.
func merge(shards Newest, module wallet.Hash) []wallet.Tally {
	return mergeBuckets(shards, module, (*edgereelv1.ShardTallies).GetBuckets)
}

func mergeBuckets(shards Newest, module wallet.Hash, bucketsOf func(*edgereelv1.ShardTallies) []*edgereelv1.BucketTally) []wallet.Tally {
	sums := map[string]*wallet.Tally{}
	for _, sh := range shards {
		for _, b := range bucketsOf(sh) {
			if b.GetModuleDigest() != module.String() {
				continue
			}
			t := sums[b.GetMode()]
			if t == nil {
				t = &wallet.Tally{Digest: module, Mode: b.GetMode()}
				sums[b.GetMode()] = t
			}
			t.Incidents += b.GetIncidents()
			if len(b.GetCounts()) != wallet.Classes {
				continue
			}
			t.Rounds += b.GetRounds()
			t.ReturnX1000000 += b.GetReturnX1000000()
			for i, n := range b.GetCounts() {
				t.Counts[i] += n
			}
		}
	}
	list := make([]wallet.Tally, 0, len(sums))
	for _, mode := range slices.Sorted(maps.Keys(sums)) {
		list = append(list, *sums[mode])
	}
	return list
}

// String returns the game and the version.
func (c Canary) String() string { return fmt.Sprintf("%s %s", c.Game, c.Version) }
