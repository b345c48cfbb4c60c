package experiment

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api/faults"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/chaos/outside"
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
	// "chaos".
	Token string
	// Adapter provides the shell commands for faults that are injected from outside
	// the node, such as killing its process. Guard is the command line of the helper
	// process that heals these faults even if the runner dies (see outside.Guard).
	Adapter outside.Adapter
	Guard   []string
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
}

// Rehearse performs a dry run of Live. It does not change the cluster.
func Rehearse(ctx context.Context, cfg Config, e Existing) (*Rehearsal, error) {
	r, in, err := connectExisting(ctx, cfg, e)
	if err != nil {
		return nil, err
	}
	plan, err := in.plan(ctx, r)
	if err = errors.Join(err, r.client.Close(), in.close()); err != nil {
		return nil, err
	}
	return &Rehearsal{Schema: Schema, Cluster: in.cluster, Scenario: cfg.Scenario.Name, Faults: plan}, nil
}

// Live runs a scenario on an existing cluster and computes the verdict in the same way
// as Run. The confirm argument must be the cluster's name, as a protection against
// injecting faults into the wrong cluster.
func Live(ctx context.Context, cfg Config, e Existing, confirm string) (*Result, error) {
	r, in, err := connectExisting(ctx, cfg, e)
	if err != nil {
		return nil, err
	}
	if confirm != in.cluster {
		err = fmt.Errorf("this cluster is %q, not %q", in.cluster, confirm)
	} else if _, err = in.plan(ctx, r); err == nil {
		err = prepareDir(cfg.Dir)
	}
	if err = errors.Join(err, r.client.Close()); err != nil {
		return nil, errors.Join(err, in.close())
	}
	if err := r.perform(ctx, in.begin); err != nil {
		return nil, err
	}
	return Verify(context.WithoutCancel(ctx), cfg.Dir)
}

// connectExisting checks the access token, connects to the cluster, and checks that
// the scenario fits the cluster's layout.
func connectExisting(ctx context.Context, cfg Config, e Existing) (*run, *existing, error) {
	if cfg.Progress == nil {
		cfg.Progress = func(string) {}
	}
	if cfg.Scenario.Load.Seamless {
		return nil, nil, fmt.Errorf("%s: load.seamless cannot be used on an existing cluster; use `edgereel-chaos run`", cfg.Scenario.Name)
	}
	if cfg.Scenario.Load.Jackpots {
		return nil, nil, fmt.Errorf("%s: load.jackpots cannot be used on an existing cluster; use `edgereel-chaos run`", cfg.Scenario.Name)
	}
	if cfg.Scenario.Load.Launches {
		return nil, nil, fmt.Errorf("%s: load.launches cannot be used on an existing cluster; use `edgereel-chaos run`", cfg.Scenario.Name)
	}
	if err := e.admit(cfg.Scenario); err != nil {
		return nil, nil, err
	}
	in := &existing{Existing: e, progress: cfg.Progress}
	r := &run{
		cfg: cfg, stage: in, meter: &meter{}, leaders: map[uint32]leader{}, token: e.Token,
		access: client.Config{Nodes: e.Nodes, CA: e.Roots}, name: fmt.Sprintf("chaos-%d", time.Now().UnixMilli()),
	}
	var err error
	// This client's calls are not recorded in the history.
	if r.client, err = client.New(ctx, r.access); err != nil {
		return nil, nil, fmt.Errorf("reach the cluster: %w", err)
	}
	target, err := in.look(ctx, r)
	r.cfg.Build = "edgereel " + strings.Join(in.builds, ", ")
	if err == nil {
		r.cfg.Scenario, err = cfg.Scenario.At(target)
	}
	if err != nil {
		return nil, nil, errors.Join(err, r.client.Close())
	}
	return r, in, nil
}

// look discovers the cluster's layout. Every node must respond, because a cluster with
// a node down is not in its steady state.
func (in *existing) look(ctx context.Context, r *run) (scenario.Target, error) {
	t := scenario.Target{}
	for _, n := range in.Nodes {
		node, err := r.client.Node(n.Name, in.Token)
		if err != nil {
			return t, err
		}
		status, err := node.Status(ctx)
		if err != nil {
			return t, fmt.Errorf("get the status of %s: %w", n.Name, err)
		}
		at := slices.Index(t.Regions, status.GetRegion())
		if at < 0 {
			at, t.Regions, t.Nodes = len(t.Regions), append(t.Regions, status.GetRegion()), append(t.Nodes, 0)
		}
		t.Nodes[at]++
		in.cluster = status.GetCluster()
		if !slices.Contains(in.builds, status.GetVersion()) {
			in.builds = append(in.builds, status.GetVersion())
		}
		for _, s := range status.GetShards() {
			t.Shards = max(t.Shards, int(s.GetShard()))
			if !slices.Contains(r.homes, s.GetHomeRegion()) {
				r.homes = append(r.homes, s.GetHomeRegion())
			}
		}
	}
	if len(r.homes) == 0 {
		return t, errors.New("no node in the cluster file replicates a shard")
	}
	return t, nil
}
