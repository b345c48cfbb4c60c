package cli

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// clusterToken is `edgereel cluster issue-token`.
type clusterToken struct {
	Holder string `arg:"" help:"Holder of the token: a person, a studio, or an operator id."`
	trustFlags
	Operator   *string       `help:"Issue a personal token that is limited to this operator." placeholder:"ID" xor:"tenant"`
	Studio     *string       `help:"Issue a personal token that is limited to this studio." placeholder:"NAME" xor:"tenant"`
	AllBrands  bool          `help:"Let an auditor whose name is no brand's read every brand." xor:"tenant"`
	AllStudios bool          `help:"Let a holder that is no studio, such as a build server, push for every studio." xor:"tenant"`
	Config     string        `help:"Sign offline with the keys of the voter that has this configuration." placeholder:"FILE" type:"path" xor:"online"`
	Login      bool          `help:"Print a token for edgereel cluster login. The console accepts it too." xor:"online,out"`
	Role       []string      `help:"Roles to grant, from the lists above." required:"" enum:"operator,auditor,admin,studio,support,read-players,protection,payments,promotions,player-tokens,reports,settings,access-policy,staff-tokens" placeholder:"ROLE"`
	For        time.Duration `help:"Validity period of the token (default 90 days)." placeholder:"DURATION"`
	Into       string        `help:"Write the token to this cluster file instead of printing it." placeholder:"FILE" type:"path" xor:"out"`
}

// tokenReport is the --json output of cluster issue-token.
type tokenReport struct {
	Schema      int      `json:"schema"`
	Holder      string   `json:"holder"`
	Roles       []string `json:"roles"`
	ExpiresAtMS int64    `json:"expires_at_ms"`
	Token       string   `json:"token"`  // empty with --into
	Number      uint64   `json:"number"` // the token's serial number, for cluster revoke --before

	Shortened bool `json:"shortened,omitempty"` // true if the token expires sooner than requested, with the caller's own
}

func (*clusterToken) Help() string {
	return `Each role grants access to:

  operator  every permission below except staff-tokens
  support   read-players and protection
  auditor   a brand's records, or every journal and the state of the cluster
  admin     nodes, games and studios' keys
  studio    pushing and reading the studio's own releases

A brand's token can also have single permissions as its roles:

  read-players   wallets, statements, rounds, blocks, limits and grants
  protection     blocking, limiting and signing out players; freezing rounds
  payments       payments, their approval, and resolving rounds
  promotions     granting and cancelling free rounds
  player-tokens  launching games and issuing players' tokens
  reports        financial reports and the feed
  settings       the catalogue and the brand's other settings
  access-policy  signing keys and allowed networks
  staff-tokens   issuing and revoking the tokens of the brand's staff

A token in a brand's name is limited to that brand, unless it has the admin role.
With --operator or --studio, the token is personal: its holder is OPERATOR/NAME or
STUDIO/NAME, and its roles apply only there. An auditor's or a studio's token in any
other name needs --all-brands or --all-studios, unless it has the admin role.

Anyone who has the token has this access until it expires or is revoked, so treat it
like a password. Issuing a token requires the role admin or staff-tokens, and is logged.
If no administrator has a valid token, use --config on a voter's host.

Exit codes: 0 issued, 1 rejected, 2 usage.

Examples:
  edgereel cluster issue-token acme --role operator
  edgereel cluster issue-token carla --operator acme --role support --login
  edgereel cluster issue-token ann --role auditor --all-brands --for 8h --login
  edgereel cluster issue-token acme --role operator,auditor,admin,studio --config node.yaml --into prod/cluster.json`
}

// Run issues an access token.
func (c *clusterToken) Run(ctx context.Context, std *streams) error {
	life, err := lifeOf(c.For)
	if err != nil {
		return err
	}
	report := tokenReport{Schema: 1, Holder: c.Holder, Roles: c.Role, ExpiresAtMS: time.Now().Add(life).UnixMilli()}
	if tenant := cmp.Or(c.Operator, c.Studio); tenant != nil {
		if *tenant == "" {
			return usage("--operator or --studio is empty: name the brand or the studio to which the token is limited")
		}
		if c.Config != "" {
			return usage("a personal token cannot be signed offline: leave out --config")
		}
		report.Holder = *tenant + "/" + c.Holder
	}
	if c.Config != "" {
		err = c.sign(&report, life)
	} else {
		err = c.with(ctx, std, func(ctx context.Context, h *admin.Client) error { return c.ask(ctx, h, &report, life) })
	}
	if err != nil {
		return err
	}
	if report.Shortened {
		fmt.Fprintf(std.err, "The token expires sooner than requested, at %s, because it cannot outlast your own.\nFor a longer one, have your own token replaced first.\n", timeOf(report.ExpiresAtMS))
	}
	if c.Into != "" {
		file, err := clusterfile.Read(c.Into)
		if err != nil {
			return err
		}
		file.OperatorToken, report.Token = report.Token, ""
		if err := clusterfile.Write(c.Into, file); err != nil {
			return err
		}
		noteChange(ctx)
	}
	switch {
	case c.JSON:
		return printJSON(std.out, report)
	case c.Into == "":
		_, err = fmt.Fprintln(std.out, report.Token)
	default:
		_, err = fmt.Fprintf(std.out, "%s now has a token for %s with the roles %s, valid until %s\n", c.Into, report.Holder, strings.Join(c.Role, ", "), timeOf(report.ExpiresAtMS))
	}
	return err
}

func (c *clusterToken) ask(ctx context.Context, h *admin.Client, report *tokenReport, life time.Duration) error {
	res, err := c.issue(ctx, h, uint32(min(life/time.Second, math.MaxUint32)))
	report.Token, report.Number, report.ExpiresAtMS = res.GetToken(), res.GetNumber(), res.GetExpiresAtMs()
	report.Shortened = res.GetShortened()
	if err == nil && c.Login {
		report.Token, err = ticketWord(ctx, h, report.Token)
	}
	return err
}

func (c *clusterToken) issue(ctx context.Context, h *admin.Client, ttlSeconds uint32) (*edgereelv1.IssueTokenResponse, error) {
	req := &edgereelv1.IssuePersonalTokenRequest{Subject: c.Holder, Roles: c.Role, TtlSeconds: ttlSeconds, Person: c.Person, Reason: c.Reason}
	switch {
	case c.Operator != nil:
		req.Operator = *c.Operator
	case c.Studio != nil:
		req.Studio = *c.Studio
	default:
		return admin.Ask(ctx, h, (*client.NodeCaller).IssueToken, c.sharedRequest(ttlSeconds))
	}
	return admin.Ask(ctx, h, (*client.NodeCaller).IssuePersonalToken, req)
}

// sharedRequest describes a token that is not personal.
func (c *clusterToken) sharedRequest(ttlSeconds uint32) *edgereelv1.IssueTokenRequest {
	return &edgereelv1.IssueTokenRequest{
		Holder: c.Holder, Roles: c.Role, TtlSeconds: ttlSeconds, Person: c.Person, Reason: c.Reason, AllBrands: c.AllBrands, AllStudios: c.AllStudios,
	}
}

func (c *clusterToken) sign(report *tokenReport, life time.Duration) error {
	cfg, err := config.Read(c.Config)
	if err != nil {
		return err
	}
	isBrand := slices.ContainsFunc(cfg.Operators, func(o config.Operator) bool { return o.ID == c.Holder })
	if !isBrand && (slices.Contains(c.Role, token.RoleOperator) || keystore.HasNarrowRole(c.Role)) {
		return fmt.Errorf("%s has no operator %q: correct the id, or leave out --config if `edgereel operator create` added it", c.Config, c.Holder)
	}
	claims, err := keystore.NewClaims(c.sharedRequest(0), isBrand, false)
	if err != nil {
		return fmt.Errorf("with --config, only the operators of that file are known, and no studios: %w", err)
	}
	keys, err := keystore.Open(&cfg, time.Now, nil)
	if err != nil {
		return err
	}
	if keys.Issuer() == nil {
		return fmt.Errorf("node %s has no token signing key: use the configuration of a voter", cfg.Node)
	}
	report.Number = keys.View().Record().LowestNumber(claims.Tenant(), c.Holder)
	report.Token, err = keys.View().SignToken(claims, report.Number, life)
	return err
}
