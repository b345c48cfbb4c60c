package restore

import (
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"

	"github.com/edgereel/edgereel/internal/yamledit"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// ErrNoPlan means that a restore needs a plan from the administrator.
var ErrNoPlan = errors.New("the backup has no plan, because v0.4.0 or an earlier release wrote it, or its nodes have separate mesh addresses")

// StoredPlan returns the old cluster's plan under the next unused ID, and its text.
func (j *Job) StoredPlan() (provision.Plan, []byte, error) {
	if len(j.newest.Keys.Plan) == 0 {
		return provision.Plan{}, nil, ErrNoPlan
	}
	old, err := j.settings()
	if err != nil {
		return provision.Plan{}, nil, err
	}
	plan, text, err := provision.ParseStoredPlan(j.newest.Keys.Plan, nextID(j.cfg.Cluster, j.relatives.tree.Clusters(j.clusters...)))
	if err != nil {
		return plan, nil, fmt.Errorf("%w\nCorrect this plan, and pass it as --plan:\n%s", err, text)
	}
	for i := range plan.Nodes {
		plan.Nodes[i].Config.Raft = old.Raft // only the same network needs the same timeouts
	}
	return plan, text, nil
}

// ReadsTargetOf reports whether the job reads the backup at the address that a plan's voters use.
func (j *Job) ReadsTargetOf(plan provision.Plan) bool {
	theirs := plan.Nodes[0].Config.Backup.Target
	return theirs.URL == j.cfg.Target.URL && theirs.Endpoint == j.cfg.Target.Endpoint
}

var numberedID = regexp.MustCompile(`^(.+)-([1-9]\d{0,5})$`)

// nextID turns prod into prod-2, and prod-2 into prod-3.
func nextID(cluster string, used []string) string {
	number := 1
	if parts := numberedID.FindStringSubmatch(cluster); parts != nil {
		cluster = parts[1]
		number, _ = strconv.Atoi(parts[2]) // the expression admits only digits
	}
	for {
		number++
		if id := fmt.Sprintf("%s-%d", cluster, number); !slices.Contains(used, id) {
			return id
		}
	}
}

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
		if j.cfg.Role == lineage.Takeover {
			inherit(&cfg.ReleaseChecks, old.ReleaseChecks)
		} else {
			disconnect(cfg, old.Storage.Archive)
		}
	}
	return plan, nil
}

// disconnect keeps a node away from the casinos (PROTOCOL 50) and from production's archive,
// because the plan of a copy is often made from that of production.
func disconnect(cfg *config.Config, production config.Archive) {
	cfg.SeamlessWallets = nil
	own := cfg.Storage.Archive
	sameTarget := own.Target.URL != "" && own.Target.URL == production.Target.URL && own.Target.Endpoint == production.Target.Endpoint
	if sameTarget || own.Folder != "" && own.Folder == production.Folder {
		cfg.Storage.Archive, cfg.Storage.LocalBytes = config.Archive{}, 0
	}
}

// Omitted returns what the old cluster had and a plan lacks: settings as lines for a plan file, and
// the names of the edges that had joined by invitation.
func (j *Job) Omitted(plan provision.Plan) (settings []byte, edges []string, _ error) {
	old, settingsErr := j.settings()
	record, err := recordOf(j.newest.Reader)
	if err = errors.Join(settingsErr, err); err != nil {
		return nil, nil, err
	}
	for name, votes := range record.Voters {
		if !votes && !record.Out[name] && !slices.ContainsFunc(plan.Nodes, func(n provision.Node) bool { return n.Node == name }) {
			edges = append(edges, name)
		}
	}
	slices.Sort(edges)
	settings, err = plan.Omitted(&old)
	return settings, edges, err
}

// settings returns the cluster-wide part of the old cluster's node.yaml.
func (j *Job) settings() (old config.Config, _ error) {
	if err := yamledit.Unmarshal(j.newest.Keys.Settings, &old); err != nil {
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
