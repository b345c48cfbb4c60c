package studio

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
	"github.com/edgereel/edgereel/internal/termtext"
)

// field is one top-level field of a presentation.
type field struct {
	name  string
	value json.RawMessage
}

// fieldsOf returns a presentation's fields in order, or false if it is not a JSON
// object.
func fieldsOf(presentation []byte) ([]field, bool) {
	d := json.NewDecoder(bytes.NewReader(presentation))
	if token, err := d.Token(); err != nil || token != json.Delim('{') {
		return nil, false
	}
	var fields []field
	for d.More() {
		token, err := d.Token()
		name, ok := token.(string)
		var value json.RawMessage
		if err != nil || !ok || d.Decode(&value) != nil {
			return nil, false
		}
		fields = append(fields, field{name, value})
	}
	return fields, true
}

// text returns a string or list of strings without quotes, and any other value as
// JSON.
func (f field) text() string {
	var s string
	var list []string
	switch {
	case json.Unmarshal(f.value, &s) == nil:
		return s
	case json.Unmarshal(f.value, &list) == nil:
		return strings.Join(list, " ")
	}
	return string(f.value)
}

func (f field) nothing() bool {
	return slices.Contains([]string{`0`, `"0"`, `""`, `false`, `null`, `[]`, `{}`}, string(f.value))
}

// show plays a round and prints it. If the module fails, the error says how to repeat the round.
func (g *tryGame) show(ctx context.Context, round uint64) error {
	g.x.p.end()
	err := g.showSteps(ctx, round)
	if modulesFault(err) {
		return &roundError{err, g.command()}
	}
	if err == nil && g.x.until.search() && !g.x.JSON {
		_, err = fmt.Fprintf(g.x.c.Out, "To repeat the round: %s\n", g.command())
	}
	return err
}

// command returns the command that repeats the latest round.
func (g *tryGame) command() string { return repeater{g.x.Module, g.x.JSON}.command(g.latest.String()) }

func (g *tryGame) showSteps(ctx context.Context, round uint64) error {
	if g.x.JSON {
		return g.round(ctx, round, g.decide, func(p played) error { return printJSON(g.x.c.Out, g.report(round, p)) })
	}
	mode, _ := g.m.Manifest().Mode(g.mode)
	costMinor, costFraction, err := g.m.Manifest().Cost(mode, g.stakeMinor)
	if err != nil {
		return err
	}
	title := fmt.Sprintf("round %d of seed %d", round, g.x.Seed)
	if s := g.x.script; s != nil {
		if title = "repeated round"; len(s.State) > 0 {
			title += fmt.Sprintf(", from state %x", s.State)
		}
	}
	fmt.Fprintf(g.x.c.Out, "%s: %s %s, mode %s, stake %d, cost %s\n",
		title, g.m.Manifest().ID, g.m.Manifest().Release, g.mode, g.stakeMinor, AmountText(costMinor, costFraction))
	if unit := g.m.Manifest().UnitStake; unit != 0 && unit != g.stakeMinor {
		fmt.Fprintf(g.x.c.Out, "amounts in the presentation are for the unit stake of %d\n", unit)
	}
	var last played
	err = g.round(ctx, round, g.decide, func(p played) error {
		last = p
		return g.print(p)
	})
	if err != nil {
		return err
	}
	won := gamelogic.ExactAmount(last.won())
	_, err = fmt.Fprintf(g.x.c.Out, "closed: won %s, %s × the stake, %s × the cost\n",
		AmountText(last.won()), times(won, big.NewRat(g.stakeMinor, 1)), times(won, gamelogic.ExactAmount(costMinor, costFraction)))
	return err
}

// decide prompts the user in an interactive session, and otherwise follows --choice or
// the declared strategy.
func (g *tryGame) decide(ctx context.Context, st gamelogic.Step, offered []string) (string, uint32, error) {
	action, choice, err := g.declared(ctx, st, offered)
	if err != nil || !g.x.c.Terminal || g.x.JSON || g.x.Watch != "" || g.foundFailure {
		return action, choice, err
	}
	if slices.ContainsFunc(offered, func(name string) bool { _, ok := g.x.choices[name]; return ok }) {
		return action, choice, nil
	}
	a, _ := g.m.Manifest().Action(action)
	for len(offered) > 1 || a.Choices > 1 {
		fmt.Fprintf(g.x.c.Out, "which of %s? Enter takes %s: ", g.offers(offered), answer(action, choice))
		if !g.x.lines.Scan() {
			return action, choice, errors.Join(g.x.lines.Err(), ctx.Err())
		}
		text := strings.TrimSpace(g.x.lines.Text())
		if text == "" {
			break
		}
		if name, n, ok := g.parseChoice(text, offered); ok {
			return name, n, nil
		}
		fmt.Fprintf(g.x.c.Out, "%q is none of them\n", text)
	}
	return action, choice, nil
}

// parseChoice parses ACTION or ACTION=N. It also accepts a bare N if only one action
// is offered.
func (g *tryGame) parseChoice(text string, offered []string) (string, uint32, bool) {
	name, number, some := strings.Cut(text, "=")
	if _, err := strconv.ParseUint(text, 10, 32); err == nil && len(offered) == 1 {
		name, number, some = offered[0], text, true
	}
	n, err := strconv.ParseUint(number, 10, 32)
	a, ok := g.m.Manifest().Action(name)
	if some && err != nil || !ok || !slices.Contains(offered, name) || a.CheckChoice(uint32(n)) != nil {
		return "", 0, false
	}
	return name, uint32(n), true
}

// offers lists actions with their choices.
func (g *tryGame) offers(actions []string) string {
	var out []string
	for _, name := range actions {
		if a, _ := g.m.Manifest().Action(name); a.Choices > 1 {
			name = fmt.Sprintf("%s=0…%d", name, a.Choices-1)
		}
		out = append(out, name)
	}
	return strings.Join(out, ", ")
}

func answer(action string, choice uint32) string {
	return roundscript.Step{Action: action, Choice: choice}.Move()
}

func (g *tryGame) print(p played) error {
	if p.st.Action == "" {
		return nil
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "step %d: %s\n", p.step, answer(p.st.Action, p.st.Choice))
	var draws []string
	for _, d := range p.draws {
		draws = append(draws, fmt.Sprintf("%d of %d", d.Value, d.Bound))
	}
	if len(draws) > 0 {
		fmt.Fprintf(&b, "  draws  %s\n", strings.Join(draws, ", "))
	}
	if p.err != nil { // the command prints the error when it exits
		_, err := g.x.c.Out.Write(b.Bytes())
		return err
	}
	present(&b, p.out.Presentation)
	fmt.Fprintf(&b, "  win    %s (%s × the stake)\n", AmountText(p.out.WinMinor, p.out.WinFraction),
		times(gamelogic.ExactAmount(p.out.WinMinor, p.out.WinFraction), big.NewRat(g.stakeMinor, 1)))
	if len(p.out.NextActions) > 0 {
		fmt.Fprintf(&b, "  next   %s\n", g.offers(p.out.NextActions))
	}
	if len(p.out.State) > 0 {
		fmt.Fprintf(&b, "  state  %s (%d bytes)\n", hex.EncodeToString(p.out.State), len(p.out.State))
	}
	fmt.Fprintf(&b, "  fuel   %d\n", p.out.Fuel)
	_, err := g.x.c.Out.Write(b.Bytes())
	return err
}

// present prints a presentation, and formats the fields that it recognizes.
func present(w io.Writer, presentation []byte) {
	if len(presentation) == 0 {
		return
	}
	fields, ok := fieldsOf(presentation)
	if !ok {
		if json.Valid(presentation) {
			fmt.Fprintf(w, "  shown  %s\n", termtext.Line(string(presentation)))
			return
		}
		fmt.Fprintf(w, "  shown  %s\n", hex.EncodeToString(presentation))
		return
	}
	presentScreen(w, fields)
}

// presentScreen prints the fields of a step or of one of its falls.
func presentScreen(w io.Writer, all []field) {
	grid, fields := takeGrid(all)
	if grid != nil {
		grid.print(w)
	}
	var rest []string
	for _, f := range fields {
		var list []json.RawMessage
		var ways uint64
		switch {
		case f.name == "ways" && json.Unmarshal(f.value, &ways) == nil:
			fmt.Fprintf(w, "  ways   %d\n", ways)
		case f.name == "meters" && printMeters(w, f.value):
		case (f.name == "wins" || f.name == "lines") && json.Unmarshal(f.value, &list) == nil:
			for _, win := range list {
				fmt.Fprintf(w, "  pays   %s\n", termtext.Line(flat(win)))
			}
		case f.name == "falls" && json.Unmarshal(f.value, &list) == nil:
			for i, fall := range list {
				fmt.Fprintf(w, "  fall   %d\n", i+1)
				presentFall(w, fall, all)
			}
		case f.name == "feature":
			fmt.Fprintf(w, "  shows  %s\n", termtext.Line(f.text()))
		case f.name != "v" && f.name != "win":
			rest = append(rest, f.name+" "+flat(f.value))
		}
	}
	if len(rest) > 0 {
		fmt.Fprintf(w, "  shown  %s\n", termtext.Line(strings.Join(rest, ", ")))
	}
}

// presentFall prints a screen that follows in a step. It has the step's sideways reel and held cells.
func presentFall(w io.Writer, fall json.RawMessage, step []field) {
	fields, ok := fieldsOf(fall)
	if !ok {
		present(w, fall)
		return
	}
	for _, f := range step {
		if f.name == "top_reel" || f.name == "held" {
			fields = append(fields, f)
		}
	}
	presentScreen(w, fields)
}

// printMeters prints a list of meters. If the list has another shape, it prints nothing and returns false.
func printMeters(w io.Writer, list json.RawMessage) bool {
	type meter struct {
		Name  string      `json:"name"`
		Value json.Number `json:"value"`
		Max   json.Number `json:"max"`
	}
	var meters []meter
	if json.Unmarshal(list, &meters) != nil || slices.ContainsFunc(meters, func(m meter) bool { return m.Name == "" || m.Value == "" }) {
		return false
	}
	for _, m := range meters {
		fmt.Fprintf(w, "  meter  %s %s", termtext.Line(m.Name), m.Value)
		if m.Max != "" {
			fmt.Fprintf(w, " of %s", m.Max)
		}
		fmt.Fprintln(w)
	}
	return true
}

// flat formats a JSON value for display. An object becomes "name value" pairs, a
// string loses its quotes, and other values stay JSON.
func flat(value json.RawMessage) string {
	if fields, ok := fieldsOf(value); ok {
		var parts []string
		for _, f := range fields {
			parts = append(parts, f.name+" "+flat(f.value))
		}
		return strings.Join(parts, " ")
	}
	var s string
	if json.Unmarshal(value, &s) == nil {
		return s
	}
	return string(value)
}

// tryPresentable encodes a presentation verbatim if it is valid JSON, as null if it is
// empty, and otherwise as a hexadecimal string.
type tryPresentable []byte

// MarshalJSON implements json.Marshaler.
func (p tryPresentable) MarshalJSON() ([]byte, error) {
	switch {
	case len(p) == 0:
		return []byte("null"), nil
	case json.Valid(p):
		return p, nil
	}
	return json.Marshal(hex.EncodeToString(p))
}

func (g *tryGame) report(round uint64, p played) *TryReport {
	r := &TryReport{
		Schema: 1, ModuleDigest: digestText(g.m.Digest()), Mode: g.mode, StakeMinor: g.stakeMinor, Seed: g.x.Seed, Round: round,
		Step: p.step, Action: p.st.Action, Choice: p.st.Choice, Draws: []TryDraw{}, WinMinor: p.out.WinMinor,
		WinFraction: p.out.WinFraction, Closed: p.out.Closed, Next: []TryAction{}, State: hex.EncodeToString(p.out.State),
		Presentation: p.out.Presentation, Fuel: p.out.Fuel, UnitStake: g.m.Manifest().UnitStake,
	}
	r.WonMinor, r.WonFraction = p.won()
	if p.err != nil {
		r.Incident = incidentText(p.err)
	}
	if modulesFault(p.err) || p.out.Closed && g.x.until.search() {
		r.Repeat = g.command()
	}
	for i, d := range p.draws {
		r.Draws = append(r.Draws, TryDraw{uint32(i), d.Bound, d.Value})
	}
	for _, name := range p.out.NextActions {
		a, _ := g.m.Manifest().Action(name)
		r.Next = append(r.Next, TryAction{name, a.Choices})
	}
	return r
}
