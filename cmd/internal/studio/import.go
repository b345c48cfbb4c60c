package studio

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"math/big"
	"os"
	"path/filepath"

	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/table"
	"github.com/edgereel/edgereel/node/config"
)

// ImportTable holds the flags of `edgereel studio import stake-engine`.
type ImportTable struct {
	Dir     string `arg:"" help:"Directory with index.json and the files it names." placeholder:"DIR" type:"existingdir"`
	ID      string `help:"Id of the game, like copper-well." required:""`
	Version string `help:"Version of the release." default:"1.0.0"`
	Name    string `help:"Title of the game; default is the id." placeholder:"TITLE"`
	Family  string `help:"Family this game is a variant of." placeholder:"ID"`
	Variant string `help:"Id of the variant, like rtp-94." placeholder:"ID"`
	Out     string `help:"File to write; default is ID.table." short:"o" placeholder:"FILE" type:"path"`
	Par     string `help:"PAR sheet to write, computed from the weights; default is ID.par.json beside the table." placeholder:"FILE" type:"path"`
	JSON    bool   `help:"Print JSON, see docs/cli-json.md."`

	HoldWins bool `help:"Keep a win in escrow until the action collect, as Stake Engine front ends expect."`
}

// ImportReport is what --json prints.
type ImportReport struct {
	Schema       int            `json:"schema"`
	File         string         `json:"file"`          // the table that was written
	ParSheet     string         `json:"par_sheet"`     // the PAR sheet beside it
	ModuleDigest string         `json:"module_digest"` // SHA-256 of the file: the identity of the game
	Bytes        int64          `json:"bytes"`
	ID           string         `json:"id"`
	Version      string         `json:"version"`
	Source       string         `json:"source"`
	StakeStep    int64          `json:"stake_multiple_minor"` // stakes are multiples of it; 1 with a unit stake
	Modes        []ImportedMode `json:"modes"`
}

// ImportedMode is one bet mode of the table; rtp is a fraction of the cost.
type ImportedMode struct {
	Name         string  `json:"name"`
	CostX100     int64   `json:"cost_x100"`
	Rows         int     `json:"rows"`
	TotalWeight  uint64  `json:"total_weight,string"`
	RTP          float64 `json:"rtp"`
	RTPNum       string  `json:"rtp_num"`
	RTPDen       string  `json:"rtp_den"`
	HitFrequency float64 `json:"hit_frequency"`
	SD           float64 `json:"sd"`
	MaxWinX      float64 `json:"max_win_x"` // per unit of cost

	OriginalName string `json:"original_name,omitempty"` // the name in index.json, if the table records one that differs
}

func (*ImportTable) Help() string {
	return `Converts the output of Stake Engine's math-sdk (index.json, lookup tables with
64-bit weights, and compressed books) into one table file. Every book is checked
against its row. The table can be played, checked, pushed and released like a
module. It is identified by its digest, and the same content produces the same file
with the same release of Edgereel. Keep the file, because a later release may compress
it differently.

A book that is too large for one step becomes a round of several steps. A PAR
sheet, computed from the weights, is written next to the table. It keeps the design
and the rules of an existing sheet.

Pass --hold-wins if the game has a Stake Engine front end. A winning round then
stays open until the page ends it, so that it can resume after a reload.

The table has a unit stake of 100, so it can be played at any stake.

Exit codes: 0 written, 1 invalid content. In that case nothing is written, and
the message names the file and line.

Examples:
  edgereel studio import stake-engine library/publish_files --id copper-well --hold-wins
  edgereel studio import stake-engine publish_files --id copper-well-94 --family copper-well --variant rtp-94 --version 1.1.0`
}

// Do converts Stake Engine output to a table game and prints the report.
func (i *ImportTable) Do(ctx context.Context, out io.Writer, p *Progress) error {
	name, path := cmp.Or(i.Name, i.ID), cmp.Or(i.Out, i.ID+".table")
	sheetPath := cmp.Or(i.Par, filepath.Join(filepath.Dir(path), i.ID+".par.json"))
	if _, err := sheetToUpdate(sheetPath, i.ID); err != nil { // before the table is replaced
		return err
	}
	var current string
	err := table.Import(path, table.ImportConfig{
		Content: cancelableFS{os.DirFS(i.Dir), ctx.Err}, ID: i.ID, Release: i.Version, Name: name, Family: i.Family, Variant: i.Variant,
		UnitStake: true, HoldWins: i.HoldWins,
		Progress: func(mode string, done, total uint64) {
			if mode != current {
				current = mode
				p.begin("books of " + mode)
			}
			p.tell(done, total)
		},
	})
	p.end()
	if err != nil {
		return fmt.Errorf("import %s: %w", i.Dir, err)
	}
	file, err := openGameFile(ctx, path)
	if err != nil {
		return err
	}
	defer file.close()
	g, err := file.tableGame()
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}
	defer g.Close()
	sheet, err := gate.TablePAR(g)
	if err == nil {
		err = writeSheet(sheetPath, sheet, out, p)
	}
	if err != nil {
		return err
	}
	r, err := newImportReport(path, sheetPath, file.size, g)
	if err != nil {
		return err
	}
	if i.JSON {
		return printJSON(out, r)
	}
	return r.print(out)
}

// cancelableFS makes reads fail once stopped returns an error, so that an interrupted
// import removes its unfinished file.
type cancelableFS struct {
	fs.FS
	stopped func() error
}

type cancelableFile struct {
	fs.File
	stopped func() error
}

func (c cancelableFS) Open(name string) (fs.File, error) {
	f, err := c.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return cancelableFile{f, c.stopped}, nil
}

func (c cancelableFile) Read(b []byte) (int, error) {
	if err := c.stopped(); err != nil {
		return 0, err
	}
	return c.File.Read(b)
}

func newImportReport(path, sheet string, size int64, g *table.Game) (*ImportReport, error) {
	m := g.Manifest()
	r := &ImportReport{
		Schema: 1, File: path, ParSheet: sheet, ModuleDigest: digestText(g.Digest()), Bytes: size, ID: m.ID, Version: m.Release,
		Source: g.Source(), StakeStep: m.StakeMultipleMinor,
	}
	for _, x := range m.Modes {
		sum, err := g.Exact(x.Name)
		if err != nil {
			return nil, err
		}
		mode := ImportedMode{
			Name: x.Name, CostX100: x.CostX100, Rows: sum.Rows, TotalWeight: sum.TotalWeight, RTP: *float(sum.RTP),
			HitFrequency: *float(sum.HitFrequency), SD: *root(sum.Variance), MaxWinX: *float(sum.MaxWinX),
		}
		if original := g.OriginalName(x.Name); original != x.Name {
			mode.OriginalName = original
		}
		mode.RTPNum, mode.RTPDen = fraction(sum.RTP)
		r.Modes = append(r.Modes, mode)
	}
	return r, nil
}

func (r *ImportReport) print(out io.Writer) error {
	stakes := "any stake"
	if r.StakeStep > 1 {
		stakes = fmt.Sprintf("stakes in multiples of %d", r.StakeStep)
	}
	_, err := fmt.Fprintf(out, "table      %s, %d bytes\nPAR sheet  %s\nmodule     %s\ngame       %s %s from %s, %s\n",
		r.File, r.Bytes, r.ParSheet, r.ModuleDigest, r.ID, r.Version, r.Source, stakes)
	if r.Bytes > config.DefaultBlobLimitBytes {
		fmt.Fprintf(out, "note       by default, a cluster accepts at most %d GiB: ask its operator to raise limits.max_blob_bytes\n", config.DefaultBlobLimitBytes>>30)
	}
	for _, x := range r.Modes {
		if x.OriginalName != "" {
			x.Name += fmt.Sprintf(" (%q)", x.OriginalName)
		}
		rtp, _ := new(big.Rat).SetString(x.RTPNum + "/" + x.RTPDen)
		fmt.Fprintf(out, "mode       %s: cost %d.%02d×, %d rows, RTP %s %%, hit frequency %.9f, SD %.4f, at most %.2f × the cost\n",
			x.Name, x.CostX100/100, x.CostX100%100, x.Rows, percent(rtp), x.HitFrequency, x.SD, x.MaxWinX)
	}
	return err
}
