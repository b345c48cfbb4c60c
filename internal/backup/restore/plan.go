package restore

import (
	"fmt"
	"reflect"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/internal/backup/lineage"
	"github.com/edgereel/edgereel/internal/cluster/provision"
	"github.com/edgereel/edgereel/node/config"
)

// Fit returns the plan for Run. It has the backup's shards, because they determine where
// wallets are stored, and the backup's operators and limits.
func (j *Job) Fit(plan provision.Plan) (provision.Plan, error) {
	if err := j.checkID(plan.Cluster); err != nil {
		return plan, err
	}
	old, err := j.settings()
	if err != nil {
		return plan, err
	}
	voters := plan.Voters(0)
	var regions []string
	for _, n := range plan.Nodes {
		if slices.Contains(voters, n.Node) {
			regions = append(regions, n.Region)
		}
	}
	rehome(old.Shards, func(s *config.Shard) *string { return &s.Home }, regions)
	// With Join set, voters that were deployed without their data directories wait
	// instead of starting an empty ledger.
	plan.Shards, plan.SlotsPerShard, plan.Nodes = 0, old.SlotsPerShard, slices.Clone(plan.Nodes)
	for i, n := range plan.Nodes {
		cfg := &plan.Nodes[i].Config
		cfg.Registry.Join = slices.Contains(plan.AllVoters(), n.Node)
		for _, s := range old.Shards {
			cfg.Shards = append(cfg.Shards, config.Shard{ID: s.ID, Home: s.Home, Voters: voters, Join: cfg.Registry.Join})
		}
		cfg.Operators = slices.Clone(cfg.Operators)
		for _, o := range old.Operators {
			if !slices.ContainsFunc(cfg.Operators, func(planned config.Operator) bool { return planned.ID == o.ID }) {
				cfg.Operators = append(cfg.Operators, o)
			}
		}
		inherit(&cfg.Limits, old.Limits)
		inherit(&cfg.Browser.GamesURL, old.Browser.GamesURL)
		if j.cfg.Role != lineage.Copy { // a copy must not call production's service
			inherit(&cfg.Analytics, old.Analytics)
		}
		inherit(&cfg.CORS, old.CORS)
		inherit(&cfg.Traffic, old.Traffic)
	}
	return plan, nil
}

// settings returns the cluster-wide part of the old cluster's node.yaml.
func (j *Job) settings() (old config.Config, _ error) {
	if err := yaml.Unmarshal(j.newest.Keys.Settings, &old); err != nil {
		return old, fmt.Errorf("read the settings in the backup: %w", err)
	}
	return old, nil
}

func inherit[T any](setting *T, old T) {
	if reflect.ValueOf(*setting).IsZero() {
		*setting = old
	}
}

// rehome moves each shard whose home region is gone to the region with the fewest shards.
func rehome[S any](shards []S, homeOf func(*S) *string, regions []string) {
	load := map[string]int{}
	for i := range shards {
		load[*homeOf(&shards[i])]++
	}
	for i := range shards {
		if home := homeOf(&shards[i]); !slices.Contains(regions, *home) {
			*home = slices.MinFunc(regions, func(a, b string) int { return load[a] - load[b] })
			load[*home]++
		}
	}
}

func usedID(cluster string) error {
	return fmt.Errorf("the cluster ID %q has been used before, and its tokens would become valid again: write a new ID after \"cluster:\" in the plan", cluster)
}
