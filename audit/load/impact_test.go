package load

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/transport"
)

func timedStep(wallet string, callMS, returnMS int64, attempts int) history.Record {
	return history.Record{Kind: history.KindPlay, Effect: history.Applied, Wallet: wallet, CallNS: callMS * 1e6, ReturnNS: returnMS * 1e6, Attempts: attempts}
}

func TestClients_Impact(t *testing.T) {
	c := &Clients{Wallets: []string{"a", "b", "c", "absent"}, ArrivedNS: 5e9, Handshakes: []Handshakes{{1e9, 12, 1}, {10.5e9, 14, 2}, {21e9, 99, 99}}}
	unknown := timedStep("c", 19_000, 22_000, 7) // It counts in full although it outlasts the measured time.
	unknown.Effect = history.Unknown
	records := []history.Record{
		timedStep("a", 1000, 3000, 1), // The players are still arriving.
		timedStep("a", 6000, 6010, 1),
		timedStep("a", 9990, 10_400, 3), // The fault interrupts this call.
		timedStep("a", 15_000, 15_010, 1),
		timedStep("b", 11_000, 11_020, 1),
		timedStep("b", 20_000, 29_000, 9),
		timedStep("stranger", 10_000, 11_000, 9),
		unknown,
	}
	want := Impact{
		Seconds: 10, Before: Waits{1, 10, 10, 10, []float64{10}}, After: Waits{3, 410, 3000, 3000, []float64{20, 410, 3000}}, Unserved: 2,
		QUICPerPlayer: 0.5, TCPPerPlayer: 0.25, CallsPerPlayer: 1, AttemptsPerPlayer: 3, SlowUntilMS: 12_000,
	}
	if got := c.Impact(records, 10e9, 10*time.Second); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got, want := c.PerSecond(records, 9e9, 11.5e9), []Activity{{}, {2, 1, 1, 3}, {0, 0, 1, 1}}; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestClients_OneSlowPlayerInAHundredIsNormal(t *testing.T) {
	c := &Clients{}
	records := []history.Record{timedStep("0", 8000, 9000, 1)}
	for i := range 100 {
		c.Wallets = append(c.Wallets, fmt.Sprint(i))
		records = append(records, timedStep(fmt.Sprint(i), 1000, 4000, 1), timedStep(fmt.Sprint(i), 6000, 6100, 1))
	}
	if got := c.Impact(records, 1e9, 10*time.Second).SlowUntilMS; got != 3000 {
		t.Errorf("calls were slow for %v ms, want 3000", got)
	}
}

func TestRunClients_CountsPlayersWhoCannotConnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, arrived, noSocket := time.Now(), make(chan struct{}), errors.New("no socket")
		c, err := RunClients(t.Context(), Config{Seats: make([]Seat, 51), Game: "g", Rounds: 1}, ClientsConfig{
			Arrived: arrived, NewHTTP: func(int) (*transport.HTTPClient, error) { return nil, noSocket },
		})
		<-arrived
		if !errors.Is(err, noSocket) || c.GaveUp != 51 || c.ArrivedNS != began.Add(time.Second).UnixNano() {
			t.Errorf("%+v, %v", c, err)
		}
	})
}
