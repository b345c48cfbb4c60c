package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/brands/brandfile"
)

type operatorShow struct {
	reachFlags
	Operator string `arg:"" optional:"" help:"Operator id (default: that of your token)."`
	Language string `help:"Print the language file for this tag instead of the settings." placeholder:"TAG"`
}

// brandsReport is the --json output of operator list and operator show.
type brandsReport struct {
	Schema    int           `json:"schema"`
	Operators []brandReport `json:"operators"`
}

type brandReport struct {
	Operator               string             `json:"operator"`
	Revision               uint64             `json:"revision"` // 0 if only node.yaml defines the operator
	Jurisdiction           string             `json:"jurisdiction"`
	Profile                *brandfile.Profile `json:"profile"` // in the form that --profile-file reads
	MinCycleMS             int64              `json:"min_cycle_ms"`
	SecondApprover         bool               `json:"second_approver"`
	FrameOrigins           []string           `json:"frame_origins"`
	TimeZone               string             `json:"time_zone"`
	AbandonedAfterMS       int64              `json:"abandoned_after_ms"`        // 0 for never
	RealityCheckIntervalMS int64              `json:"reality_check_interval_ms"` // 0 for none
	HasCatalogue           bool               `json:"has_catalogue"`
	Currencies             []currencyReport   `json:"currencies"` // added currencies, and others with their own range of stakes

	Seamless   bool `json:"seamless,omitempty"`    // true if the casino keeps its players' balances
	OutboxHeld bool `json:"outbox_held,omitempty"` // true if this cluster does not call the casino's wallet until it is resumed

	Languages []string `json:"languages,omitempty"` // the tags of the operator's language files
	Area      string   `json:"area,omitempty"`      // the area that holds its player directory
}

type currencyReport struct {
	Currency      string `json:"currency"`
	Exponent      uint32 `json:"exponent"`
	MinStakeMinor int64  `json:"min_stake_minor"`
	MaxStakeMinor int64  `json:"max_stake_minor"`
}

func newCurrencyReports(b *edgereelv1.Brand) []currencyReport {
	list := []currencyReport{}
	for _, c := range b.GetCurrencies() {
		list = append(list, currencyReport{c.GetCurrency(), c.GetExponent(), c.GetMinStakeMinor(), c.GetMaxStakeMinor()})
	}
	return list
}

func newBrandsReport(brands ...*edgereelv1.Brand) *brandsReport {
	report := &brandsReport{Schema: 1, Operators: []brandReport{}}
	for _, b := range brands {
		report.Operators = append(report.Operators, brandReport{
			Operator: b.GetOperator(), Revision: b.GetRevision(), Jurisdiction: b.GetJurisdiction(), Profile: brandfile.ProfileOf(b.GetProfile()),
			MinCycleMS: b.GetMinCycleMs(), SecondApprover: b.GetSecondApprover(), FrameOrigins: append([]string{}, b.GetFrameOrigins()...),
			TimeZone: b.GetTimeZone(), AbandonedAfterMS: b.GetAbandonedAfterMs(), RealityCheckIntervalMS: b.GetRealityCheckIntervalMs(),
			HasCatalogue: b.GetHasCatalogue(), Currencies: newCurrencyReports(b), Seamless: b.GetSeamless(), OutboxHeld: b.GetOutboxHeld(),
			Languages: b.GetLanguages(), Area: b.GetArea(),
		})
	}
	return report
}

func (*operatorShow) Help() string {
	return `With --language, it prints the texts that players read in that language, as the JSON that
edgereel operator set --language-file accepts. Untranslated texts are in English, so the
output is also the template for a new language.

Exit codes: 0 shown, 1 rejected, 2 usage.

Examples:
  edgereel operator show
  edgereel operator show demo --json
  edgereel operator show demo --language pt > pt.json`
}

// Run shows one operator.
func (o *operatorShow) Run(ctx context.Context, std *streams) error {
	file, c, err := o.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	if o.Language != "" {
		return o.printLanguage(ctx, std.out, c.Operator(file.OperatorToken))
	}
	brand, err := c.Operator(file.OperatorToken).Brand(ctx, o.Operator)
	if err != nil {
		return err
	}
	if o.JSON {
		return printJSON(std.out, newBrandsReport(brand))
	}
	return printBrand(std.out, brand)
}

// describeCatalogue counts a catalogue's games, and names the paused ones.
func describeCatalogue(c *edgereelv1.Catalogue) string {
	var paused []string
	for _, g := range c.GetGames() {
		if g.GetPaused() {
			paused = append(paused, g.GetGame())
		}
	}
	if len(paused) == 0 {
		return fmt.Sprint(len(c.GetGames()))
	}
	return fmt.Sprintf("%d (paused: %s)", len(c.GetGames()), strings.Join(paused, ", "))
}

func printBrand(out io.Writer, b *edgereelv1.Brand) error {
	interval := func(ms int64, unset string) string {
		if ms == 0 {
			return unset
		}
		return (time.Duration(ms) * time.Millisecond).String()
	}
	games := "all (no catalogue)"
	if b.GetHasCatalogue() {
		games = describeCatalogue(b.GetCatalogue())
	}
	for _, row := range [][2]any{
		{"operator", b.GetOperator()},
		{"revision", b.GetRevision()},
		{"jurisdiction", b.GetJurisdiction()},
		{"games", games},
		{"minimum cycle", interval(b.GetMinCycleMs(), "none")},
		{"second approver", b.GetSecondApprover()},
		{"frame origins", cmp.Or(strings.Join(b.GetFrameOrigins(), " "), "none")},
		{"time zone", b.GetTimeZone()},
		{"abandoned after", interval(b.GetAbandonedAfterMs(), "never")},
		{"reality check", interval(b.GetRealityCheckIntervalMs(), "none")},
	} {
		fmt.Fprintf(out, "%-16s %v\n", row[0], row[1])
	}
	if b.GetArea() != "" {
		fmt.Fprintf(out, "%-16s %s\n", "area", b.GetArea())
	}
	if len(b.GetLanguages()) > 0 {
		fmt.Fprintf(out, "%-16s %s\n", "language files", languageList(b))
	}
	if b.GetSeamless() {
		fmt.Fprintf(out, "%-16s seamless: the casino keeps the balances\n", "wallet")
	}
	if b.GetOutboxHeld() {
		fmt.Fprintf(out, "%-16s held: no bets are taken until `edgereel operator set %s --resume-outbox`\n", "outbox", b.GetOperator())
	}
	for _, c := range newCurrencyReports(b) {
		fmt.Fprintf(out, "%-16s %s to %s\n", "stakes", amount(c.MinStakeMinor, c.Exponent, c.Currency), amount(c.MaxStakeMinor, c.Exponent, c.Currency))
	}
	if b.GetProfile() == nil {
		return nil
	}
	fmt.Fprintln(out)
	return brandfile.WriteYAML(out, map[string]any{"profile": brandfile.ProfileOf(b.GetProfile())})
}

type operatorList struct{ reachFlags }

func (*operatorList) Help() string {
	return `An operator's token sees only that operator.

Exit codes: 0 listed, 1 rejected, 2 usage.

Examples:
  edgereel operator list
  edgereel operator list --json`
}

// Run lists the operators.
func (o *operatorList) Run(ctx context.Context, std *streams) error {
	file, c, err := o.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	brands, err := c.Operator(file.OperatorToken).Brands(ctx)
	if err != nil {
		return err
	}
	if o.JSON {
		return printJSON(std.out, newBrandsReport(brands...))
	}
	table := tabwriter.NewWriter(std.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "OPERATOR\tREVISION\tJURISDICTION\tPROFILE\tGAMES\tTIME ZONE")
	for _, b := range brands {
		games := "all"
		if b.GetHasCatalogue() {
			games = "catalogue"
		}
		fmt.Fprintf(table, "%s\t%d\t%s\t%s\t%s\t%s\n", b.GetOperator(), b.GetRevision(), b.GetJurisdiction(), cmp.Or(b.GetProfile().GetName(), "none"), games, b.GetTimeZone())
	}
	return table.Flush()
}
