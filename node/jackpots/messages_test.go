package jackpots

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// reportsOf returns the reports of shards that have all contributed to 40 pots of each brand, and paid from them.
func reportsOf(shards, brands int) (reports []wallet.JackpotReport) {
	random := rand.New(rand.NewPCG(1, 2))
	for shard := range uint32(shards) {
		r := wallet.JackpotReport{Cluster: "prod", Shard: shard + 1}
		for i := range 40 * brands {
			r.Counters = append(r.Counters, wallet.PotCounter{
				Pot:         wallet.PotID{Operator: fmt.Sprintf("brand-%03d", i/40), Pool: fmt.Sprint("daily-drop-", i%40/4), Currency: "EUR", Tier: fmt.Sprint("tier-", i%4)},
				Contributed: wallet.PotAmount{Minor: random.Int64N(1e8), Micros: random.Int64N(1e6)},
				PaidMinor:   random.Int64N(1e8), PaidToMinor: random.Int64N(1e9), LastNumber: random.Uint64N(1e4),
			})
		}
		reports = append(reports, r)
	}
	return reports
}

func TestServeReports_CompressesOnlyForCallersThatAsk(t *testing.T) {
	want := reportsOf(2, 10)
	s := New(Config{Reports: func() []wallet.JackpotReport { return want }})
	for request, isPlain := range map[string]bool{"null": true, `{"accepts_zstd":true}`: false} {
		body, err := s.ServeEncodedReports([]byte(request))
		if err != nil {
			t.Fatal(err)
		}
		var got []wallet.JackpotReport
		if err := decode(body, &got); err != nil || json.Valid(body) != isPlain || !reflect.DeepEqual(got, want) {
			t.Errorf("%s gets %.100q: %v", request, body, err)
		}
	}
}

// After the loss of a region, a voter leads half of the shards.
func TestMessages_Hold20000Pots(t *testing.T) {
	tier.CI(t)
	reports := reportsOf(12, 500)
	book, _, err := jackpot.Book{Cluster: "prod"}.Read(reports...)
	if err != nil {
		t.Fatal(err)
	}
	for name, reply := range map[string]any{"the reports of six shards": reports[:6], "the book": book} {
		plain, _ := encoding{}.encode(reply)
		body, err := encoding{AcceptsZstd: true}.encode(reply)
		if t.Logf("%s: %d bytes instead of %d", name, len(body), len(plain)); err != nil || len(body) > meshcall.MaxBytes {
			t.Errorf("%s: %d bytes, %v", name, len(body), err)
		}
	}
}
