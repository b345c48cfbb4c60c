package experiment

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/chaos/experiment/outside"
	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/chaos/scenario"
	"github.com/edgereel/edgereel/client"
)

// Existing describes a cluster that the runner did not start.
type Existing struct {
	Nodes []client.Node
	Roots *x509.CertPool
	// Admins maps node names to admin addresses, if known.
	Admins map[string]string
	// Token is a short-lived access token with the roles "operator", "auditor" and
	// "chaos". The test players belong to its brand. The run is in the audit log only if
	// the token also has the role "staff-tokens".
	Token string
	// Adapter provides the shell commands for faults that are injected from outside
	// the node, such as killing its process. Guard is the command line of the helper
	// process that heals these faults even if the runner dies (see outside.Guard).
	Adapter outside.Adapter
	Guard   []string
	// Inject and Heal, if set, are shell commands that replace the adapter's. They run once for
	// each node of a fault, with the variables NODE, REGION, FAULT and FAULT_SECONDS.
	Inject, Heal string
}

// longestToken is the maximum remaining lifetime of the access token. The limit keeps
// long-lived credentials from being used to inject faults.
const longestToken = 24 * time.Hour

// admit checks the access token's role and lifetime. It does not check the signature,
// which the cluster verifies on the first call.
func (e *Existing) admit(s *scenario.Scenario) error {
	claims, err := token.Peek(e.Token)
	if err != nil {
		return fmt.Errorf("read the token: %w", err)
	}
	needs := time.Duration(s.Length) + time.Duration(s.Heal.Within) + steadyLimit + copyLimit
	left := time.Until(claims.Expires)
	switch {
	case !claims.HasRole(faults.Role):
		return fmt.Errorf("the token does not have the role %s; issue one with `edgereel-chaos token`", faults.Role)
	case left > longestToken:
		return fmt.Errorf("the token is valid for another %s, but a chaos token must expire within %s", left.Round(time.Minute), longestToken)
	case left < needs:
		return fmt.Errorf("the token expires in %s, but the experiment may take %s", left.Round(time.Second), needs.Round(time.Second))
	}
	return nil
}

// Planned describes what a fault would do in the cluster's current state.
type Planned struct {
	AtSeconds float64  `json:"at_s"`
	Seconds   float64  `json:"seconds"`
	Fault     string   `json:"fault"`
	Nodes     []string `json:"nodes"`
	// Does lists the shell commands or HTTP calls that would be executed.
	Does []string `json:"does"`
}

// Rehearsal is the result of a dry run. Leaders may change before the real run.
type Rehearsal struct {
	Schema   int       `json:"schema"`
	Cluster  string    `json:"cluster"`
	Scenario string    `json:"scenario"`
	Faults   []Planned `json:"faults"`
	// Money says whose money the run would move, and how much.
	Money Money `json:"money"`
	// Warnings lists what to consider before confirming, such as the brand's other players.
	Warnings []string `json:"warnings"`
}

// Rehearse performs a dry run of Live. It does not change the cluster.
func Rehearse(ctx context.Context, cfg Config, e Existing) (*Rehearsal, error) {
	in, err := connectExisting(ctx, cfg, e)
	if err != nil {
		return nil, err
	}
	rehearsal, err := in.rehearse(ctx)
	if err = errors.Join(err, in.ask.Close()); err != nil {
		return nil, err
	}
	return rehearsal, nil
}

func (in *existing) rehearse(ctx context.Context) (*Rehearsal, error) {
	plan, err := in.plan(ctx, in.run)
	if err != nil {
		return nil, err
	}
	if err := in.inspectBrand(ctx); err != nil {
		return nil, err
	}
	in.inspectPorts(ctx)
	return &Rehearsal{Schema: Schema, Cluster: in.cluster, Scenario: in.run.cfg.Scenario.Name, Faults: plan, Money: in.money(), Warnings: in.warnings}, nil
}

// Live runs a scenario on an existing cluster and computes the verdict in the same way
// as Run. The confirm argument must be the cluster's name, as a protection against
// injecting faults into the wrong cluster. If the scenario has no method, Live watches for
// faults that somebody else injects. If ctx is canceled during the run, Live returns an error
// along with the result of what has happened until then.
func Live(ctx context.Context, cfg Config, e Existing, confirm string) (*Result, error) {
	in, err := connectExisting(ctx, cfg, e)
	if err != nil {
		return nil, err
	}
	return in.live(ctx, confirm)
}

func (in *existing) live(ctx context.Context, confirm string) (result *Result, err error) {
	defer func() { err = errors.Join(err, in.ask.Close()) }()
	if confirm != in.cluster {
		return nil, fmt.Errorf("this cluster is %q, not %q", in.cluster, confirm)
	}
	if in.rehearsal, err = in.rehearse(ctx); err != nil {
		return nil, err
	}
	for _, warning := range in.warnings {
		in.progress("warning: " + warning)
	}
	if err := prepareDir(in.run.cfg.Dir); err != nil {
		return nil, err
	}
	if err = in.run.perform(ctx, in.begin); err == nil {
		result, err = Verify(context.WithoutCancel(ctx), in.run.cfg.Dir)
	}
	outcome := "no verdict"
	if err == nil {
		outcome = string(result.Verdict)
	}
	if in.run.interrupted != nil || errors.Is(err, context.Canceled) {
		outcome = "interrupted"
		err = fmt.Errorf("the run was interrupted (%w); %s", errors.Join(in.run.interrupted, err), in.healing())
	}
	in.logEnd(context.WithoutCancel(ctx), outcome)
	return result, err
}

// healing says whether an interrupted run has left a fault behind.
func (in *existing) healing() string {
	switch {
	case in.unhealed.Load():
		return "a fault may NOT be healed: heal it yourself, and run `edgereel doctor`"
	case len(in.run.cfg.Scenario.Method) == 0:
		return "it only watched, and healed nothing"
	}
	return "all faults have been healed"
}

// fits returns an error if the scenario cannot run on any existing cluster with these settings.
func (e *Existing) fits(s *scenario.Scenario) error {
	switch {
	case s.Load.Seamless:
		return errors.New("load.seamless cannot be used on an existing cluster; use `edgereel-chaos run`")
	case s.Load.Jackpots:
		return errors.New("load.jackpots cannot be used on an existing cluster; use `edgereel-chaos run`")
	case (e.Inject == "") != (e.Heal == ""):
		return errors.New("--inject and --heal need each other; pass --heal true if the fault ends by itself")
	case len(s.Method) == 0 && e.Inject != "":
		return errors.New("--inject needs a step in method, which selects the nodes and the duration")
	}
	return nil
}

// connectExisting checks the access token, connects to the cluster, and checks that
// the scenario fits the cluster's layout. The caller must close the result's client.
func connectExisting(ctx context.Context, cfg Config, e Existing) (*existing, error) {
	if cfg.Progress == nil {
		cfg.Progress = func(string) {}
	}
	if err := e.fits(cfg.Scenario); err != nil {
		return nil, fmt.Errorf("%s: %w", cfg.Scenario.Name, err)
	}
	if cfg.Scenario.Load.Launches {
		return nil, fmt.Errorf("%s: load.launches cannot be used on an existing cluster; use `edgereel-chaos run`", cfg.Scenario.Name)
	}
	if err := e.admit(cfg.Scenario); err != nil {
		return nil, err
	}
	r := &run{cfg: cfg, meter: &meter{}, leaders: map[uint32]leader{}, token: e.Token, name: fmt.Sprintf("chaos-%d", time.Now().UnixMilli())}
	in := &existing{Existing: e, run: r, progress: cfg.Progress, warnings: []string{}, hold: outside.Hold}
	in.claims, _ = token.Peek(e.Token) // admit has read it
	target, err := in.discover(ctx)
	if err != nil {
		return nil, err
	}
	if r.cfg.Scenario, err = cfg.Scenario.At(target); err != nil {
		return nil, err
	}
	r.stage, r.access, r.cfg.Build = in, client.Config{Nodes: in.Nodes, CA: e.Roots}, "edgereel "+strings.Join(in.builds, ", ")
	if in.ask, err = client.New(context.WithoutCancel(ctx), r.access); err != nil {
		return nil, fmt.Errorf("reach the cluster: %w", err)
	}
	r.client = in.ask // until the run replaces it with one that records its calls
	return in, nil
}
