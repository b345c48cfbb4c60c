package cli

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/edgereel/edgereel/audit/verify"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/studio"
	"github.com/edgereel/edgereel/gamelogic/record"
)

type ledgerRound struct {
	reachFlags
	Round      string `arg:"" help:"The round, as play and wallet show print it." placeholder:"WALLET-NUMBER"`
	Proof      bool   `help:"Print a signed proof of a closed round, which round verify checks offline."`
	SaveModule string `help:"Also save the module that played the round. A studio's module needs an auditor of the whole cluster." placeholder:"FILE" type:"path"`
}

func (*ledgerRound) Help() string {
	return `Reads one round from the records of its wallet. It shows the request and outcome of
every step, and the seed if the session is closed. With --json, it prints a record
that round verify can check offline. With --proof, it prints the round's records
with a voter's signature; see docs/data/proofs.md.

Exit codes: 0 found, 10 no such round, 1 its shard is unreachable or the round has
no proof.

Examples:
  edgereel ledger export-round 0cb30b8a8b7d663d33639ba1b41011ae-41
  edgereel ledger export-round 0cb30b8a8b7d663d33639ba1b41011ae-41 --json > round.json
  edgereel ledger export-round 0cb30b8a8b7d663d33639ba1b41011ae-41 --proof > proof.json`
}

// Run exports a round.
func (l *ledgerRound) Run(ctx context.Context, std *streams) error {
	err := l.print(ctx, std.out)
	if err == nil && l.SaveModule != "" {
		_, err = fetchRound(ctx, l.reachFlags, l.Round, l.saveModule)
	}
	if errors.Is(err, verify.ErrNoRound) {
		return &failure{ExitVerdict, err}
	}
	return err
}

func (l *ledgerRound) print(ctx context.Context, out io.Writer) error {
	if l.Proof {
		text, err := fetchRound(ctx, l.reachFlags, l.Round, verify.Proof)
		if err == nil {
			// With the checkpoint's dash escaped, the file is ASCII, which survives a shell that recodes it.
			_, err = out.Write(bytes.ReplaceAll(text, []byte("—"), []byte(`\u2014`)))
		}
		return err
	}
	r, err := fetchRound(ctx, l.reachFlags, l.Round, verify.Round)
	switch {
	case err != nil:
		return err
	case l.JSON:
		return printJSON(out, r)
	}
	return printRound(out, r)
}

// saveModule fetches a round, and writes its module to the file that --save-module names.
func (l *ledgerRound) saveModule(ctx context.Context, cfg verify.Config, ref string) (*record.Round, error) {
	r, err := verify.Round(ctx, cfg, ref)
	if err != nil {
		return nil, err
	}
	partial := l.SaveModule + ".partial-" + rand.Text()
	if wasm := studio.BuiltInModule(r.ModuleDigest); wasm != nil {
		err = os.WriteFile(partial, wasm, 0o600)
	} else {
		err = download(ctx, cfg.Client.Studio(cfg.Token), r.ModuleDigest, partial, nil)
	}
	if call, ok := errors.AsType[*client.Error](err); ok && (call.Code == "unknown_blob" || call.Code == "wrong_role") {
		call.Hint = "Use the token of an auditor of the whole cluster."
	}
	if err != nil {
		_ = os.Remove(partial) // it may not exist
		return nil, fmt.Errorf("the module %s was not saved: %w", r.ModuleDigest, err)
	}
	return r, os.Rename(partial, l.SaveModule)
}

// fetchRound connects to the cluster, and fetches the record or the proof of a round.
func fetchRound[T any](ctx context.Context, r reachFlags, ref string, fetch func(context.Context, verify.Config, string) (T, error)) (round T, err error) {
	c, err := r.connect(ctx, admin.Options{Scope: admin.AllVoters, StatusTimeout: verifyStatusTime})
	if err != nil {
		return round, err
	}
	defer c.Close()
	if err := c.Responded(); err != nil {
		return round, err
	}
	cfg := verify.Config{Client: c.Client, Token: c.Token, CatchUp: 10 * time.Second}
	for _, status := range c.View() {
		cfg.Nodes = append(cfg.Nodes, status.GetNode())
	}
	if round, err = fetch(ctx, cfg, ref); errors.Is(err, verify.ErrShardUnread) {
		err = fmt.Errorf("%w: %s", err, admin.FindMovedShards)
	}
	return round, err
}

func printRound(out io.Writer, r *record.Round) error {
	seed := cmp.Or(r.Seed, "still sealed: it is revealed when the session is closed or expires")
	if r.SeedDiscarded {
		seed = "sealed since the cluster was restored or recovered: see edgereel round reveal --help"
	}
	fmt.Fprintf(out, "round        %s of session %s, game %s\nmodule       %s\nmode         %s, stake %d (amounts are in minor units)\ncommitment   %s\nclient seed  %q\nseed         %s\n",
		r.Round, r.Session, r.Game, r.ModuleDigest, r.Mode, r.StakeMinor, r.Commitment, r.ClientSeed, seed)
	order := fmt.Sprintf("committed at sequence %d, before the session opened at %d", r.CommittedSeq, r.OpenedSeq)
	if err := r.SeedFirst(); err != nil {
		order = strings.TrimPrefix(err.Error(), "record: ")
	}
	fmt.Fprintf(out, "order        %s\n", order)
	for i, s := range r.Steps {
		what := fmt.Sprintf("win %s, closed %t", studio.AmountText(s.WinMinor, s.WinFraction), s.Closed)
		if s.Incident != "" {
			what = "the incident " + s.Incident
		}
		if s.Person != "" {
			what += fmt.Sprintf(" (the declared strategy, for %q)", s.Person)
		}
		fmt.Fprintf(out, "step %-7d action %d, choice %d: %s, %d draws, at sequence %d\n", i+1, s.Action, s.Choice, what, s.Draws, s.ShardSeq)
	}
	if r.Jackpot != nil {
		fmt.Fprintf(out, "jackpot      %s\n", r.Jackpot)
	}
	if name := r.ResolutionName(); name != "" {
		fmt.Fprintf(out, "resolution   %s\n", name)
	}
	paid := fmt.Sprint(r.Paid(0))
	if r.Refunded() && r.PaidMinor == nil {
		paid = "the round's cost"
	}
	_, err := fmt.Fprintf(out, "win          %s, closed %t\npaid         %s\n", studio.AmountText(r.WinMinor, r.WinFraction), r.Closed, paid)
	return err
}

// studioReplay is `edgereel studio replay`. It extends studio.Replay with flags to
// fetch the round from a cluster.
type studioReplay struct {
	studio.Replay
	Cluster string `help:"With --round: cluster file or name (default: $$EDGEREEL_CLUSTER, or else the cluster of the last dev, login or use)." placeholder:"FILE" type:"path"`
	Round   string `help:"Fetch the record of this round from the cluster." placeholder:"WALLET-NUMBER" xor:"record"`
}

// Run replays a round.
func (s *studioReplay) Run(ctx context.Context, std *streams) error {
	r, err := s.find(ctx, std)
	if err != nil {
		return studioFailure(err)
	}
	return studioFailure(s.Do(ctx, std.out, r))
}

func (s *studioReplay) find(ctx context.Context, std *streams) (*record.Round, error) {
	if s.Round == "" && s.Record == "" {
		return nil, &failure{ExitUsage, errors.New("pass a record with --record or a round with --round")}
	}
	if s.Round == "" {
		return s.Read(std.in)
	}
	r, err := fetchRound(ctx, reachFlags{Cluster: s.Cluster}, s.Round, verify.Round)
	if err != nil {
		return nil, fmt.Errorf("fetch the round: %w", err)
	}
	return r, nil
}
