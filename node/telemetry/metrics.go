package telemetry

import (
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Metrics holds a node's Prometheus metrics. Amounts are in minor units and labelled
// by currency, so different currencies are never summed.
type Metrics struct {
	now atomic.Pointer[func() time.Time]

	rounds, steps, incidents *prometheus.CounterVec
	stakes, wins             *prometheus.CounterVec
	freeStakes, freeWins     *prometheus.CounterVec
	refusals, limited        *prometheus.CounterVec
	addressFailures          *prometheus.CounterVec
	leaderChanges            *prometheus.CounterVec
	evaluate, commit         *prometheus.HistogramVec
	batch                    *prometheus.HistogramVec
	fsync                    prometheus.Histogram
	leads, sequence, lag     *prometheus.GaugeVec
	voters                   *prometheus.GaugeVec
	queue, members           *prometheus.GaugeVec
	differs, still           *prometheus.GaugeVec
	trust                    prometheus.Gauge
	modules, engine          *prometheus.GaugeVec
	calls                    prometheus.Counter
	damaged, segments        prometheus.Counter
	free                     prometheus.Gauge
	idempotency              keyMetrics
	archive                  archiveMetrics
	tree                     treeMetrics
	pruning                  pruningMetrics
	clockSkew, timeAhead     *prometheus.GaugeVec
	missing, lost            *prometheus.GaugeVec
	journal, stateBudget     *prometheus.GaugeVec
	undone, frozen           *prometheus.GaugeVec
	canaryRounds             *prometheus.GaugeVec
	canaryReturn             *prometheus.GaugeVec
	canaryRollbacks          *prometheus.CounterVec
	keyProviders             *prometheus.GaugeVec
	alarms                   alarmMetrics
	jackpots                 jackpotMetrics
	liveAlarms               *prometheus.CounterVec
	authorityEnd, tokenEnds  *prometheus.GaugeVec
	browserEnd, browserLife  *prometheus.GaugeVec

	backup   backupMetrics
	lineage  lineageMetrics
	sweep    sweepMetrics
	verdict  *verdictMetrics
	links    *linkMetrics
	capacity *capacityMetrics
	seamless seamlessMetrics
	outside  outsideMetrics
}

func newMetrics(registry prometheus.Registerer, cfg Config) (*Metrics, error) {
	m := &Metrics{
		rounds:        counter("rounds_total", "Game rounds opened by this leader.", "game", "mode"),
		steps:         counter("steps_total", "Game steps settled by this leader.", "game", "mode"),
		incidents:     counter("incidents_total", "Game steps whose module failed.", "game"),
		stakes:        counter("stake_minor_total", "Stakes debited, in minor units.", "currency"),
		wins:          counter("win_minor_total", "Wins of settled steps, in minor units.", "currency"),
		freeStakes:    counter("free_stake_minor_total", "Stakes of free rounds, which the promotion account paid, in minor units.", "currency"),
		freeWins:      counter("free_win_minor_total", "Wins of free rounds, in minor units. They are not part of win_minor_total.", "currency"),
		refusals:      counter("refusals_total", "Refused calls by code and effect.", "code", "effect"),
		limited:       counter("limited_total", "Calls and connections refused by a traffic limit, by its key in node.yaml, or `blocked` or `new_players`.", "limit"),
		leaderChanges: counter("leader_changes_total", "Changes of a shard's leader seen by this node.", "shard"),
		evaluate:      seconds("evaluate_seconds", "Time to evaluate a step in its module.", "game"),
		commit:        seconds("commit_seconds", "Time from proposing an entry to applying it.", "shard"),
		batch:         histogram("batch_operations", "Operations in a proposed entry.", prometheus.ExponentialBuckets(1, 2, 11), "shard"),
		leads:         gauge("shard_leads", "1 if this node leads the shard.", "shard"),
		sequence:      gauge("shard_sequence", "Shard sequence applied by this node.", "shard"),
		voters:        gauge("shard_voters", "Voters of the shard, as this node knows them.", "shard"),
		lag:           gauge("shard_lag_entries", "Committed entries that this node has not applied yet.", "shard"),
		queue:         gauge("queue_operations", "Operations waiting to be proposed.", "shard"),
		members:       gauge("members", "Nodes by state, as this node sees them.", "state"),
		differs:       gauge("replica_differs", "1 if this node's replica has diverged from the others and has stopped.", "shard"),
		still:         gauge("replica_still_operations", "Lag in operations of a replica that has stalled while its leader keeps committing; 0 if it is not stalled.", "shard"),
		modules:       gauge("modules", "Games by whether this node has them loaded.", "state"),

		addressFailures: counter("peer_address_failures_total", "Failed attempts to dial a running peer at its advertised address. A voter requests them while it receives nothing there.", "peer"),

		keyProviders: gauge("key_provider_up", "1 if the provider unwrapped this node's keys at the last check, which runs every minute; absent if the keys are not wrapped.", "provider"),

		authorityEnd: gauge("authority_expiry_seconds", "Expiry of the CA that signed this node's certificate, in Unix seconds."),
		browserEnd:   gauge("browser_certificate_expiry_seconds", "Expiry of the browser certificate, in Unix seconds; absent if there is none."),
		browserLife:  gauge("browser_certificate_life_seconds", "Total validity period of the browser certificate."),
		tokenEnds: gauge("token_expiry_seconds", "Earliest time at which a holder's last token for the role expires, in Unix seconds. "+
			"Covers the token from `cluster init` and logged tokens valid for at least 30 days, until they are revoked or a week past expiry.", "role"),

		missing: gauge("journal_missing_operations", "Old operations that this node cannot read and is trying to fetch.", "shard"),
		lost:    gauge("journal_lost_operations", "Old operations that no voter has, and that are not written off.", "shard"),
		journal: gauge("journal_bytes", "Size of a shard's journal on this node's disk. Packing and archiving reduce it.", "shard"),

		stateBudget: gauge("state_budget_used_ratio", "Part of an operator's memory for open rounds that is in use. Near 1, its games with state take no new rounds.", "shard", "operator"),
		undone:      gauge("undone_payments", "Payments that a restore has undone, and that have been neither repeated nor cancelled.", "shard", "operator"),
		frozen:      gauge("frozen_rounds", "Rounds that wait for staff to resolve them.", "shard", "operator"),

		canaryRounds:    gauge("canary_rounds", "Rounds of a game's canary when this node last tested it.", "game", "mode"),
		canaryReturn:    gauge("canary_return_ratio", "Observed return of a game's canary per unit of cost.", "game", "mode"),
		canaryRollbacks: counter("canary_rollbacks_total", "Canaries that this node rolled back.", "game"),
		liveAlarms:      counter("live_alarms_total", "Live versions whose results did not match their report.", "game"),
	}
	calls := counter("calls_total", "Calls that clients sent to this node, whatever their result.")
	damaged := counter("damaged_blobs_total", "Stored blobs whose bytes no longer matched their digest.")
	segments := counter("damaged_segments_total", "Journal segments found corrupt or unreadable; each is replaced from a peer.")
	free := gauge("disk_free_bytes", "Free space on the disk of this node's data directory.")
	fsync := seconds("fsync_seconds", "Time of one sync of the node's log.")
	trust := gauge("certificate_expiry_seconds", "Expiry of this node's certificate, in Unix seconds.")
	clock := prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: namespace, Name: "clock_seconds", Help: "This node's clock at scrape time, in Unix seconds.",
	}, m.clockSeconds)
	m.clockSkew = gauge("clock_skew_seconds", "The largest difference between this host's clock and that of a responding voter of the registry.")
	m.timeAhead = gauge("shard_time_ahead_seconds", "How far shard time is ahead of the time that the voters agree on, as after their clocks were set back.", "shard")
	m.engine = gauge("engine_fault", "1 if this node's game engine has the fault: self_test if its compiler computed wrong outcomes, or interpreter if it cannot compile games.", "fault")
	build := gauge("build_info", "Constant 1, labelled with the node's build and identity.", "build", "cluster", "node", "region")
	all := append(runtimeCollectors(), m.rounds, m.steps, m.incidents, m.stakes, m.wins, m.freeStakes, m.freeWins, m.refusals, m.limited, m.leaderChanges,
		m.evaluate, m.commit, m.batch, fsync, m.leads, m.sequence, m.voters, m.lag, m.queue, m.members, m.differs, m.still, m.modules, m.engine, damaged, segments, free, m.journal, m.stateBudget, m.undone, m.frozen, m.missing, m.lost, trust, clock, m.clockSkew, m.timeAhead, build,
		m.canaryRounds, m.canaryReturn, m.canaryRollbacks, m.liveAlarms, m.keyProviders, m.authorityEnd, m.browserEnd, m.browserLife, m.tokenEnds, m.addressFailures, calls)
	all = append(all, m.alarms.create()...)
	all = append(all, m.jackpots.create()...)
	m.verdict = new(verdictMetrics) // a pointer keeps Metrics comparable
	all = append(all, m.verdict.create()...)
	m.links = new(linkMetrics)
	all = append(all, m.links.create()...)
	m.capacity = new(capacityMetrics)
	all = append(all, m.capacity.create()...)
	all = append(all, m.sweep.create()...)
	all = append(all, m.seamless.create()...)
	all = append(all, m.lineage.create()...)
	all = append(all, m.idempotency.create()...)
	all = append(all, m.archive.create()...)
	all = append(all, m.tree.create()...)
	all = append(all, m.outside.create()...)
	all = append(all, m.pruning.create()...)
	for _, collector := range append(all, m.backup.create()...) {
		if err := registry.Register(collector); err != nil {
			return nil, fmt.Errorf("register metric: %w", err)
		}
	}
	m.trust = trust.WithLabelValues()
	m.calls = calls.WithLabelValues()
	m.damaged = damaged.WithLabelValues()
	m.segments = segments.WithLabelValues()
	m.free = free.WithLabelValues()
	build.WithLabelValues(cfg.Build, cfg.Cluster, cfg.Node, cfg.Region).Set(1)
	// The metric has no labels and so only one series. Look that series up once.
	m.fsync, _ = fsync.WithLabelValues().(prometheus.Histogram)
	return m, nil
}

const namespace = "edgereel"

func counter(name, help string, labels ...string) *prometheus.CounterVec {
	return prometheus.NewCounterVec(prometheus.CounterOpts{Namespace: namespace, Name: name, Help: help}, labels)
}

func gauge(name, help string, labels ...string) *prometheus.GaugeVec {
	return prometheus.NewGaugeVec(prometheus.GaugeOpts{Namespace: namespace, Name: name, Help: help}, labels)
}

// histogram returns a native histogram that also has classic buckets for older
// scrapers.
func histogram(name, help string, buckets []float64, labels ...string) *prometheus.HistogramVec {
	return prometheus.NewHistogramVec(prometheus.HistogramOpts{
		Namespace: namespace, Name: name, Help: help, Buckets: buckets,
		NativeHistogramBucketFactor:     1.1,
		NativeHistogramMaxBucketNumber:  160,
		NativeHistogramMinResetDuration: time.Hour,
	}, labels)
}

func seconds(name, help string, labels ...string) *prometheus.HistogramVec {
	return histogram(name, help, prometheus.ExponentialBuckets(0.0001, 2, 17), labels...) // 0.1 ms to 6.5 s
}

// Step counts one settled step with its stake and win. opened is true if the step
// started a round. Negative amounts count as 0.
func (m *Metrics) Step(game, mode, currency string, opened bool, stakeMinor, winMinor int64) {
	m.steps.WithLabelValues(game, mode).Inc()
	if opened {
		m.rounds.WithLabelValues(game, mode).Inc()
	}
	m.stakes.WithLabelValues(currency).Add(float64(max(0, stakeMinor)))
	m.wins.WithLabelValues(currency).Add(float64(max(0, winMinor)))
}

// FreeStep counts the money of one step of a free round.
func (m *Metrics) FreeStep(currency string, stakeMinor, winMinor int64) {
	m.freeStakes.WithLabelValues(currency).Add(float64(max(0, stakeMinor)))
	m.freeWins.WithLabelValues(currency).Add(float64(max(0, winMinor)))
}

// Incident counts a step whose module failed.
func (m *Metrics) Incident(game string) { m.incidents.WithLabelValues(game).Inc() }

// Called counts a client's call.
func (m *Metrics) Called() { m.calls.Inc() }

// Refused counts a refused call. Both labels come from fixed lists.
func (m *Metrics) Refused(code, effect string) { m.refusals.WithLabelValues(code, effect).Inc() }

// Limited counts a call or connection that a traffic limit has refused.
func (m *Metrics) Limited(limit string) { m.limited.WithLabelValues(limit).Inc() }

// LeaderChanged counts a change of a shard's leader, and records whether this node is
// now the leader.
func (m *Metrics) LeaderChanged(shard uint32, leads bool) {
	m.leaderChanges.WithLabelValues(label(shard)).Inc()
	m.leads.WithLabelValues(label(shard)).Set(oneIf(leads))
}

// Evaluated observes the time of one evaluation.
func (m *Metrics) Evaluated(game string, took time.Duration) {
	m.evaluate.WithLabelValues(game).Observe(took.Seconds())
}

// CanaryLooked records the number of rounds and the return per unit of cost at the
// latest test of a canary.
func (m *Metrics) CanaryLooked(game, _, mode string, rounds uint64, returned float64) {
	m.canaryRounds.WithLabelValues(game, mode).Set(float64(rounds))
	m.canaryReturn.WithLabelValues(game, mode).Set(returned)
}

// CanaryRolledBack counts a canary that this node rolled back.
func (m *Metrics) CanaryRolledBack(game string) { m.canaryRollbacks.WithLabelValues(game).Inc() }

// LiveAlarm counts a live version whose results do not match its report.
func (m *Metrics) LiveAlarm(game string) { m.liveAlarms.WithLabelValues(game).Inc() }

// Committed records how many operations a Raft entry contained, and how long the entry
// took from being proposed to being applied.
func (m *Metrics) Committed(shard uint32, operations int, took time.Duration) {
	m.batch.WithLabelValues(label(shard)).Observe(float64(operations))
	m.commit.WithLabelValues(label(shard)).Observe(took.Seconds())
}

// Fsynced records the duration of one fsync of the node's Raft log.
func (m *Metrics) Fsynced(took time.Duration) { m.fsync.Observe(took.Seconds()) }

// Voters sets how many voters a shard has.
func (m *Metrics) Voters(shard uint32, voters int) {
	m.voters.WithLabelValues(label(shard)).Set(float64(voters))
}

// Shard sets this node's applied sequence number and lag for a shard.
func (m *Metrics) Shard(shard uint32, sequence, lagEntries uint64) {
	m.sequence.WithLabelValues(label(shard)).Set(float64(sequence))
	m.lag.WithLabelValues(label(shard)).Set(float64(lagEntries))
}

// PeerAddressFailed counts a failed attempt to dial a running peer at its advertised address.
func (m *Metrics) PeerAddressFailed(peer string) { m.addressFailures.WithLabelValues(peer).Inc() }

// Differs sets whether this node's replica of a shard has diverged.
func (m *Metrics) Differs(shard uint32, differs bool) {
	m.differs.WithLabelValues(label(shard)).Set(oneIf(differs))
}

// StandsStill sets the lag of a stalled replica. Pass 0 if the replica is making
// progress.
func (m *Metrics) StandsStill(shard uint32, behind uint64) {
	m.still.WithLabelValues(label(shard)).Set(float64(behind))
}

// Queue sets how many operations wait in a shard.
func (m *Metrics) Queue(shard uint32, operations int) {
	m.queue.WithLabelValues(label(shard)).Set(float64(operations))
}

// Members sets how many nodes are in each state. States not named are 0.
func (m *Metrics) Members(states map[string]int) {
	for _, state := range []string{"alive", "suspect", "dead", "left"} {
		m.members.WithLabelValues(state).Set(float64(states[state]))
	}
}

// CertificateExpires sets the expiry time of this node's certificate.
func (m *Metrics) CertificateExpires(at time.Time) { m.trust.Set(float64(at.Unix())) }

// AuthorityExpires sets the expiry time of the CA that signed this node's certificate.
func (m *Metrics) AuthorityExpires(at time.Time) {
	m.authorityEnd.WithLabelValues().Set(float64(at.Unix()))
}

// BrowserCertificate sets the validity period of the browser certificate.
func (m *Metrics) BrowserCertificate(from, to time.Time) {
	m.browserEnd.WithLabelValues().Set(float64(to.Unix()))
	m.browserLife.WithLabelValues().Set(float64(to.Unix() - from.Unix()))
}

// TokenExpires records when an access token with the given role next needs renewal.
// That is the earliest time at which a token holder's last token expires. The zero
// time removes the role's time series.
func (m *Metrics) TokenExpires(role string, at time.Time) {
	if at.IsZero() {
		m.tokenEnds.DeleteLabelValues(role)
		return
	}
	m.tokenEnds.WithLabelValues(role).Set(float64(at.Unix()))
}

// KeyProvider records whether a key provider can currently decrypt this node's key
// files.
func (m *Metrics) KeyProvider(name string, up bool) {
	m.keyProviders.WithLabelValues(name).Set(oneIf(up))
}

// KeyProviderGone removes the series of a provider that is no longer used.
func (m *Metrics) KeyProviderGone(name string) { m.keyProviders.DeleteLabelValues(name) }

func oneIf(yes bool) float64 {
	if yes {
		return 1
	}
	return 0
}

func label(shard uint32) string { return strconv.FormatUint(uint64(shard), 10) }

// Modules sets how many games are loaded on this node and how many are missing.
func (m *Metrics) Modules(loaded, missing int) {
	m.modules.WithLabelValues("loaded").Set(float64(loaded))
	m.modules.WithLabelValues("missing").Set(float64(missing))
}

// Engine sets the faults that this node found in its game engine.
func (m *Metrics) Engine(failedSelfTest, interprets bool) {
	m.engine.WithLabelValues("self_test").Set(oneIf(failedSelfTest))
	m.engine.WithLabelValues("interpreter").Set(oneIf(interprets))
}

// ModuleDamaged counts a stored module or document that was found to be corrupt.
func (m *Metrics) ModuleDamaged() { m.damaged.Inc() }

// SegmentDamaged counts a journal segment that was found to be corrupt.
func (m *Metrics) SegmentDamaged() { m.segments.Inc() }

// Disk sets the free space, in bytes, on the disk of the data directory.
func (m *Metrics) Disk(free uint64) { m.free.Set(float64(free)) }

// History sets the numbers of a shard's operations that this node lacks, and that all
// voters lack.
func (m *Metrics) History(shard uint32, missing, lost uint64) {
	m.missing.WithLabelValues(label(shard)).Set(float64(missing))
	m.lost.WithLabelValues(label(shard)).Set(float64(lost))
}

// Journal sets the size of a shard's journal.
func (m *Metrics) Journal(shard uint32, bytes int64) {
	m.journal.WithLabelValues(label(shard)).Set(float64(bytes))
}

// UseClock makes the clock_seconds metric report the node's injected clock instead of
// the system clock.
func (m *Metrics) UseClock(now func() time.Time) { m.now.Store(&now) }

// ClockSkew sets the largest difference between this host's clock and a voter's.
func (m *Metrics) ClockSkew(skew time.Duration) { m.clockSkew.WithLabelValues().Set(skew.Seconds()) }

// ShardTimeAhead sets how far a shard's time is ahead of cluster time.
func (m *Metrics) ShardTimeAhead(shard uint32, ahead time.Duration) {
	m.timeAhead.WithLabelValues(label(shard)).Set(ahead.Seconds())
}

func (m *Metrics) clockSeconds() float64 {
	now := time.Now
	if own := m.now.Load(); own != nil {
		now = *own
	}
	return float64(now().UnixMicro()) / 1e6
}
