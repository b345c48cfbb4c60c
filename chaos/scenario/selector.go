package scenario

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"
)

// Selector chooses the nodes that a fault affects. Its text form is key=value terms
// joined by "&". The keys are area, region, node, role (leader, follower, busiest, registry), shard
// and count. Without a count, it selects every matching node.
type Selector struct {
	Region string
	Node   string
	// Role is the node's role in Shard, or in any shard if Shard is 0. "busiest"
	// selects the leader that recently acknowledged the most operations.
	Role  string
	Shard uint32
	Count int
	Area  string
}

// Member holds the properties of a node that a Selector can match.
type Member struct {
	Node   string
	Region string
	// Leads lists the shards that the node leads, and Votes those in which it votes.
	Leads, Votes []uint32
	// Answered counts the operations that the node recently acknowledged.
	Answered int
	// LeadsRegistry is true for the registry's leader.
	LeadsRegistry bool
	// Area is empty if the target has no areas.
	Area string
}

// Roles.
const (
	roleLeader   = "leader"
	roleFollower = "follower"
	roleBusiest  = "busiest"
	roleRegistry = "registry"
)

// ParseSelector parses a selector such as "region=eu-west & role=leader".
func ParseSelector(text string) (Selector, error) {
	var s Selector
	if strings.TrimSpace(text) == "" {
		return s, nil
	}
	seen := map[string]bool{}
	for term := range strings.SplitSeq(text, "&") {
		key, value, ok := strings.Cut(strings.TrimSpace(term), "=")
		key, value = strings.TrimSpace(key), strings.TrimSpace(value)
		if !ok || value == "" {
			return s, fmt.Errorf("selector term %q is not key=value", strings.TrimSpace(term))
		}
		if seen[key] {
			return s, fmt.Errorf("selector names %s twice", key)
		}
		seen[key] = true
		if err := s.set(key, value); err != nil {
			return s, err
		}
	}
	return s, nil
}

func (s *Selector) set(key, value string) error {
	number := func(what string) (int, error) {
		if err := SortCount.check(value); err != nil {
			return 0, fmt.Errorf("%s %w", what, err)
		}
		return strconv.Atoi(value)
	}
	switch key {
	case "area":
		s.Area = value
	case "region":
		s.Region = value
	case "node":
		s.Node = value
	case "role":
		if value != roleLeader && value != roleFollower && value != roleBusiest && value != roleRegistry {
			return fmt.Errorf("role %q is neither leader nor follower nor busiest nor registry", value)
		}
		s.Role = value
	case "shard":
		n, err := number("shard")
		s.Shard = uint32(n)
		return err
	case "count":
		n, err := number("count")
		s.Count = n
		return err
	default:
		return fmt.Errorf("selector key %q is not known; valid keys: area, region, node, role, shard and count", key)
	}
	return nil
}

// UnmarshalYAML reads a selector from its text.
func (s *Selector) UnmarshalYAML(n *yaml.Node) error {
	var text string
	if err := n.Decode(&text); err != nil {
		return at(n, "a selector is one line of text")
	}
	parsed, err := ParseSelector(text)
	if err != nil {
		return at(n, "%v", err)
	}
	*s = parsed
	return nil
}

// IsZero reports whether s is empty and so matches every node.
func (s Selector) IsZero() bool { return s == Selector{} }

// Leads reports whether s selects only leaders.
func (s Selector) Leads() bool { return s.Role == roleLeader || s.Role == roleBusiest }

func (s Selector) String() string {
	var terms []string
	add := func(key string, value any, given bool) {
		if given {
			terms = append(terms, fmt.Sprintf("%s=%v", key, value))
		}
	}
	add("area", s.Area, s.Area != "")
	add("region", s.Region, s.Region != "")
	add("node", s.Node, s.Node != "")
	add("role", s.Role, s.Role != "")
	add("shard", s.Shard, s.Shard != 0)
	add("count", s.Count, s.Count != 0)
	return strings.Join(terms, " & ")
}

// Choose returns the selected members in their original order.
func (s Selector) Choose(members []Member) []Member {
	var chosen []Member
	for _, m := range members {
		if s.Count > 0 && len(chosen) == s.Count {
			break
		}
		if s.matches(m) {
			chosen = append(chosen, m)
		}
	}
	if s.Role == roleBusiest && len(chosen) > 1 {
		return []Member{slices.MaxFunc(chosen, busier)}
	}
	return chosen
}

// busier compares leaders by acknowledged operations, then by number of shards led.
func busier(a, b Member) int {
	return cmp.Or(cmp.Compare(a.Answered, b.Answered), cmp.Compare(len(a.Leads), len(b.Leads)))
}

func (s Selector) matches(m Member) bool {
	return (s.Area == "" || s.Area == m.Area) && (s.Region == "" || s.Region == m.Region) && (s.Node == "" || s.Node == m.Node) && s.plays(m)
}

func (s Selector) plays(m Member) bool {
	has := func(list []uint32) bool {
		for _, id := range list {
			if s.Shard == 0 || id == s.Shard {
				return true
			}
		}
		return false
	}
	switch {
	case s.Leads():
		return has(m.Leads)
	case s.Role == roleRegistry:
		return m.LeadsRegistry
	case s.Role == roleFollower:
		return has(m.Votes) && !has(m.Leads)
	case s.Shard != 0:
		return has(m.Votes)
	}
	return true
}
