package main

import (
	"fmt"
	"io"
	"runtime"
	"strings"
	"text/tabwriter"
)

// RoundsReport is the result of the rounds command.
type RoundsReport struct {
	Schema  int     `json:"schema"`
	Players int     `json:"players"`
	Rounds  int     `json:"rounds"`
	Seconds float64 `json:"seconds"`
	CPUs    int     `json:"cpus"`
	// Sides are Edgereel and slotopol.
	Sides [2]RoundsSide `json:"sides"`
	// Ratio is Edgereel's median throughput divided by slotopol's. The two systems are
	// measured alternately, and RatioByRound holds the throughput ratio of each pair
	// of measurements.
	Ratio        float64   `json:"ratio"`
	RatioByRound []float64 `json:"ratio_by_round"`
}

// RoundsSide holds the measurements of one system under test. Each field of Median is
// the median of that field over all samples.
type RoundsSide struct {
	Name    string         `json:"name"`
	Samples []RoundsSample `json:"samples"`
	Median  RoundsSample   `json:"median"`
}

// RoundsSample is one measurement of one system. CPU times are per game round.
type RoundsSample struct {
	RoundsPerS        float64 `json:"rounds_per_s"`
	P50MS             float64 `json:"p50_ms"`
	P99MS             float64 `json:"p99_ms"`
	ServersUSPerRound float64 `json:"servers_us_per_round"`
	PlayersUSPerRound float64 `json:"players_us_per_round"`
}

func newRoundsReport(o *roundsOptions) *RoundsReport {
	return &RoundsReport{
		Schema: 1, Players: o.clients, Rounds: o.rounds, Seconds: o.seconds, CPUs: runtime.NumCPU(),
		Sides: [2]RoundsSide{{Name: "edgereel"}, {Name: "slotopol"}},
	}
}

func (s *RoundsSide) add(x Sample) {
	s.Samples = append(s.Samples, RoundsSample{
		RoundsPerS: x.OpsPerS, P50MS: x.P50MS, P99MS: x.P99MS, ServersUSPerRound: x.ServerUSPerOp, PlayersUSPerRound: x.CPUUSPerOp - x.ServerUSPerOp,
	})
}

func (r *RoundsReport) conclude() {
	for i := range r.Sides {
		s := &r.Sides[i]
		pick := func(of func(RoundsSample) float64) float64 { return medianOf(s.Samples, of) }
		s.Median = RoundsSample{
			RoundsPerS: pick(func(x RoundsSample) float64 { return x.RoundsPerS }),
			P50MS:      pick(func(x RoundsSample) float64 { return x.P50MS }), P99MS: pick(func(x RoundsSample) float64 { return x.P99MS }),
			ServersUSPerRound: pick(func(x RoundsSample) float64 { return x.ServersUSPerRound }),
			PlayersUSPerRound: pick(func(x RoundsSample) float64 { return x.PlayersUSPerRound }),
		}
	}
	ours, theirs := &r.Sides[0], &r.Sides[1]
	r.Ratio = ours.Median.RoundsPerS / theirs.Median.RoundsPerS
	for i := range ours.Samples {
		r.RatioByRound = append(r.RatioByRound, ours.Samples[i].RoundsPerS/theirs.Samples[i].RoundsPerS)
	}
}

func (r *RoundsReport) print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SIDE\tROUNDS_PER_S\tP50_MS\tP99_MS\tSERVERS_US_PER_ROUND\tPLAYERS_US_PER_ROUND")
	for _, s := range r.Sides {
		fmt.Fprintf(table, "%s\t%.0f\t%.2f\t%.2f\t%.0f\t%.0f\n", s.Name, s.Median.RoundsPerS, s.Median.P50MS, s.Median.P99MS, s.Median.ServersUSPerRound, s.Median.PlayersUSPerRound)
	}
	if err := table.Flush(); err != nil {
		return err
	}
	var each []string
	for _, v := range r.RatioByRound {
		each = append(each, fmt.Sprintf("%.2f", v))
	}
	_, err := fmt.Fprintf(out, "\nEdgereel plays %.2f x the rounds of slotopol (by round: %s).\nMedians of %d rounds of %g s with %d players on %d CPUs.\n",
		r.Ratio, strings.Join(each, " "), r.Rounds, r.Seconds, r.Players, r.CPUs)
	return err
}
