package load

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/sockets"
)

const (
	defaultArrivals = 50
	sampleInterval  = 100 * time.Millisecond
	// admissionWait is how long a new player keeps trying while the nodes are too busy.
	admissionWait = 2 * time.Minute
)

// ClientsConfig describes how the players of RunClients connect.
type ClientsConfig struct {
	// ArrivalsPerSecond is the rate at which players start. The default is 50.
	ArrivalsPerSecond int
	// Arrived, if not nil, is closed once every player has a game session or has stopped.
	// It is closed at the latest when RunClients returns.
	Arrived chan<- struct{}
	// NewHTTP opens the transport of a player. The default is that of client.New.
	NewHTTP func(player int) (*transport.HTTPClient, error)
}

// Clients holds the facts about a run of RunClients that its history lacks.
type Clients struct {
	// Wallets lists the wallet of every player, including those who never played.
	Wallets []string `json:"wallets"`
	// ArrivedNS is when the last player had arrived, in Unix nanoseconds.
	ArrivedNS int64 `json:"arrived_ns"`
	// GaveUp counts the players who stopped with an error.
	GaveUp int `json:"gave_up"`
	// Handshakes has an entry for each tenth of a second in which the totals changed.
	Handshakes []Handshakes `json:"handshakes"`
}

// Handshakes counts the connections that all players had started at a time, including
// those that failed.
type Handshakes struct {
	AtNS int64  `json:"at_ns"`
	QUIC uint64 `json:"quic"`
	TCP  uint64 `json:"tcp"`
}

// RunClients is like Run, but each player has their own client and socket. The players
// arrive and leave gradually, and each pause is drawn from 50% to 150% of cfg.Think.
// cfg.Client.HTTP is not used. The result is valid even if there is an error.
func RunClients(ctx context.Context, cfg Config, how ClientsConfig) (*Clients, error) {
	result := &Clients{}
	arrived := sync.OnceFunc(func() {
		if result.ArrivedNS = time.Now().UnixNano(); how.Arrived != nil {
			close(how.Arrived)
		}
	})
	defer arrived()
	w, err := newWorkload(cfg)
	if err != nil {
		return result, err
	}
	if how.NewHTTP == nil {
		how.NewHTTP = func(int) (*transport.HTTPClient, error) {
			return sockets.NewHTTPClient(ctx, transport.HTTPConfig{Roots: cfg.Client.CA, Now: cfg.Client.Now})
		}
	}
	interval := time.Second / time.Duration(cmp.Or(how.ArrivalsPerSecond, defaultArrivals))
	transports := make([]atomic.Pointer[transport.HTTPClient], len(cfg.Seats))
	errs := make([]error, len(cfg.Seats))
	var arriving, players sync.WaitGroup
	arriving.Add(len(cfg.Seats))
	for i, seat := range cfg.Seats {
		result.Wallets = append(result.Wallets, seat.Wallet)
		players.Go(func() {
			seated := sync.OnceFunc(arriving.Done)
			defer seated()
			if !wait.For(ctx, time.Duration(i)*interval) {
				return
			}
			own, err := how.NewHTTP(i)
			if err == nil {
				transports[i].Store(own)
				err = w.playAlone(ctx, i, own, seated)
			}
			if err != nil {
				errs[i] = fmt.Errorf("player %s: %w", seat.Player, err)
			}
		})
	}
	playing, finished := context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		defer finished()
		arriving.Wait()
		runtime.GC() // A collection stalls all players at once, so it should not fall into the fault.
		arrived()
		players.Wait()
	}()
	for wait.For(playing, sampleInterval) {
		result.sample(transports)
	}
	result.sample(transports)
	errs = slices.DeleteFunc(errs, func(err error) bool { return err == nil })
	if result.GaveUp = len(errs); result.GaveUp > 0 {
		err = fmt.Errorf("%d of %d players stopped, such as %w", result.GaveUp, len(cfg.Seats), errs[0])
	}
	return result, errors.Join(err, w.close())
}

// playAlone runs one player on a client of their own.
func (w *workload) playAlone(ctx context.Context, number int, own client.HTTP, seated func()) error {
	cfg := w.cfg.Client
	cfg.HTTP = own
	c, err := client.New(context.WithoutCancel(ctx), cfg)
	if err != nil {
		return errors.Join(err, own.Close())
	}
	p := w.player(number, c)
	p.alone, p.seated = true, seated
	return errors.Join(p.run(ctx), c.Close())
}

func (c *Clients) sample(transports []atomic.Pointer[transport.HTTPClient]) {
	var sum Handshakes
	for i := range transports {
		if t := transports[i].Load(); t != nil {
			overQUIC, overTCP := t.Handshakes()
			sum.QUIC, sum.TCP = sum.QUIC+overQUIC, sum.TCP+overTCP
		}
	}
	sum.AtNS = time.Now().UnixNano()
	if last := c.before(sum.AtNS); sum.QUIC != last.QUIC || sum.TCP != last.TCP {
		c.Handshakes = append(c.Handshakes, sum)
	}
}

// before returns the last totals that were sampled before a time.
func (c *Clients) before(atNS int64) Handshakes {
	i, _ := slices.BinarySearchFunc(c.Handshakes, atNS, func(h Handshakes, at int64) int { return cmp.Compare(h.AtNS, at) })
	if i == 0 {
		return Handshakes{}
	}
	return c.Handshakes[i-1]
}
