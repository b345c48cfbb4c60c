package consensus

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/edgereel/edgereel/wallet"
)

// VersionPoll asks the members of a group which version of its rules they allow (PROTOCOL 3).
//
// A version above the floor needs every member. The floor needs only a majority of the voters,
// because the group serves nothing below it, and must not wait for a member that may never return.
// If that member has an older build, it stops at the first entry that it does not know.
type VersionPoll struct {
	// Members are all nodes that apply the group's log, and Voters are those that count for a majority.
	Members, Voters []string
	Floor, Newest   uint8
	// Ask returns the newest version that a member allows. It is called concurrently.
	Ask func(ctx context.Context, member string) (uint8, error)
}

// Run returns the newest version that the group may activate, or 0 if there is none. older names a
// member that has responded with a version below the floor.
func (p VersionPoll) Run(ctx context.Context) (allowed uint8, older string) {
	ctx, cancel := context.WithCancel(ctx)
	var calls sync.WaitGroup
	defer calls.Wait()
	defer cancel()
	type answer struct {
		member  string
		version uint8
		err     error
	}
	answers := make(chan answer, len(p.Members))
	for _, member := range p.Members {
		calls.Go(func() {
			version, err := p.Ask(ctx, member)
			answers <- answer{member, version, err}
		})
	}
	allowed, votes := p.Newest, 0
	for range p.Members {
		switch a := <-answers; {
		case a.err != nil:
			allowed = min(allowed, p.Floor)
		case a.version < p.Floor:
			return 0, a.member
		default:
			if allowed = min(allowed, a.version); slices.Contains(p.Voters, a.member) {
				votes++
			}
		}
	}
	if 2*votes <= len(p.Voters) {
		return 0, ""
	}
	return allowed, ""
}

// BelowFloor returns the refusal of every call to a cluster that follows rules from before v0.8.0.
// older names the nodes that are known to prevent the activation.
func BelowFloor(older ...string) *wallet.Refusal {
	detail := "the cluster follows rules from before v0.8.0 until a majority of its voters run this release: start them"
	if older = slices.DeleteFunc(older, func(node string) bool { return node == "" }); len(older) > 0 {
		detail = fmt.Sprintf("this release serves no calls beside %s, whose rules are from before v0.8.0: stop every node, install this release on all "+
			"and start them, or put the earlier release back on this node; see docs/operate/older-clusters.md", strings.Join(older, ", "))
	}
	return &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: CodeNotActivated, Detail: detail}
}
