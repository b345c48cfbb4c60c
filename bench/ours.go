package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/edgereel/edgereel/chaos/trio"
)

const childOurs = "child-ours"

// defaultShards is the number of shards of a new cluster with three regions.
const defaultShards = 12

// ours runs three complete Edgereel nodes and the clients in one child process.
type ours struct{ store string }

func (s ours) turn(ctx context.Context, o *options, dir string) (Sample, error) {
	self, err := os.Executable()
	if err != nil {
		return Sample{}, err
	}
	cmd := exec.CommandContext(ctx, self, childOurs, "--store", s.store, "--clients", strconv.Itoa(o.clients),
		"--seconds", strconv.FormatFloat(o.seconds, 'f', -1, 64), "--data", dir)
	var failed strings.Builder
	cmd.Stderr = &failed
	out, err := cmd.Output()
	if err != nil {
		return Sample{}, fmt.Errorf("measure Edgereel: %w: %s", err, failed.String())
	}
	var r trio.ConsensusReport
	if err := json.Unmarshal(out, &r); err != nil {
		return Sample{}, fmt.Errorf("read Edgereel's results: %w", err)
	}
	return Sample{OpsPerS: r.OpsPerS, P50MS: r.P50MS, P99MS: r.P99MS, CPUUSPerOp: r.CPUUSPerOp}, nil
}

// oursChild measures once and prints the report.
func oursChild(args []string) error {
	var cfg trio.ConsensusConfig
	flags := flag.NewFlagSet(childOurs, flag.ContinueOnError)
	flags.StringVar(&cfg.Store, "store", "", "")
	flags.IntVar(&cfg.Clients, "clients", 1, "")
	seconds := flags.Float64("seconds", 1, "")
	flags.StringVar(&cfg.Parent, "data", "", "")
	if err := flags.Parse(args); err != nil {
		return err
	}
	cfg.Shards, cfg.Duration, cfg.WarmUp, cfg.CPU = defaultShards, time.Duration(*seconds*float64(time.Second)), warmUp, ownCPU
	defer trio.Threads(cfg.Clients)()
	report, err := trio.Consensus(context.Background(), cfg)
	if err != nil {
		return err
	}
	if report.Verified < report.Operations {
		return errors.New("fewer operations were verified than acknowledged")
	}
	return json.NewEncoder(os.Stdout).Encode(report)
}
