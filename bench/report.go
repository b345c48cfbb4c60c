package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/edgereel/edgereel/internal/stats"
)

// Report is the result of a comparison.
type Report struct {
	Schema  int     `json:"schema"`
	Clients int     `json:"clients"`
	Rounds  int     `json:"rounds"`
	Seconds float64 `json:"seconds"`
	CPUs    int     `json:"cpus"`
	// Floor holds the machine's raw disk and network latencies, measured once before
	// the comparison and once after it.
	Floor  []*Floor `json:"floor"`
	Sides  []*Side  `json:"sides"`
	Ratios []Ratio  `json:"ratios"`
}

// Side holds the measurements of one system under test. Each field of Median is the
// median of that field over all samples, so Median need not equal any one sample.
type Side struct {
	Name    string   `json:"name"`
	What    string   `json:"what"`
	Samples []Sample `json:"samples"`
	Median  Sample   `json:"median"`
	// Absent explains why the system was not measured.
	Absent string `json:"absent,omitempty"`
}

// Ratio holds Edgereel's results divided by those of another system. OpsPerS has one
// throughput ratio per benchmark round, and Median is the median of these ratios.
type Ratio struct {
	Ours     string    `json:"ours"`
	Peer     string    `json:"peer"`
	OpsPerS  []float64 `json:"ops_per_s"`
	Median   float64   `json:"median"`
	P50      float64   `json:"p50"` // median ratio of the p50 latencies
	CPUPerOp float64   `json:"cpu_per_op"`
}

// compare measures the selected systems in turn, and repeats that o.rounds times.
func compare(ctx context.Context, o *options, dir string) (*Report, error) {
	r := &Report{Schema: 1, Clients: o.clients, Rounds: o.rounds, Seconds: o.seconds, CPUs: runtime.NumCPU()}
	wanted := strings.Split(o.sides, ",")
	for _, n := range named {
		if o.sides == "" || slices.Contains(wanted, n.name) {
			r.Sides = append(r.Sides, &Side{Name: n.name, What: n.what})
		}
	}
	if o.sides != "" && len(r.Sides) != len(wanted) {
		return nil, fmt.Errorf("--sides: choose from %s", strings.Join(sideNames(), ", "))
	}
	defer endSides(r)
	floor := func() error {
		f, err := measureFloor(ctx, min(o.duration()/4, time.Second), dir)
		r.Floor = append(r.Floor, f)
		return err
	}
	if err := floor(); err != nil {
		return nil, err
	}
	for round := range o.rounds {
		for _, s := range r.Sides {
			if s.Absent != "" {
				continue
			}
			sample, err := sideNamed(s.Name).turn(ctx, o, dir)
			switch {
			case errors.Is(err, errAbsent):
				s.Absent, s.Samples = err.Error(), nil
				fmt.Fprintf(o.reportEvery, "%-12s %s\n", s.Name, s.Absent)
				continue
			case err != nil:
				return nil, fmt.Errorf("round %d, %s: %w", round+1, s.Name, err)
			}
			s.Samples = append(s.Samples, sample)
			fmt.Fprintf(o.reportEvery, "round %d  %-12s %8.0f/s  p50 %.2f ms  p99 %.2f ms  %.1f us\n",
				round+1, s.Name, sample.OpsPerS, sample.P50MS, sample.P99MS, sample.CPUUSPerOp)
		}
	}
	if err := floor(); err != nil {
		return nil, err
	}
	r.conclude()
	return r, nil
}

func sideNamed(name string) side {
	for _, n := range named {
		if n.name == name {
			return n.side
		}
	}
	return nil
}

// endSides closes the systems under test that keep state between measurements.
func endSides(r *Report) {
	for _, s := range r.Sides {
		if c, ok := sideNamed(s.Name).(io.Closer); ok {
			_ = c.Close() // its files are removed with the temporary directory
		}
	}
}

func (r *Report) conclude() {
	for _, s := range r.Sides {
		pick := func(of func(Sample) float64) float64 { return medianOf(s.Samples, of) }
		s.Median = Sample{
			OpsPerS: pick(func(x Sample) float64 { return x.OpsPerS }), P50MS: pick(func(x Sample) float64 { return x.P50MS }),
			P99MS: pick(func(x Sample) float64 { return x.P99MS }), CPUUSPerOp: pick(func(x Sample) float64 { return x.CPUUSPerOp }),
			ServerUSPerOp: pick(func(x Sample) float64 { return x.ServerUSPerOp }),
		}
	}
	for _, ours := range r.Sides {
		for _, peer := range r.Sides {
			if !isOurs(ours.Name) || isOurs(peer.Name) || len(ours.Samples) == 0 || len(peer.Samples) == 0 {
				continue
			}
			r.Ratios = append(r.Ratios, ratio(ours, peer))
		}
	}
}

func isOurs(name string) bool { _, ok := sideNamed(name).(ours); return ok }

func ratio(a, b *Side) Ratio {
	x := Ratio{Ours: a.Name, Peer: b.Name}
	var p50, cpu []float64
	for i := range min(len(a.Samples), len(b.Samples)) {
		x.OpsPerS = append(x.OpsPerS, a.Samples[i].OpsPerS/b.Samples[i].OpsPerS)
		p50 = append(p50, a.Samples[i].P50MS/b.Samples[i].P50MS)
		cpu = append(cpu, a.Samples[i].CPUUSPerOp/b.Samples[i].CPUUSPerOp)
	}
	x.Median, x.P50, x.CPUPerOp = stats.Median(x.OpsPerS), stats.Median(p50), stats.Median(cpu)
	return x
}

// medianOf returns the median of one field of the samples.
func medianOf[T any](samples []T, of func(T) float64) float64 {
	var all []float64
	for _, x := range samples {
		all = append(all, of(x))
	}
	return stats.Median(all)
}

func (r *Report) print(out io.Writer) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "SIDE\tOPS_PER_S\tP50_MS\tP99_MS\tCPU_US_PER_OP\tSERVER_US_PER_OP\t")
	for _, s := range r.Sides {
		if s.Absent != "" {
			fmt.Fprintf(table, "%s\t%s\n", s.Name, s.Absent)
			continue
		}
		servers := "-"
		if s.Median.ServerUSPerOp > 0 {
			servers = fmt.Sprintf("%.1f", s.Median.ServerUSPerOp)
		}
		fmt.Fprintf(table, "%s\t%.0f\t%.2f\t%.2f\t%.1f\t%s\t\n", s.Name, s.Median.OpsPerS, s.Median.P50MS, s.Median.P99MS, s.Median.CPUUSPerOp, servers)
	}
	if len(r.Ratios) > 0 {
		fmt.Fprintln(table, "\nOURS\tOVER\tOPS_PER_S\tP50\tCPU_PER_OP\tBY ROUND")
	}
	for _, x := range r.Ratios {
		var rounds []string
		for _, v := range x.OpsPerS {
			rounds = append(rounds, fmt.Sprintf("%.1f", v))
		}
		fmt.Fprintf(table, "%s\t%s\t%.1f x\t%.2f x\t%.3f x\t%s\n", x.Ours, x.Peer, x.Median, x.P50, x.CPUPerOp, strings.Join(rounds, " "))
	}
	if err := table.Flush(); err != nil {
		return err
	}
	for i, f := range r.Floor {
		fmt.Fprintf(out, "%s this machine %s: sync p50 %.2f ms, p99 %.2f ms; UDP round trip %.0f us; call over QUIC %.0f us, %.0f us of CPU time\n",
			[]string{"\nFloor of", "Floor of"}[min(i, 1)], []string{"before", "after"}[min(i, 1)], f.SyncP50MS, f.SyncP99MS, f.UDPP50US, f.CallP50US, f.CallCPUUS)
	}
	_, err := fmt.Fprintf(out, "\nMedians of %d rounds of %g s with %d clients on %d CPUs.\n", r.Rounds, r.Seconds, r.Clients, r.CPUs)
	return err
}
