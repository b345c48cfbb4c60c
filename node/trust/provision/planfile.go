package provision

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/internal/yamledit"
	"github.com/edgereel/edgereel/node/config"
)

// planFile is the YAML form of a Plan.
type planFile struct {
	Cluster   string            `yaml:"cluster"`
	Operators []config.Operator `yaml:"operators"`
	Approvals string            `yaml:"approvals,omitempty"`
	Nodes     []planNode        `yaml:"nodes"`
	Voters    []string          `yaml:"voters,omitempty"`
	Shards    *int              `yaml:"shards,omitempty"`
	Backup    config.Backup     `yaml:"backup,omitempty"`
	Analytics config.Analytics  `yaml:"analytics,omitempty"`
	Browser   planBrowser       `yaml:"browser,omitempty"`

	ReleaseChecks config.ReleaseChecks `yaml:"checks,omitempty"`
	Hosts         hostSettings         `yaml:",inline"`
}

type planNode struct {
	Node    string `yaml:"node"`
	Region  string `yaml:"region"`
	Area    string `yaml:"area,omitempty"`
	Zone    string `yaml:"zone,omitempty"`
	Address string `yaml:"address"`
	Listen  string `yaml:"listen,omitempty"`
	Admin   string `yaml:"admin,omitempty"`

	Browser       string `yaml:"browser,omitempty"`
	BrowserListen string `yaml:"browser_listen,omitempty"`
}

// ReadPlan reads the plan for a multi-host cluster. If the plan is invalid, it returns
// a *config.Error. Approvals are by token unless the plan says otherwise.
func ReadPlan(path string) (Plan, error) {
	plan, err := readPlan(path, false)
	for i, n := range plan.Nodes {
		plan.Nodes[i].Config.Approvals = cmp.Or(n.Config.Approvals, config.ApprovalsByToken)
		if err := n.Config.Analytics.CheckEncrypted(); err != nil {
			return Plan{}, &config.Error{File: path, Problems: syntaxProblems(err)}
		}
	}
	return plan, err
}

// ReadRestorePlan is like ReadPlan, but accepts any number of voters in three or more regions,
// because the lost cluster may have grown beyond what three hosts can hold. It sets no approvals,
// which come from the backup.
func ReadRestorePlan(path string) (Plan, error) { return readPlan(path, true) }

func readPlan(path string, grown bool) (Plan, error) {
	text, err := textfile.ReadFile(path)
	if err != nil {
		return Plan{}, fmt.Errorf("read the plan: %w", err)
	}
	if err := cmp.Or(yamledit.RefuseBlankKeys(text), config.RequireProtections(text)); err != nil {
		return Plan{}, &config.Error{File: path, Problems: syntaxProblems(err)}
	}
	return parsePlan(path, text, grown)
}

func parsePlan(path string, text []byte, grown bool) (Plan, error) {
	var file planFile
	if err := yamledit.UnmarshalStrict(text, &file); err != nil && !errors.Is(err, io.EOF) {
		return Plan{}, &config.Error{File: path, Problems: syntaxProblems(err)}
	}
	plan, problems := file.plan(grown)
	for i := 0; i < len(plan.Nodes) && len(problems) == 0; i++ {
		problems = plan.configProblems(i)
	}
	if len(problems) > 0 {
		return Plan{}, &config.Error{File: path, Problems: problems}
	}
	return plan, nil
}

var unknownKey = regexp.MustCompile(`field (\S+) not found in type \S+`)

func syntaxProblems(err error) (problems []config.Problem) {
	texts := []string{strings.TrimPrefix(err.Error(), "yaml: ")}
	if typed := (*yaml.TypeError)(nil); errors.As(err, &typed) {
		texts = typed.Errors
	}
	for _, text := range texts {
		problems = append(problems, config.Problem{Text: unknownKey.ReplaceAllString(text, `unknown key "$1"; remove it or correct its name`)})
	}
	return problems
}

// plan applies defaults to the file and validates it.
func (f planFile) plan(grown bool) (p Plan, problems []config.Problem) {
	wrong := func(key, format string, args ...any) {
		problems = append(problems, config.Problem{Key: key, Text: fmt.Sprintf(format, args...)})
	}
	if len(f.Operators) == 0 {
		wrong("operators", "is empty; name the brand whose players will play, such as {id: acme, jurisdiction: MT}")
	}
	if f.Browser.GamesURL != "" && !slices.ContainsFunc(f.Nodes, func(n planNode) bool { return n.Browser != "" }) {
		wrong("browser.games_url", "is set, but no node serves browsers; add `browser: https://HOST:PORT` to the nodes")
	}
	owners := map[string]string{}
	for i, n := range f.Nodes {
		key := fmt.Sprintf("nodes[%d].address", i)
		usual, err := listenAt(n.Address)
		switch owner := owners[n.Address]; {
		case err != nil:
			wrong(key, "%s", err)
		case owner != "":
			wrong(key, "%s is already used by %s; give each node its own", n.Address, owner)
		}
		owners[n.Address] = n.Node
		p.Nodes = append(p.Nodes, Node{
			Peer: config.Peer{Node: n.Node, Region: n.Region, Mesh: n.Address, Public: n.Address, Browser: n.Browser, Area: n.Area},
			Zone: n.Zone,
			Config: config.Config{Operators: f.Operators, Approvals: f.Approvals, Backup: f.Backup, Analytics: f.Analytics, ReleaseChecks: f.ReleaseChecks, Browser: f.Browser.of(n), Addresses: config.Addresses{
				Public: cmp.Or(n.Listen, usual.Public), Admin: cmp.Or(n.Admin, usual.Admin),
			}},
		})
	}
	for i, n := range p.Nodes {
		if owner := owners[n.Config.Addresses.Admin]; owner != "" {
			wrong(fmt.Sprintf("nodes[%d].admin", i), "%s is the address of %s; choose another port", n.Config.Addresses.Admin, owner)
		}
	}
	voters := f.Voters
	if len(voters) == 0 {
		voters = p.voters(0)
	}
	for i, n := range p.Nodes {
		f.Hosts.applyTo(&p.Nodes[i].Config, slices.Contains(voters, n.Node))
	}
	p.Cluster, p.Apart = f.Cluster, true
	if p.Areas() != nil {
		return p, append(problems, f.placeInAreas(&p, voters, grown)...)
	}
	for i, o := range f.Operators {
		if o.Area != "" && !grown {
			wrong(fmt.Sprintf("operators[%d].area", i), "is set, but no node has an area")
		}
	}
	if first, more := p.splitVoters(voters); grown && p.checkVoters(voters) != "" && len(first) == 3 {
		voters, p.MoreVoters = first, more
	}
	p.Voters = func(int) []string { return voters }
	if text := p.checkVoters(voters); text != "" {
		wrong("voters", "%s", text)
	} else if text := p.setShards(f.Shards, len(p.regions(voters))); text != "" {
		wrong("shards", "%s", text)
	}
	return p, append(problems, p.zoneProblems(voters)...)
}

// placeInAreas completes a plan whose nodes have areas.
func (f planFile) placeInAreas(p *Plan, voters []string, grown bool) []config.Problem {
	if problems := p.areaProblems(voters, f.Operators, grown); len(problems) > 0 {
		return problems
	}
	if p.PlaceInAreas(voters); grown { // the shards come from the backup
		registry := p.Voters(0)
		p.Shards, p.Voters = 1, func(int) []string { return registry }
		return nil
	}
	text := p.setShards(f.Shards, len(p.regionsInAreas(voters)))
	if idle := p.idleVoter(); text == "" && idle != "" {
		text = fmt.Sprintf("is %d, so %s would hold none; raise it, or add that voter later", p.Shards, idle)
	}
	if text != "" {
		return []config.Problem{{Key: "shards", Text: text}}
	}
	return p.zoneProblems(voters)
}

// splitVoters separates the first voters of three regions from the others. It returns nothing
// if a name is unknown or repeated.
func (p Plan) splitVoters(voters []string) (first, more []string) {
	for i, name := range voters {
		switch region := p.regions([]string{name}); {
		case len(region) == 0 || slices.Contains(voters[:i], name):
			return nil, nil
		case len(first) < 3 && !slices.Contains(p.regions(first), region[0]):
			first = append(first, name)
		default:
			more = append(more, name)
		}
	}
	return first, more
}

// zoneName matches a valid Kubernetes label value.
var zoneName = regexp.MustCompile(`^[A-Za-z0-9]([A-Za-z0-9._-]{0,61}[A-Za-z0-9])?$`)

// zoneProblems reports voters that share a zone and so would fail together. Zone names
// need to be unique only within a region.
func (p Plan) zoneProblems(voters []string) (problems []config.Problem) {
	type place struct{ region, zone string }
	taken := map[place]string{}
	for i, n := range p.Nodes {
		wrong := func(format string, args ...any) {
			problems = append(problems, config.Problem{Key: fmt.Sprintf("nodes[%d].zone", i), Text: fmt.Sprintf(format, args...)})
		}
		switch at := (place{n.Region, n.Zone}); {
		case n.Zone == "":
		case !zoneName.MatchString(n.Zone):
			wrong("%q is not a name; write it as your provider does, such as eu-west-1a", n.Zone)
		case !slices.Contains(voters, n.Node):
		case taken[at] != "":
			wrong("%s votes in %s of %s already, and both would stop with it; choose another zone", taken[at], n.Zone, n.Region)
		default:
			taken[at] = n.Node
		}
	}
	return problems
}

// configProblems validates the configuration that a node would get, and reports
// problems under the plan's key names.
func (p Plan) configProblems(node int) (problems []config.Problem) {
	cfg := p.config(p.Nodes[node])
	joined, ok := cfg.Complete().(interface{ Unwrap() []error })
	if !ok {
		return nil
	}
	here := fmt.Sprintf("nodes[%d].", node)
	words := strings.NewReplacer("peers[", "nodes[", "addresses.public", here+"listen", "addresses.admin", here+"admin", "browser.address", here+"browser_listen")
	for _, err := range joined.Unwrap() {
		// Skip the node's name and region, whose problems its peer entry already
		// reports.
		if one := (*config.Problem)(nil); errors.As(err, &one) && one.Key != "node" && one.Key != "region" {
			problems = append(problems, config.Problem{Key: words.Replace(one.Key), Text: words.Replace(one.Text)})
		}
	}
	return problems
}

// checkNames returns a problem if a voter is unknown or repeated, and otherwise "".
func (p Plan) checkNames(voters []string) string {
	for i, name := range voters {
		if !slices.ContainsFunc(p.Nodes, func(n Node) bool { return n.Node == name }) {
			return fmt.Sprintf("%q is not in nodes; add it there or correct the name", name)
		}
		if slices.Contains(voters[:i], name) {
			return fmt.Sprintf("%q is there twice; give each node a name of its own, and list it once", name)
		}
	}
	return ""
}

// checkVoters returns a problem if the voter list is invalid or would not survive the
// loss of a region, and otherwise "".
func (p Plan) checkVoters(voters []string) string {
	if text := p.checkNames(voters); text != "" {
		return text
	}
	in := map[string]int{}
	for _, name := range voters {
		in[p.regions([]string{name})[0]]++
	}
	const cure = "list 3 nodes in three regions, or 5 as 2+2+1"
	if len(voters) != 3 && len(voters) != 5 {
		return fmt.Sprintf("%d nodes vote; %s", len(voters), cure)
	}
	for region, n := range in {
		if n > len(voters)/2 {
			return fmt.Sprintf("%d of %d are in %s, and the cluster would stop with it; %s", n, len(voters), region, cure)
		}
	}
	return ""
}
