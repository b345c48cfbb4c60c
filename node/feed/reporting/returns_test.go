package reporting

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node/registry"
)

// After many rounds the mean is almost normal, so the band must be a little wider than the
// 2.58 standard errors of a 99% interval.
func TestBands_OfBuiltInGames(t *testing.T) {
	const rounds = 100_000_000
	for _, game := range games.All() {
		var sheet struct {
			Modes []struct {
				Name string
				SD   float64 `json:"sd,string"`
			}
		}
		release := &registry.Release{Module: sha256.Sum256(game.Wasm)}
		byMode, err := new(Relay).readDistributions(release)
		if err != nil || json.Unmarshal(game.Par, &sheet) != nil || len(byMode) == 0 {
			t.Fatalf("%s: %d modes, %v", game.ID, len(byMode), err)
		}
		for _, mode := range sheet.Modes {
			d, standardError := byMode[mode.Name], mode.SD/math.Sqrt(rounds)
			for mean, want := range map[float64]string{
				d.Worst - 4*standardError: "below", d.Worst - 2.58*standardError: "within", d.Best + 2.58*standardError: "within", d.Best + 4*standardError: "above",
			} {
				row := &edgereelv1.ReturnRow{Rounds: rounds, MeanRtp: fmt.Sprint(mean)}
				if compare(row, release, d); row.GetVerdict() != want {
					t.Errorf("%s %s: want %s: %v", game.ID, mode.Name, want, row)
				}
			}
			if low, high := d.OuterBand(1, bandAlpha); mode.Name == "base" && !(low == 0 && high > 10) {
				t.Errorf("%s: the band of one round is %v to %v", game.ID, low, high)
			}
		}
	}
}
