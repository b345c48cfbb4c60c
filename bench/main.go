// Command bench compares Edgereel with etcd, PostgreSQL and slotopol/server. The
// systems take turns on one machine with the same number of clients. It is a separate
// module so that the product does not depend on them.
//
//	cd bench && go run . --rounds 5 --seconds 3
//	cd bench && go run . --clients 1
//	cd bench && go run . --sides bolt,segments,etcd-put --json
//	cd bench && go run . rounds --edgereel FILE --slotopol FILE
//
// README.md describes each system's workload and what is measured.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"
)

// options are the flags.
type options struct {
	clients     int
	rounds      int
	seconds     float64
	sides       string
	data        string
	asJSON      bool
	etcdConns   int
	pgConns     int
	pgBin       string
	reportEvery io.Writer
	// cpuAt is called at the start and the end of the measured interval.
	cpuAt func(begins bool)
}

func main() {
	// Some measurements run this binary again as a child process. The first argument
	// then selects the child's entry point.
	if len(os.Args) > 1 {
		if run, ok := children[os.Args[1]]; ok {
			if err := run(os.Args[2:]); err != nil {
				fmt.Fprintln(os.Stderr, err)
				os.Exit(1)
			}
			return
		}
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	command, args := run, os.Args[1:]
	if len(args) > 0 && args[0] == commandRounds {
		command, args = rounds, args[1:]
	}
	if err := command(ctx, args, os.Stdout, os.Stderr); err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "bench: "+err.Error())
		os.Exit(1)
	}
}

// children maps the first argument of a child process to its entry point.
var children = map[string]func([]string) error{
	childOurs: oursChild, childMember: memberChild, childDirect: directChild,
}

func parse(args []string, errs io.Writer) (options, error) {
	var o options
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	flags.SetOutput(errs)
	flags.IntVar(&o.clients, "clients", 1024, "number of concurrent clients, each with one operation in flight")
	flags.IntVar(&o.rounds, "rounds", 3, "number of rounds; each system gets one turn per round")
	flags.Float64Var(&o.seconds, "seconds", 3, "how long a turn is measured")
	flags.StringVar(&o.sides, "sides", "", "comma-separated systems to measure (default all): "+strings.Join(sideNames(), ", "))
	flags.StringVar(&o.data, "data", "", "directory for temporary files, which must be on a real disk (default: the system's temporary directory)")
	flags.BoolVar(&o.asJSON, "json", false, "print JSON")
	flags.IntVar(&o.etcdConns, "etcd-conns", 16, "connections the etcd clients share")
	flags.IntVar(&o.pgConns, "pg-conns", 64, "connections the PostgreSQL clients share, as behind a pooler")
	flags.StringVar(&o.pgBin, "pg-bin", "", "directory of the PostgreSQL 15 binaries (default: detect it)")
	if err := flags.Parse(args); err != nil {
		return o, err
	}
	switch {
	case flags.NArg() > 0:
		return o, fmt.Errorf("%q is not a flag; see --help", flags.Arg(0))
	case o.clients < 1 || o.clients > 100_000 || o.rounds < 1 || o.rounds > 1000 || o.seconds <= 0 || o.seconds > 3600:
		return o, errors.New("--clients, --rounds and --seconds must be positive; at most 100000, 1000 and 3600")
	case o.etcdConns < 1 || o.pgConns < 1:
		return o, errors.New("--etcd-conns and --pg-conns must be at least 1")
	}
	o.reportEvery = errs
	return o, nil
}

func (o *options) duration() time.Duration { return time.Duration(o.seconds * float64(time.Second)) }

func run(ctx context.Context, args []string, out, errs io.Writer) error {
	o, err := parse(args, errs)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp(o.data, "edgereel-peers-*")
	if err != nil {
		return fmt.Errorf("create a temporary directory: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }()
	// If the benchmark runs as root, PostgreSQL runs as another user, who needs access
	// to this directory.
	if err := os.Chmod(dir, 0o755); err != nil { //nolint:gosec // nothing secret is in it
		return fmt.Errorf("make the temporary directory accessible: %w", err)
	}
	report, err := compare(ctx, &o, dir)
	if err != nil {
		return err
	}
	if o.asJSON {
		return printJSON(out, report)
	}
	return report.print(out)
}

func printJSON(out io.Writer, report any) error {
	text, err := json.MarshalIndent(report, "", "  ")
	if err != nil {
		return err
	}
	_, err = fmt.Fprintln(out, string(text))
	return err
}
