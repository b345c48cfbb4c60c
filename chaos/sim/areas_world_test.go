package sim

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/load"
	"github.com/edgereel/edgereel/chaos/internal/scale"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/gateway"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport/simnet/continents"
)

const areaGame = "comet-spins"

// areaWorld is a cluster whose nodes have default settings.
type areaWorld struct {
	*Cluster
	t   *testing.T
	ctx context.Context
	// running has the goroutines that play until ctx is done.
	running sync.WaitGroup

	mu      sync.Mutex
	clients []*client.Client
}

func inBubble(t *testing.T, test func(*testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		defer func() { <-time.After(Settle) }()
		test(t)
	})
}

func withWorld(t *testing.T, cfg ClusterConfig, test func(*areaWorld)) {
	t.Helper()
	cfg.Dir, cfg.Raft, cfg.SegmentRecords = t.TempDir(), config.Raft{HeartbeatMS: cfg.Heartbeat.Milliseconds(), DiskTimeoutMS: 20_000}, cmp.Or(cfg.SegmentRecords, 4096)
	c, err := NewCluster(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	w := &areaWorld{Cluster: c, t: t, ctx: ctx}
	defer func() {
		cancel()
		w.running.Wait()
		for _, reach := range w.clients {
			_ = reach.Close()
		}
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}()
	w.await("every node has the newest registry", func() error {
		for _, m := range c.members {
			if !m.Node.RegistryActivated() {
				return fmt.Errorf("%s has not", m.Name)
			}
		}
		return nil
	})
	test(w)
}

func (w *areaWorld) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *areaWorld) await(what string, holds func() error) {
	w.t.Helper()
	if err := w.until(w.ctx, time.Minute, holds); err != nil {
		w.t.Fatalf("%s: %v", what, err)
	}
}

// connect returns a client in a region. It knows the named nodes, or else all.
func (w *areaWorld) connect(region string, only ...string) *client.Client {
	w.t.Helper()
	link, err := w.clientTransport(fmt.Sprint("client-", w.visitors.serial.Add(1)), region)
	w.must(err)
	nodes := slices.DeleteFunc(w.clientNodes(), func(n client.Node) bool { return len(only) > 0 && !slices.Contains(only, n.Name) })
	reach, err := client.New(w.ctx, client.Config{Nodes: nodes, HTTP: link})
	w.must(err)
	w.mu.Lock()
	defer w.mu.Unlock()
	w.clients = append(w.clients, reach)
	return reach
}

func (w *areaWorld) admin() scale.Admin {
	return scale.Admin{Client: w.connect("eu-west"), Token: w.operatorToken, Nodes: []string{w.members[0].Name}}
}

// cutOff cuts every link between the given areas and any other, or heals those links.
func (w *areaWorld) cutOff(cut bool, areas ...int) {
	var hosts []string
	for host := range w.regionOf.Range {
		hosts = append(hosts, fmt.Sprint(host))
	}
	for _, a := range hosts {
		for _, b := range hosts {
			from, _ := continents.Locate(w.regionOfHost(a))
			switch to, _ := continents.Locate(w.regionOfHost(b)); {
			case from == to || !slices.Contains(areas, from) && !slices.Contains(areas, to):
			case cut:
				w.network.Cut(a, b)
			default:
				w.network.Heal(a, b)
			}
		}
	}
}

// checkAreas fails unless every shard has three voters in the area of its home, every node agrees
// with that placement, and the registry's voters are in the given number of areas.
func (w *areaWorld) checkAreas(shards, registryAreas int) {
	w.t.Helper()
	node, err := w.connect("eu-west").Node(w.members[0].Name, w.operatorToken)
	w.must(err)
	res, err := node.GetPlacement(w.ctx, &edgereelv1.GetPlacementRequest{})
	w.must(err)
	p, areaOf := res.GetPlacement(), map[string]string{}
	for _, h := range p.GetHosts() {
		areaOf[h.GetNode()], areaOf[h.GetRegion()] = h.GetArea(), h.GetArea()
	}
	if p.GetSeq() == 0 || len(p.GetShards()) != shards || len(p.GetHosts()) != len(w.members) {
		w.t.Fatalf("the placement is %v, want %d shards on all members", p, shards)
	}
	for _, s := range p.GetShards() {
		area := areaOf[s.GetHomeRegion()]
		if len(s.GetVoters()) != 3 || area != "" && slices.ContainsFunc(s.GetVoters(), func(v string) bool { return areaOf[v] != area }) {
			w.t.Fatalf("%v is not within area %s", s, area)
		}
		w.await("the replicas match the placement", func() error {
			for _, m := range w.members {
				if holds := m.Node.Group(s.GetShard()) != nil; holds != slices.Contains(s.GetVoters(), m.Name) {
					return fmt.Errorf("%s has a replica of %v: %t", m.Name, s, holds)
				}
			}
			return nil
		})
	}
	spread := map[string]bool{}
	for _, voter := range p.GetRegistryVoters() {
		spread[areaOf[voter]] = true
	}
	if len(spread) != registryAreas {
		w.t.Fatalf("the registry has the voters %v, want them in %d areas", p.GetRegistryVoters(), registryAreas)
	}
}

// lobby is a brand's backend and its players' client.
type lobby struct {
	*client.Operator
	w       *areaWorld
	players *client.Client
}

func (w *areaWorld) lobby(brand string, reach *client.Client) lobby {
	w.t.Helper()
	issuer, err := w.made.Tokens()
	w.must(err)
	text, err := issuer.Operator(brand, gateway.AllRoles(), provision.CertificateLife)
	w.must(err)
	return lobby{reach.Operator(text), w, reach}
}

func (l lobby) open(player, home string) (*edgereelv1.OpenWalletResponse, error) {
	return l.OpenWallet(l.w.ctx, &edgereelv1.OpenWalletRequest{Player: player, Currency: currency, HomeRegion: home})
}

// seat opens and funds a player's wallet, launches a game, and plays one round.
func (l lobby) seat(player, home string) (wallet string, _ *client.Session, _ error) {
	ctx := l.w.ctx
	opened, err := l.open(player, home)
	if err != nil {
		return "", nil, fmt.Errorf("open the wallet of %s: %w", player, err)
	}
	wallet = opened.GetWallet().GetWallet()
	if err := load.Deposit(ctx, l.Operator, wallet, player, currency, fundsMinor); err != nil {
		return "", nil, fmt.Errorf("fund %s: %w", player, err)
	}
	launched, err := l.Launch(ctx, &edgereelv1.LaunchRequest{Player: player, Currency: currency, Game: areaGame, Mode: "real"})
	if err != nil {
		return "", nil, fmt.Errorf("launch for %s: %w", player, err)
	}
	_, code, _ := strings.Cut(launched.GetUrl(), "#code=")
	access, err := l.players.Redeem(ctx, code, "redeemed-by-the-player-"+player)
	if err != nil {
		return "", nil, fmt.Errorf("redeem for %s: %w", player, err)
	}
	session, err := l.players.Player(access.GetToken(), wallet).Sit(ctx, areaGame, player)
	if err == nil {
		err = nextStep(ctx, session)
	}
	if err != nil {
		return "", nil, fmt.Errorf("play as %s: %w", player, err)
	}
	return wallet, session, nil
}

func nextStep(ctx context.Context, s *client.Session) (err error) {
	switch {
	case s.Pending():
		_, err = s.Settle(ctx)
	case s.OpenRound() != nil:
		_, err = s.Play(ctx, client.Bet{Action: 1})
	default:
		_, err = s.Play(ctx, client.Bet{Mode: "base", StakeMinor: stakeMinor})
	}
	return err
}

func (l lobby) exclude(player string) error {
	_, err := l.BlockPlayer(l.w.ctx, &edgereelv1.BlockPlayerRequest{Player: player, Key: player, Person: "support", Reason: "asked", SelfExclusion: true})
	return err
}

// visit makes each kind of call that needs no other area, for a new player in the default home.
func (l lobby) visit(player string) error {
	ctx := l.w.ctx
	wallet, session, err := l.seat(player, "")
	if err != nil {
		return err
	}
	if _, err := l.Launch(ctx, &edgereelv1.LaunchRequest{Player: player, Currency: currency, Game: areaGame, Mode: "demo"}); err != nil {
		return fmt.Errorf("launch a demo for %s: %w", player, err)
	}
	if _, err := l.IssuePlayerToken(ctx, &edgereelv1.IssuePlayerTokenRequest{Wallet: wallet, Player: player, TtlSeconds: 60}); err != nil {
		return fmt.Errorf("issue a token for %s: %w", player, err)
	}
	if _, err := l.Withdraw(ctx, &edgereelv1.WithdrawRequest{Wallet: wallet, TransactionId: "out", AmountMinor: 1, Currency: currency}); err != nil {
		return fmt.Errorf("pay %s out: %w", player, err)
	}
	if err := l.exclude(player); err != nil {
		return fmt.Errorf("exclude %s: %w", player, err)
	}
	if err := nextStep(ctx, session); client.EffectOf(err) != client.NotApplied {
		return fmt.Errorf("the excluded %s plays on: %w", player, err)
	}
	return l.checkExcluded(player, wallet)
}

// checkExcluded returns an error unless the directory has the player's wallet and self-exclusion.
func (l lobby) checkExcluded(player, wallet string) error {
	listed, err := l.ListBlocks(l.w.ctx, player)
	if err != nil || len(listed.GetBlocks()) != 1 || !slices.Equal(listed.GetWallets(), []string{wallet}) {
		return fmt.Errorf("the blocks of %s are %v, want one and wallet %s: %w", player, listed, wallet, err)
	}
	return nil
}
