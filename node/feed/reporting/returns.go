package reporting

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"math"
	"math/big"
	"strconv"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases/canary"
	"github.com/edgereel/edgereel/storage/blobs"
)

// bandAlpha bounds the probability that a correct game is outside its band, on each side.
const bandAlpha = 0.005

// GetReturns adds the declared return and the band to each row.
func (r *Relay) GetReturns(ctx context.Context, req *edgereelv1.GetReturnsRequest) (*edgereelv1.GetReturnsResponse, error) {
	res, err := relay(ctx, r, r.service.GetReturns, req)
	for _, row := range res.GetRows() {
		row.Verdict = "unknown"
		for _, release := range r.Registry().Releases(row.GetGame()) {
			if release.Module.String() == row.GetModuleDigest() {
				compare(row, release, r.distributionsOf(release)[row.GetMode()])
			}
		}
	}
	return res, err
}

// compare completes a row. distribution may be nil.
func compare(row *edgereelv1.ReturnRow, release *registry.Release, distribution *canary.Law) {
	row.Version = release.Version
	for _, mode := range release.Modes {
		if declared, ok := new(big.Rat).SetString(mode.RTP); ok && mode.Name == row.GetMode() {
			row.DeclaredRtp = declared.FloatString(6)
		}
	}
	mean, err := strconv.ParseFloat(row.GetMeanRtp(), 64)
	if err != nil || distribution == nil {
		return
	}
	low, high := distribution.OuterBand(uint64(row.GetRounds()), bandAlpha)
	row.BandLow, row.BandHigh = strconv.FormatFloat(low, 'f', 6, 64), strconv.FormatFloat(high, 'f', 6, 64)
	switch {
	case mean < low:
		row.Verdict = "below"
	case mean > high:
		row.Verdict = "above"
	default:
		row.Verdict = "within"
	}
}

func (r *Relay) distributionsOf(release *registry.Release) map[string]*canary.Law {
	key := [2]registry.Digest{release.Report, release.Module}
	if cached, ok := r.distributions.Load(key); ok {
		return cached.(map[string]*canary.Law)
	}
	byMode, err := r.readDistributions(release)
	if err != nil {
		r.Log.Warn("cannot read a game's distribution of wins", "game", release.Game, "version", release.Version, "error", err)
		return nil
	}
	r.distributions.Store(key, byMode)
	return byMode
}

func (r *Relay) readDistributions(release *registry.Release) (map[string]*canary.Law, error) {
	if !release.Report.IsZero() && r.Blobs != nil {
		report, err := r.Blobs.Read(blobs.Digest(release.Report))
		if err != nil {
			return nil, err
		}
		return canary.Laws(report)
	}
	for _, game := range games.All() {
		if sha256.Sum256(game.Wasm) == release.Module {
			return builtInDistributions(game.Par)
		}
	}
	return nil, nil
}

// builtInDistributions reads the PAR sheet of a built-in game, which has no release check.
func builtInDistributions(parSheet []byte) (map[string]*canary.Law, error) {
	var sheet struct {
		Modes []struct {
			Name  string  `json:"name"`
			Best  float64 `json:"rtp_optimal,string"`
			Worst float64 `json:"rtp_worst,string"`
			Wins  []struct {
				Probability float64 `json:"probability,string"`
				Share       float64 `json:"rtp_share,string"`
			} `json:"wins"`
		} `json:"modes"`
	}
	if err := json.Unmarshal(parSheet, &sheet); err != nil {
		return nil, err
	}
	const costMinor = 1e9
	byMode := map[string]*canary.Law{}
	for _, mode := range sheet.Modes {
		wins := &gate.Distribution{CostMinor: costMinor, Merged: true}
		for _, class := range mode.Wins {
			if class.Probability > 0 {
				wins.Points = append(wins.Points, gate.Point{WinMinor: int64(math.Round(costMinor * class.Share / class.Probability)), Probability: class.Probability})
			}
		}
		distribution, err := canary.NewLaw(mode.Name, wins)
		if err != nil {
			return nil, err
		}
		if mode.Best != 0 {
			distribution.Worst, distribution.Best = mode.Worst, mode.Best
		}
		byMode[mode.Name] = distribution
	}
	return byMode, nil
}
