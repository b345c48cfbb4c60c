package cli

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/brands/brandfile"
)

// operatorGroup is `edgereel operator`.
type operatorGroup struct {
	Create    operatorCreate `cmd:"" group:"Brands:" help:"Add an operator (a casino brand)."`
	Set       operatorSet    `cmd:"" group:"Brands:" help:"Change an operator's settings."`
	Show      operatorShow   `cmd:"" group:"Brands:" help:"Show an operator's settings."`
	List      operatorList   `cmd:"" group:"Brands:" help:"List the operators."`
	Catalogue catalogueGroup `cmd:"" group:"Brands:" help:"Show or change the games and bets that an operator offers."`
	Jackpots  jackpotsGroup  `cmd:"" group:"Brands:" help:"List and adjust the pots of progressive jackpots."`
	Access    operatorAccess `cmd:"" group:"Brands:" help:"Show or change an operator's signing keys and allowed networks."`

	TestWallet operatorVerify    `cmd:"" group:"Seamless wallets:" help:"Test a casino's wallet server for use as a seamless wallet."`
	Outbox     operatorOutbox    `cmd:"" group:"Seamless wallets:" help:"List the transactions that a casino's wallet has not acknowledged."`
	Settle     operatorSettle    `cmd:"" group:"Seamless wallets:" help:"End an outbox item that cannot be delivered, with two approvers."`
	Reconcile  operatorReconcile `cmd:"" group:"Seamless wallets:" help:"Compare a casino's transaction file with the ledger."`
}

// brandFlags are the flags shared by operator create and operator set.
type brandFlags struct {
	reachFlags
	Operator       string         `arg:"" help:"Operator id."`
	Profile        string         `help:"Built-in jurisdiction profile to enforce: GB, or none." placeholder:"NAME" xor:"profile"`
	ProfileFile    string         `help:"Jurisdiction profile to enforce, in YAML or JSON." placeholder:"FILE" type:"path" xor:"profile"`
	Jurisdiction   *string        `help:"Jurisdiction to record in the ledger." placeholder:"CODE"`
	MinCycleMS     *int64         `name:"min-cycle-ms" help:"Minimum time between two rounds of a wallet." placeholder:"MS"`
	SecondApprover string         `help:"Whether withdrawals and reversals need a second approver: true or false." enum:",true,false" default:"" placeholder:"BOOL"`
	FrameOrigin    []string       `help:"All the origins that may frame the games, '*' for every site and app, or none." placeholder:"URL"`
	TimeZone       *string        `help:"IANA time zone of reports and loss limits." placeholder:"ZONE"`
	AbandonedAfter *time.Duration `help:"Play out a round that is untouched for this long (0: never)." placeholder:"DURATION"`
	RealityCheck   *time.Duration `help:"Time between reality checks (0: as the profile requires)." placeholder:"DURATION"`
	Currency       string         `help:"Currency to add, or whose range of stakes to set." placeholder:"CODE"`
	Decimals       *uint32        `help:"Decimals of a new currency, from 0 to 8. They can never change." placeholder:"N"`
	MinStakeMinor  int64          `help:"Lowest stake in that currency (at first a 100,000th of the highest)." placeholder:"MINOR"`
	MaxStakeMinor  int64          `help:"Highest stake in that currency, in place of the limits in node.yaml." placeholder:"MINOR"`
	Reason         string         `help:"Reason to record in the ledger." required:"" placeholder:"TEXT"`
}

type removalFlag struct {
	AllowRemoval []string `help:"Let the change remove these omitted settings or funded jackpot tiers. The error lists their names." placeholder:"NAME"`
}

type operatorSet struct {
	brandFlags
	languageFlags
	removalFlag
	ResumeOutbox   bool `help:"Let this cluster call a seamless operator's wallet after a restore or a recovery."`
	ResumeJackpots bool `help:"Let the operator's jackpots take rounds after a restore or a recovery."`
}

// operatorReport is the --json output of the commands that change an operator.
type operatorReport struct {
	Schema   int    `json:"schema"`
	Operator string `json:"operator"`
	Shards   int    `json:"shards"` // the number of shards that have the new profile, which is all of them; 0 after a change of a language

	Warnings []string `json:"warnings,omitempty"`
}

const brandExitCodes = `Exit codes: 0 all shards updated, 1 rejected or some shards remain (run it again), 2
usage.`

func (*operatorSet) Help() string {
	return `Changes only the settings that you pass, without a restart. The profile, jurisdiction,
minimum cycle, second approver, currencies and the --resume flags need the admin role. An
operator may change its own other settings. A brand with the jurisdiction TEST can never
become a real one, nor the reverse.

Pass --resume-outbox only after the old cluster has stopped for good, because both would
otherwise take bets; see docs/casino/seamless-wallet.md. Before --resume-jackpots, correct
the pots for prizes that the restore has lost; see docs/casino/promotions.md.

A language file has the texts of the play page and the terms of jackpots. Print one to
translate with edgereel operator show --language. Change one language at a time, without
other settings; see docs/reference/brands.md#languages.

` + brandExitCodes + `

Examples:
  edgereel operator set demo --second-approver true --reason "policy 4"
  edgereel operator set demo --min-cycle-ms 2500 --reason "new licence" --json
  edgereel operator set demo --currency BTC --decimals 8 --max-stake-minor 1000000 --reason "new market"
  edgereel operator set demo --frame-origin https://casino.example --time-zone Europe/Malta --reason "new site"
  edgereel operator set demo --language-file pt.json --reason "new market"
  edgereel operator set acme-se --resume-outbox --reason "restored as prod-2"
  edgereel operator set demo --resume-jackpots --reason "pots reconciled"`
}

// Run changes the operator's profile in every shard.
func (o *operatorSet) Run(ctx context.Context, std *streams) error {
	req, err := o.change()
	if err != nil {
		return err
	}
	req.ResumeOutbox, req.ResumeJackpots = o.ResumeOutbox, o.ResumeJackpots
	if err := o.addTo(req); err != nil {
		return err
	}
	req.AllowRemoval = append(req.AllowRemoval, o.AllowRemoval...)
	if o.ResumeOutbox {
		return o.setBrand(ctx, std, req, "resumed the outbox of")
	}
	return o.setBrand(ctx, std, req, "updated the profile of")
}

// addTo completes a request that has only the settings of the command's own flags.
func (o *brandFlags) addTo(req *edgereelv1.SetBrandRequest) error {
	req.ProfileName, req.Jurisdiction, req.MinCycleMs, req.FrameOrigins, req.TimeZone = o.Profile, o.Jurisdiction, o.MinCycleMS, o.FrameOrigin, o.TimeZone
	if yes, err := strconv.ParseBool(o.SecondApprover); err == nil {
		req.SecondApprover = &yes
	}
	if o.AbandonedAfter != nil {
		req.AbandonedAfterMs = new(o.AbandonedAfter.Milliseconds())
	}
	if o.RealityCheck != nil {
		req.RealityCheckIntervalMs = new(o.RealityCheck.Milliseconds())
	}
	currency := &edgereelv1.BrandCurrency{Currency: o.Currency, Exponent: o.Decimals, MinStakeMinor: o.MinStakeMinor, MaxStakeMinor: o.MaxStakeMinor}
	if o.Currency != "" {
		req.Currencies = append(req.Currencies, currency)
	} else if proto.Size(currency) > 0 {
		return usage("--decimals, --min-stake-minor and --max-stake-minor need --currency")
	}
	if o.ProfileFile != "" {
		file, err := readBrandFile(o.ProfileFile, brandfile.ReadProfile)
		if err != nil {
			return err
		}
		proto.Merge(req, file)
	}
	if proto.Size(req) == 0 {
		return usage("pass at least one setting: --help lists them")
	}
	req.Operator, req.Reason = o.Operator, o.Reason
	return nil
}

type operatorCreate struct {
	brandFlags
	Seamless bool   `help:"The casino keeps its players' balances. This can never change."`
	Area     string `help:"Area that holds the player directory, if the cluster has areas. This can never change." placeholder:"NAME"`
}

func (*operatorCreate) Help() string {
	return `Needs the admin role, and a jurisdiction or a profile. The operator can open wallets as
soon as you issue its token with edgereel cluster issue-token. It offers every game until it
has a catalogue. An operator cannot be deleted. One with the jurisdiction TEST can never become
a real brand, so do not give it a real brand's id.

A seamless operator also needs an entry in seamless_wallets in each voter's node.yaml; see
docs/casino/seamless-wallet.md.

` + brandExitCodes + `

Examples:
  edgereel operator create acme-uk --profile GB --time-zone Europe/London --reason "contract 12"
  edgereel operator create acme-mt --jurisdiction MT --reason "contract 13" --json
  edgereel operator create acme-se --jurisdiction SE --seamless --reason "contract 14"
  edgereel operator create acme-nj --jurisdiction US-NJ --area us --reason "contract 15"`
}

// Run creates the operator.
func (o *operatorCreate) Run(ctx context.Context, std *streams) error {
	if o.Jurisdiction == nil && o.Profile == "" && o.ProfileFile == "" {
		return usage("pass --jurisdiction, --profile or --profile-file")
	}
	req := &edgereelv1.SetBrandRequest{}
	if err := o.addTo(req); err != nil {
		return err
	}
	req.Create, req.Seamless, req.Area = true, o.Seamless, o.Area
	return o.setBrand(ctx, std, req, "created operator")
}

// setBrand sends a change and reports it. done is the start of the message.
func (r reachFlags) setBrand(ctx context.Context, std *streams, req *edgereelv1.SetBrandRequest, done string) error {
	if strings.TrimSpace(req.GetReason()) == "" {
		return usage("--reason must not be empty")
	}
	file, c, err := r.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	res, err := sendBrandChange(ctx, c.Operator(file.OperatorToken).SetBrand, req)
	if err != nil {
		return err
	}
	report := &operatorReport{Schema: 1, Operator: req.GetOperator(), Shards: len(res.GetPositions()), Warnings: res.GetWarnings()}
	if r.JSON {
		return printJSON(std.out, report)
	}
	for _, warning := range report.Warnings {
		fmt.Fprintln(std.err, "warning:", warning)
	}
	if changesLanguage(req) {
		_, err = fmt.Fprintf(std.out, "language files of %s: %s\n", report.Operator, languageList(res.GetBrand()))
		return err
	}
	_, err = fmt.Fprintf(std.out, "%s %s in %d shards\n", done, report.Operator, report.Shards)
	for _, c := range res.GetBrand().GetCurrencies() {
		if len(req.GetCurrencies()) > 0 && c.GetCurrency() == req.GetCurrencies()[0].GetCurrency() {
			fmt.Fprintf(std.out, "stakes are %s to %s\n", amount(c.GetMinStakeMinor(), c.GetExponent(), c.GetCurrency()), amount(c.GetMaxStakeMinor(), c.GetExponent(), c.GetCurrency()))
		}
	}
	return err
}

// sendBrandChange names only the removals that the node asks for, because a large file turns off
// more keys than a request can list.
func sendBrandChange(
	ctx context.Context, send func(context.Context, *edgereelv1.SetBrandRequest) (*edgereelv1.SetBrandResponse, error), req *edgereelv1.SetBrandRequest,
) (*edgereelv1.SetBrandResponse, error) {
	allowed := req.GetAllowRemoval()
	req.AllowRemoval = nil
	res, err := send(ctx, req)
	if client.CodeOf(err) != "invalid" {
		return res, err
	}
	refusal := err.Error()
	req.AllowRemoval = slices.DeleteFunc(allowed, func(name string) bool { return !strings.Contains(refusal, name) })
	if len(req.GetAllowRemoval()) == 0 {
		return res, err
	}
	return send(ctx, req)
}

func readBrandFile[T any](path string, read func(io.Reader) (*T, error)) (*T, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	content, err := read(file)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return content, nil
}
