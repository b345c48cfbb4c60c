package experiment

import (
	"context"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/audit/load"
)

// openAtOnce is how many of the scenario's wallets are opened concurrently. Each takes
// several round trips between regions.
const openAtOnce = 12

// workloadFunc runs a workload, such as load.Run or load.Double.
type workloadFunc func(ctx context.Context, cfg load.Config) error

func usual(ctx context.Context, cfg load.Config) error {
	_, err := load.Run(ctx, cfg)
	return err
}

// startPlayers opens the wallets of the scenario's players, who then play until ctx is
// canceled. The channel receives the workload's result. If the players have their own
// clients, it returns once all have arrived.
func (r *run) startPlayers(ctx context.Context) <-chan error {
	group := r.groups.Add(1)
	seats, err := r.openPlayers(ctx, group)
	if err == nil {
		err = r.openGuests(ctx)
	}
	done := make(chan error, 1)
	if err != nil {
		done <- err
		return done
	}
	cfg, l := r.workload(group, seats, r.game()), r.cfg.Scenario.Load
	defer r.startBanking(ctx, cfg)
	if in, own := r.stage.(*spawned); own && in.backup.Enabled() {
		go func() { done <- r.playThroughLosses(ctx, cfg) }()
		return done
	}
	if !l.OwnClients {
		go func() { done <- usual(ctx, cfg) }()
		return done
	}
	arrived := make(chan struct{})
	go func() {
		clients, err := load.RunClients(ctx, cfg, load.ClientsConfig{ArrivalsPerSecond: l.ArrivalsPerSecond, Arrived: arrived})
		r.mu.Lock()
		r.timeline.Clients = clients
		r.mu.Unlock()
		done <- err
	}()
	<-arrived
	return done
}

// openPlayers spreads the scenario's players over all shards.
func (r *run) openPlayers(ctx context.Context, group uint64) ([]load.Seat, error) {
	s := r.cfg.Scenario
	if in := r.existing(); in != nil {
		return in.openPlayers(ctx, group)
	}
	seats, err := r.openBrand(ctx, group, r.casino)
	if err != nil || r.casino == nil || !s.Load.Jackpots {
		return seats, err
	}
	transfer, err := r.openBrand(ctx, r.groups.Add(1), nil)
	return append(seats, transfer...), err
}

// openBrand opens the wallets of the seamless brand, or of the transfer brand if keeper is nil.
func (r *run) openBrand(ctx context.Context, group uint64, keeper *casino) ([]load.Seat, error) {
	s := r.cfg.Scenario
	open := func(batch, size int) ([]load.Seat, error) {
		return r.openWallets(ctx, fmt.Sprintf("%d-%d", group, batch), size, openAtOnce, keeper)
	}
	seats, err := Choose(s.Load.Players, s.Target.Shards, open, func(seat load.Seat) uint32 {
		value, _ := r.walletShards.Load(seat.Wallet)
		shard, _ := value.(uint32)
		return shard
	})
	if err == nil && s.Load.Jackpots {
		err = r.offerJackpots(ctx, seats, keeper != nil)
	}
	if err == nil && s.Load.Launches && keeper == nil {
		r.startLaunches(ctx, seats)
	}
	return seats, err
}

// openWallets opens and funds wallets. The label makes their players' names unique.
// If a casino is given, it keeps their balances.
func (r *run) openWallets(ctx context.Context, label string, count, concurrency int, keeper *casino) ([]load.Seat, error) {
	token, cfg := r.paymentToken(), load.OpenConfig{
		Currency: currency, HomeRegions: r.homes, AmountMinor: r.funds(), TTLSeconds: tokenSeconds, Name: r.name + "-" + label, Concurrency: concurrency,
	}
	if keeper != nil {
		token, cfg.CasinoToken = keeper.token, keeper.openAccount
	}
	return load.OpenSeats(context.WithoutCancel(ctx), r.client, token, count, cfg)
}

func (r *run) workload(group uint64, seats []load.Seat, game string) load.Config {
	return load.Config{
		OutlastCasino: true,
		Outlast:       time.Duration(r.cfg.Scenario.Heal.Within),
		Client:        r.access, Seats: seats, Game: game, StakeMinor: r.cfg.StakeMinor, Rounds: 1 << 30, Seed: r.cfg.Seed + group,
		OperatorToken: r.paymentToken(), TopUpMinor: r.funds(), Think: time.Duration(r.cfg.Scenario.Load.Think),
		Record: r.recordPlay,
	}
}

// recordPlay adds a player's operation to the meter and the history.
func (r *run) recordPlay(rec history.Record) {
	r.meter.record(rec)
	r.record(rec)
}

// recordSetup adds an operation of the runner, such as funding a wallet, to the history.
// It bypasses the meter, so that the steady state cannot hold before anyone plays.
func (r *run) recordSetup(rec history.Record) {
	r.walletShards.Store(rec.Wallet, rec.Shard)
	if rec.Kind == history.KindDeposit {
		r.funded.Store(rec.Wallet, nil)
	}
	r.record(rec)
}

func (r *run) record(rec history.Record) {
	r.out.Write(rec)
	r.written.Add(1)
}
