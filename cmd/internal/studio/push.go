package studio

import (
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api/dsse"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/gate"
	"github.com/edgereel/edgereel/gamelogic/meter"
	"github.com/edgereel/edgereel/web/gamerules"
	"github.com/edgereel/edgereel/web/stakeengine"
)

// Parcel is a signed module and PAR sheet with their release metadata, ready to push.
type Parcel struct {
	Pushed  client.Pushed
	Release dsse.Release
	// Notes are lines about the front end for the studio to read.
	Notes []string

	file *gameFile
}

// Close closes the file of a table.
func (p *Parcel) Close() { p.file.close() }

// Pack reads a module and its PAR sheet, takes the release metadata from the manifest,
// and signs them. It fails early on input that a cluster is certain to reject.
// rulesPath and frontEndPath may be empty. The caller must close the parcel.
func Pack(ctx context.Context, modulePath, sheetPath, rulesPath, frontEndPath, studio string, key ed25519.PrivateKey) (_ *Parcel, err error) {
	file, err := openGameFile(ctx, modulePath)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			file.close()
		}
	}()
	sheet, err := readSheet(sheetPath)
	if err != nil {
		return nil, fmt.Errorf("read the PAR sheet: %w", err)
	}
	m, host, err := file.load(ctx)
	if err != nil {
		return nil, err
	}
	man := m.Manifest()
	if err := host.Close(); err != nil {
		return nil, err
	}
	par, err := gate.ParsePAR(sheet)
	if err != nil {
		return nil, fmt.Errorf("%s is not a valid PAR sheet: %w", sheetPath, err)
	}
	if par.ID != man.ID || par.Release != man.Release {
		return nil, fmt.Errorf("%s is the sheet of %s %s, %s is %s %s", sheetPath, par.ID, par.Release, modulePath, man.ID, man.Release)
	}
	if sheet, err = withRules(sheet, rulesPath, man); err != nil {
		return nil, err
	}
	r := dsse.Release{Studio: studio, Game: man.ID, Version: man.Release, Family: man.Family, Variant: man.Variant}
	if !file.isTable() {
		r.MeterVersion = meter.Version
	}
	subject := dsse.Subject{Module: file.digest, ParSheet: sha256.Sum256(sheet)}
	var frontEnd stakeengine.FrontEnd
	if frontEndPath != "" {
		if frontEnd, err = stakeengine.Load(frontEndPath, m, false); err != nil {
			return nil, err
		}
		subject.FrontEnd = sha256.Sum256(frontEnd.Zip)
	}
	envelope, err := dsse.Sign(r, subject, key)
	if err != nil {
		return nil, err
	}
	pushed := client.Pushed{Module: file.content, Envelope: envelope, ParSheet: sheet, FrontEnd: frontEnd.Zip}
	if file.table != nil {
		pushed.ModuleFile = file.table
	}
	return &Parcel{Pushed: pushed, Release: r, Notes: frontEnd.Notes, file: file}, nil
}

func withRules(sheet []byte, rulesPath string, manifest *gamelogic.Manifest) ([]byte, error) {
	if rulesPath == "" {
		return sheet, nil
	}
	rules, err := gamerules.Load(rulesPath, manifest)
	if err != nil {
		return nil, err
	}
	return gamerules.AddToSheet(sheet, rules)
}

// PushProgress prints the progress of a push. It is not safe for concurrent use.
type PushProgress struct {
	Out io.Writer
	// Live redraws a single line. Otherwise PushProgress prints one line per stage,
	// and one a minute during a long check.
	Live bool
	Now  func() time.Time
	// Detachable is set once the check is known to continue without this command.
	Detachable bool

	estimated, overBudget bool
	stage                 string
	told                  time.Time
	open                  bool
}

// Tell handles one progress message from the cluster.
func (p *PushProgress) Tell(m *edgereelv1.PushResponse) {
	now := p.Now()
	p.announce(m.GetCheck())
	every := time.Minute
	if p.Live {
		every = 100 * time.Millisecond
	}
	if m.GetStage() == p.stage && now.Sub(p.told) < every {
		return
	}
	p.stage, p.told = m.GetStage(), now
	words := map[string]string{
		"upload": "upload", "waiting": "all nodes are busy checking other modules; waiting", "admission": "decode, compile, start", "check": "check",
		"interrupted": "check: will resume", "revision": "compare with the checked release",
	}
	text, ok := words[p.stage]
	if !ok {
		text = "check: " + p.stage
	}
	left := TimeLeft(m.GetCheck().GetRemainingMs())
	if p.stage == "upload" && m.GetTotal() >= 16<<20 {
		left = fmt.Sprintf(", %d of %d MiB", m.GetDone()>>20, m.GetTotal()>>20)
	}
	if !p.Live {
		fmt.Fprintln(p.Out, text+left)
		return
	}
	if total := m.GetTotal(); total > 0 {
		share := min(float64(m.GetDone())/float64(total), 1)
		text = fmt.Sprintf("%-22s %s%s %5.1f %%", text, strings.Repeat("=", int(share*20)), strings.Repeat(".", 20-int(share*20)), 100*share)
	}
	fmt.Fprintf(p.Out, "\r\x1b[K%s%s", text, left)
	p.open = true
}

// announce prints the first estimate of a check, and a warning if its budget is too small.
func (p *PushProgress) announce(c *edgereelv1.CheckProgress) {
	p.Detachable = p.Detachable || c != nil
	if c.GetRemainingMs() > 0 && !p.estimated {
		p.estimated = true
		p.End()
		fmt.Fprintf(p.Out, "The check will take about %s on %s, or longer if that node is busy. It continues if you interrupt this command.\n", roundedTime(c.GetRemainingMs()), c.GetNode())
	}
	if c.GetExceedsBudget() && !p.overBudget {
		p.overBudget = true
		p.End()
		fmt.Fprintln(p.Out, "A complete check needs more than the cluster's checks.budget_cpu_seconds, so the release will probably need review.")
	}
}

// TimeLeft returns a suffix such as ", 12 min left", or "" if there is no estimate.
func TimeLeft(remainingMS int64) string {
	if remainingMS <= 0 {
		return ""
	}
	return ", " + roundedTime(remainingMS) + " left"
}

func roundedTime(ms int64) string {
	switch d := time.Duration(ms) * time.Millisecond; {
	case d < 2*time.Minute:
		return fmt.Sprintf("%.0f s", max(d.Seconds(), 1))
	case d < 2*time.Hour:
		return fmt.Sprintf("%.0f min", d.Minutes())
	default:
		return fmt.Sprintf("%.1f h", d.Hours())
	}
}

// End erases the progress line, if one is being redrawn on the terminal.
func (p *PushProgress) End() {
	if p.open {
		fmt.Fprint(p.Out, "\r\x1b[K")
		p.open = false
	}
}
