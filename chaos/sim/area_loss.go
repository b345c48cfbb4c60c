package sim

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/internal/undone"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

const (
	// lossesTake is about the time that the faults of planLosses need.
	lossesTake = 5 * time.Minute
	// rushBeforeLoss is how long the clients hurry before a loss, so that it interrupts calls.
	rushBeforeLoss = 8 * time.Second
	// returnLimit is the time in which the players must be back in a restored area.
	returnLimit = time.Minute
	codeRevoked = "token_revoked"
)

// afterLoss has the kinds that may follow a LoseArea. A restored voter has no simulated disk.
var afterLoss = []Kind{Kill, Blackout, Stop, Partition, Move, LoseArea}

// planLosses draws a loss of each variant, with another fault between them.
func planLosses(seed uint64, shards int) (drawn []Fault) {
	rng := rand.New(rand.NewPCG(seed, 6)) //nolint:gosec // not security-sensitive
	survives := rng.IntN(2) == 0
	for i, kind := range []Kind{LoseArea, afterLoss[rng.IntN(len(afterLoss)-1)], LoseArea} {
		drawn = append(drawn, Fault{
			Kind: kind, Shard: uint32(1 + rng.IntN(shards)), Pause: between(rng, 20*time.Second, time.Minute), Hold: between(rng, 2*time.Second, 30*time.Second),
			KeepUnsynced: rng.Int64N(4096), Persisted: survives == (i == 0),
		})
	}
	return drawn
}

// CheckLosses returns an error if a plan's faults cannot follow its LoseArea, or the cluster has too few areas.
func (cfg *Config) CheckLosses() error {
	first := slices.IndexFunc(cfg.Faults, func(f Fault) bool { return f.Kind == LoseArea })
	for i := first; first >= 0 && i < len(cfg.Faults); i++ {
		if f, _ := cfg.Faults[i].Resolve(stackName, cfg.Cluster.Shards); !slices.Contains(afterLoss, f.Kind) || cfg.Cluster.Areas < 2 {
			return fmt.Errorf("fault %d: %s needs two or three areas, and only %q can follow it", i+1, LoseArea, afterLoss)
		}
	}
	return nil
}

// loseArea injects a LoseArea. Meanwhile, new players visit the brands of the other areas.
func (c *Cluster) loseArea(ctx context.Context, f Fault, target int, done *Injected) (err error) {
	if err := c.Recovered(ctx, c.limit()); err != nil { // the previous fault may not have waited
		return err
	}
	if c.cfg.Areas == 2 && target < c.groupSize() { // the registry would be lost with the first of two
		target += c.groupSize()
	}
	area := target / c.groupSize()
	healthy := c.members[(target+c.groupSize())%len(c.members)]
	reach, err := c.Client(ctx, fmt.Sprint("office-", c.visitors.serial.Add(1)), healthy.Region, client.Config{Observe: c.visitors.observe})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, reach.Close()) }()
	c.storm.Store(true)
	wait.For(ctx, rushBeforeLoss)
	c.storm.Store(false)
	visiting, stop := context.WithCancel(ctx)
	visited := make(chan error)
	go func() { visited <- c.visitOthers(ctx, visiting.Done(), reach, area, done) }()
	defer func() { stop(); err = errors.Join(err, <-visited) }()

	done.Node, done.Led, done.At = c.members[target].Name, c.led(target), time.Now()
	c.Kill(f.KeepUnsynced, membersOf(area)...)
	wait.For(ctx, f.Hold)
	interval, survivors := healthy.config.Backup.Interval(), []int{}
	if f.Persisted {
		interval, survivors = 0, []int{target}
	}
	via, dir := healthyVoter{reach, healthy.Name, c.operatorToken}, filepath.Join(c.cfg.Dir, fmt.Sprint("restored-", c.visitors.serial.Add(1)))
	result, err := c.restoreInto(ctx, dir, via, area, survivors...)
	if err != nil {
		return err
	}
	done.loss = new(undone.NewLoss(done.At, interval, result))
	if err := c.startFrom(ctx, dir, via, area); err != nil || c.casino == nil {
		return err
	}
	return c.until(ctx, c.limit(), func() error {
		_, err := reach.Operator(c.operatorToken).SetBrand(ctx, &edgereelv1.SetBrandRequest{Operator: seamlessOperator, ResumeOutbox: true, Reason: "simulation"})
		return err
	})
}

// visitOthers makes every kind of call for the brands of the areas but one, and repeats none.
func (c *Cluster) visitOthers(ctx context.Context, stop <-chan struct{}, reach *client.Client, lost int, done *Injected) error {
	for area := 0; ; area = (area + 1) % c.cfg.Areas {
		select {
		case <-stop:
			return nil
		default:
		}
		if area == lost {
			continue
		}
		casino, err := c.operator(reach, brandIn(continents.Areas[area]))
		if err != nil {
			return err
		}
		v := &visit{client: reach, casino: casino, player: fmt.Sprint("visitor-", c.visitors.serial.Add(1)), home: continents.AreaRegions[area][0], mayLose: true}
		for _, step := range v.steps() {
			done.OtherCalls++
			if err := step.call(ctx); err != nil {
				return fmt.Errorf("%s failed for a brand of area %s: %w", step.name, continents.Areas[area], err)
			}
			wait.For(ctx, step.pause)
		}
	}
}

func (c *Cluster) operator(reach *client.Client, brand string) (*client.Operator, error) {
	issuer, err := c.made.Tokens()
	if err != nil {
		return nil, err
	}
	text, err := issuer.Operator(brand, []string{token.RoleOperator}, provision.CertificateLife)
	return reach.Operator(text), err
}

// relaunch gives a player a new token, because the restore of an area revokes its players' tokens.
func (g *testPlayer) relaunch(ctx context.Context) {
	c, brand := g.w.cluster, operatorName
	req := &edgereelv1.IssuePlayerTokenRequest{Player: g.seat.Player, Wallet: g.seat.Wallet, TtlSeconds: int64((24 * time.Hour).Seconds())}
	if g.seamless {
		brand, req.CasinoToken = seamlessOperator, sandbox.Token(g.seat.Player, currency)
	}
	if casino, err := c.operator(g.w.clients[0], brand); err == nil {
		if issued, err := casino.IssuePlayerToken(ctx, req); err == nil { // otherwise the next call ends here again
			g.connect(issued.GetToken())
		}
	}
}

// observe records a call of a client with the default budget, before a retry can hide its failure.
func (w *workload) observe(call client.Call) {
	w.recorder.Observe(call)
	if r, ok := load.FromCall(call, time.Now()); ok {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.calls = append(w.calls, r)
	}
}

// judgeLosses checks that no call failed for a wallet outside a lost area, unless the casino's
// faults explain that. It returns the records that must be in the ledger.
func (r *Result) judgeLosses(people *workload, records []history.Record) []history.Record {
	shards := undone.Shards(records)
	for i := range r.Faults {
		f := &r.Faults[i]
		if f.loss == nil {
			continue
		}
		r.losses = append(r.losses, *f.loss)
		for _, call := range people.calls {
			if f.loss.Has(shards[call.Wallet]) || call.CallNS < f.At.UnixNano() || call.CallNS > f.Healed.UnixNano() {
				continue
			}
			seamless := slices.ContainsFunc(people.seamless, func(s load.Seat) bool { return s.Wallet == call.Wallet })
			failed := call.Effect == history.Unknown || call.Effect == history.NotAppliedRetryable
			if call.Code == codeRevoked {
				failed, seamless = !slices.ContainsFunc(r.losses, func(l undone.Loss) bool { return l.Has(shards[call.Wallet]) }), false
			}
			if f.OtherCalls++; failed && !seamless {
				r.violation("a %s of wallet %s failed with %s while another area was lost", call.Kind, call.Wallet, call.Code)
			}
		}
		for _, seat := range slices.Concat(people.seats, people.seamless) {
			playsAgain := func(p history.Record) bool {
				return p.Wallet == seat.Wallet && p.Kind == history.KindPlay && p.Epoch >= f.loss.Epoch
			}
			if f.loss.Has(shards[seat.Wallet]) && !slices.ContainsFunc(records, playsAgain) {
				r.violation("%s never played again after the restore of the area of %s", seat.Player, f.Node)
			}
		}
		kept, lost := undone.History([]undone.Loss{*f.loss}, records)
		records, f.Undone = kept, len(lost)
	}
	return records
}
