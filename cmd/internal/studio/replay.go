package studio

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/audit/roundproof"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/internal/textfile"
)

// Replay holds the flags of `edgereel studio replay`.
type Replay struct {
	Module string `help:"The module the round was played with. A built-in game needs none." placeholder:"M.wasm" type:"existingfile"`
	Record string `help:"The round's record, as ledger export-round --json prints it; - is standard input." placeholder:"FILE" xor:"record"`
	Seed   string `help:"The seed in hexadecimal, if the record was exported before it was revealed." placeholder:"HEX"`
	JSON   bool   `help:"Print JSON, see docs/cli-json.md."`
}

// Signed describes the checkpoint of a proof.
type Signed struct {
	Origin string `json:"origin"` // cluster/shard/epoch
	Size   int64  `json:"size"`   // the number of records that the checkpoint covers
	Signer string `json:"signer"` // the name of the key, which is cluster/node
}

// ReplayReport is what --json prints.
type ReplayReport struct {
	Schema        int          `json:"schema"`
	Round         string       `json:"round"`
	ModuleDigest  string       `json:"module_digest"`
	Mode          string       `json:"mode"`
	StakeMinor    int64        `json:"stake_minor"`
	WinMinor      int64        `json:"win_minor"`
	Same          bool         `json:"same"`           // whether the replay matches the record bit for bit
	Problem       string       `json:"problem"`        // the first difference, with step, field and both values
	SeedFirst     bool         `json:"seed_first"`     // whether the commitment precedes the session's client seed in the ledger
	SeedProblem   string       `json:"seed_problem"`   // why seed_first is false
	Sealed        bool         `json:"sealed"`         // the seed is not revealed, so nothing was compared and same is false
	SeedDiscarded bool         `json:"seed_discarded"` // a recovery ended the session, so it stays sealed until a takeover or round reveal
	Resolution    string       `json:"resolution"`     // refund, pay_win_so_far, play_on or empty
	PaidMinor     int64        `json:"paid_minor"`     // what the ledger paid, according to the record
	Steps         []ReplayStep `json:"steps"`
	WinFraction   int64        `json:"win_fraction,omitempty"` // win beyond win_minor, over 8799558768000000
	Signed        *Signed      `json:"signed,omitempty"`       // only with round verify --keys: the checkpoint that includes the round
	CostMinor     *int64       `json:"cost_minor,omitempty"`   // only with round verify, unless the record is unsigned: what the ledger debited
	Verdict       string       `json:"verdict,omitempty"`      // only with round verify: fair, consistent, incomplete or unfair
	Checks        []RoundCheck `json:"checks,omitempty"`       // only with round verify: what the verdict rests on

	Jackpot *record.Jackpot `json:"jackpot,omitempty"` // the recorded draw, if the round took part in a pool
}

// ReplayStep is the result of replaying one step.
type ReplayStep struct {
	Action       string       `json:"action"`
	WinMinor     int64        `json:"win_minor"`
	Closed       bool         `json:"closed"`
	State        string       `json:"state"`
	Fuel         int64        `json:"fuel"`
	DrawsDigest  string       `json:"draws_digest"`
	Draws        []ReplayDraw `json:"draws"`
	Presentation []byte       `json:"presentation"` // base64
	Incident     string       `json:"incident,omitempty"`
	WinFraction  int64        `json:"win_fraction,omitempty"` // win beyond win_minor, over 8799558768000000
}

// ReplayDraw is one random draw: a value below a bound, and how many random words were
// discarded to avoid bias.
type ReplayDraw struct {
	Bound   uint32 `json:"bound"`
	Value   uint32 `json:"value"`
	Rejects uint32 `json:"rejects"`
}

func (*Replay) Help() string {
	return `Replays a recorded round offline from its revealed seed, and compares the draws,
win, state and presentation of every step bit for bit. On a mismatch, it prints
the first step and field that differ, with both values.

Export the record with ledger export-round --json, or fetch it from the cluster with
--round. A seed is revealed when its session is closed or expires.

Exit codes: 0 identical, 10 different, 11 the seed awaits round reveal or this binary
is too old to judge, 12 the seed is still sealed, 1 any other error.

Examples:
  edgereel ledger export-round 0cb30b8a8b7d663d33639ba1b41011ae-41 --json > round.json
  edgereel studio replay --module game.wasm --record round.json
  edgereel studio replay --module game.wasm --round 0cb30b8a8b7d663d33639ba1b41011ae-41`
}

// maxRecordBytes limits a round's record or proof.
const maxRecordBytes = 256 << 20

// ReadText reads the file that --record names. If the name is "-", it uses the given reader instead.
func (p *Replay) ReadText(in io.Reader) ([]byte, error) {
	if p.Record != "-" {
		f, err := os.Open(p.Record)
		if err != nil {
			return nil, fmt.Errorf("open the record: %w", err)
		}
		defer func() { _ = f.Close() }() // only read
		in = f
	}
	text, err := textfile.ReadUpTo(in, maxRecordBytes)
	if err != nil {
		return nil, fmt.Errorf("read the record: %w", err)
	}
	return text, nil
}

// Read is like ReadText, and parses the record.
func (p *Replay) Read(in io.Reader) (*record.Round, error) {
	raw, err := p.ReadText(in)
	if err != nil {
		return nil, err
	}
	r, err := record.Parse(raw)
	switch {
	case err != nil && roundproof.Is(raw):
		return nil, fmt.Errorf("%w: %s is a proof, so check it with edgereel round verify --keys FILE", ErrFlag, p.Record)
	case err != nil:
		return nil, fmt.Errorf("%s: %w", p.Record, err)
	}
	return r, nil
}

// BuiltInModule returns the built-in module with the given digest, or nil.
func BuiltInModule(digest string) []byte {
	for _, g := range games.All() {
		if digestText(sha256.Sum256(g.Wasm)) == digest {
			return g.Wasm
		}
	}
	return nil
}

// loadModule loads --module, or else the built-in game with the given digest. The game is nil if
// there is neither.
func (p *Replay) loadModule(ctx context.Context, digest string) (gamelogic.Game, io.Closer, error) {
	if p.Module != "" {
		return load(ctx, p.Module)
	}
	if wasm := BuiltInModule(digest); wasm != nil {
		f := gameFile{path: digest, digest: sha256.Sum256(wasm), content: wasm}
		return f.load(ctx)
	}
	return nil, closing(func() error { return nil }), nil
}

// judge adds the module and --seed to the evidence, and replays the round.
func (p *Replay) judge(ctx context.Context, e fairness.Evidence) (*ReplayReport, *fairness.Report, error) {
	r := e.Round
	// A verdict is about the seed that the ledger revealed, if there is one.
	if p.Seed != "" && (len(e.Records) == 0 || r.Seed == "") {
		r.Seed = strings.ToLower(p.Seed)
	}
	m, host, err := p.loadModule(ctx, r.ModuleDigest)
	if err != nil {
		return nil, nil, err
	}
	e.Game = m
	judged := fairness.Judge(ctx, e)
	if err := errors.Join(host.Close(), ctx.Err()); err != nil {
		return nil, nil, err
	}
	if errors.Is(judged.ReplayErr, record.ErrTooOld) || len(e.Records) == 0 && errors.Is(judged.ReplayErr, record.ErrRecord) {
		return nil, nil, judged.ReplayErr
	}
	report := newReplayReport(r, judged.Replayed)
	var costMinor int64
	if m != nil {
		mode, _ := m.Manifest().Mode(r.Mode)
		costMinor, _ = mode.CostMinor(r.StakeMinor) // the replay reports a wrong mode or stake
		report.ModuleDigest = digestText(m.Digest())
	}
	report.Resolution, report.PaidMinor = r.ResolutionName(), r.Paid(costMinor)
	if report.Same = judged.ReplayErr == nil; !report.Same {
		report.Problem = strings.TrimPrefix(judged.ReplayErr.Error(), "record: ")
	}
	report.Sealed = errors.Is(judged.ReplayErr, record.ErrSealed)
	if report.SeedDiscarded = report.Sealed && r.SeedDiscarded; report.SeedDiscarded {
		report.Problem = "a recovery of the cluster ended its session without revealing the seed"
	}
	if report.SeedFirst = judged.OrderErr == nil; !report.SeedFirst {
		report.SeedProblem = strings.TrimPrefix(judged.OrderErr.Error(), "record: ")
	}
	return report, judged, nil
}

// Do replays the recorded round and prints whether the results match.
func (p *Replay) Do(ctx context.Context, out io.Writer, r *record.Round) error {
	if p.Module == "" && BuiltInModule(r.ModuleDigest) == nil {
		return fmt.Errorf("%w: the module %.64q is not built in, so pass its file with --module", ErrFlag, r.ModuleDigest)
	}
	report, _, err := p.judge(ctx, fairness.Evidence{Round: r})
	if err != nil {
		return err
	}
	if p.JSON {
		err = printJSON(out, report)
	} else {
		report.printSteps(out)
		_, err = fmt.Fprintln(out, report.comparison())
	}
	switch {
	case err != nil:
		return err
	case report.SeedDiscarded:
		return ErrUnproved
	case report.Sealed:
		return ErrNotYet
	case !report.Same:
		return ErrNo
	}
	return nil
}

func newReplayReport(r *record.Round, list []record.Replayed) *ReplayReport {
	report := &ReplayReport{Schema: 1, Round: r.Round, Mode: r.Mode, StakeMinor: r.StakeMinor, Steps: []ReplayStep{}, Jackpot: r.Jackpot}
	var total gamelogic.Step
	for _, x := range list {
		s := ReplayStep{
			Action: x.Action, WinMinor: x.WinMinor, WinFraction: x.WinFraction, Closed: x.Closed, State: hex.EncodeToString(x.State), Fuel: x.Fuel,
			DrawsDigest: digestText(x.DrawsDigest), Draws: []ReplayDraw{}, Presentation: x.Presentation, Incident: string(x.Incident),
		}
		for _, d := range x.Draws {
			s.Draws = append(s.Draws, ReplayDraw{d.Bound, d.Value, d.Rejects})
		}
		total.AddWin(x.WinMinor, x.WinFraction)
		report.Steps = append(report.Steps, s)
	}
	report.WinMinor, report.WinFraction = total.WonMinor, total.WonFraction
	return report
}

func (r *ReplayReport) printSteps(out io.Writer) {
	fmt.Fprintf(out, "round      %s, mode %s, stake %d\nmodule     %s\n", oneLine(r.Round), oneLine(r.Mode), r.StakeMinor, oneLine(r.ModuleDigest))
	for i, s := range r.Steps {
		fmt.Fprintf(out, "step %-5d %s: win %s, closed %t, %d fuel, presentation of %d bytes\n",
			i+1, s.Action, AmountText(s.WinMinor, s.WinFraction), s.Closed, s.Fuel, len(s.Presentation))
		if s.Incident != "" {
			fmt.Fprintf(out, "           the incident %s\n", s.Incident)
		}
		for k, d := range s.Draws {
			rejected := ""
			if d.Rejects > 0 {
				rejected = fmt.Sprintf(", %d words rejected", d.Rejects)
			}
			fmt.Fprintf(out, "  draw %-4d %d of %d%s\n", k, d.Value, d.Bound, rejected)
		}
		if s.State != "" {
			fmt.Fprintf(out, "  state     %s\n", s.State)
		}
	}
	if r.Jackpot != nil {
		fmt.Fprintf(out, "jackpot    %s\n", r.Jackpot)
	}
	if r.Resolution != "" {
		fmt.Fprintf(out, "resolution %s, paid %d\n", oneLine(r.Resolution), r.PaidMinor)
	}
}

func (r *ReplayReport) comparison() string {
	switch {
	case r.SeedDiscarded:
		return "The round cannot be verified: " + r.Problem + ". After a takeover, export it again once the cluster has run for 30 seconds; " +
			"otherwise see edgereel round reveal --help."
	case r.Sealed:
		return "The round cannot be verified yet: " + r.Problem + "."
	case !r.Same:
		return "The round is NOT the same: " + r.Problem
	case r.WinFraction != 0:
		return fmt.Sprintf("The round is the same, bit for bit: its steps won %s, and the record says that %d was paid. The wallet carries fractions until they are whole.",
			AmountText(r.WinMinor, r.WinFraction), r.PaidMinor)
	case r.PaidMinor != r.WinMinor:
		return fmt.Sprintf("The round is the same, bit for bit: its steps won %d, and the record says that %d was paid.", r.WinMinor, r.PaidMinor)
	}
	return fmt.Sprintf("The round is the same, bit for bit: it pays %d.", r.WinMinor)
}
