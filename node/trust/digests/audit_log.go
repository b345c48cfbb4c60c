package digests

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/registry"
)

// Method is the mesh call with which a node reports its digests to a voter of the registry.
const Method = "digests"

const (
	// maxPerHour keeps a node that restarts in a loop, or a compromised edge, from filling the log.
	maxPerHour    = 10
	commitTimeout = 3 * time.Second
)

var digestPattern = regexp.MustCompile(`^([0-9a-f]{64})?$`)

// AuditLog writes measurements to the registry's audit log. It is safe for concurrent use.
type AuditLog struct {
	Node     string
	Registry *registry.Service
	// Voters returns the voters of the registry.
	Voters func() []string
	Mesh   meshcall.Mesh
	// MayWrite reports whether this node has the log, and may extend the registry's history.
	MayWrite func() bool
	Now      func() time.Time

	// committing holds the nodes with a report in flight, which the quota cannot count yet.
	committing sync.Map
}

// Record commits this node's measurement.
func (l *AuditLog) Record(ctx context.Context, m *edgereelv1.NodeDigests) error {
	voters := l.Voters()
	if slices.Contains(voters, l.Node) {
		return l.commit(ctx, l.Node, m)
	}
	err := errors.New("no voter of the registry is known")
	for _, voter := range voters {
		attempt, cancel := context.WithTimeout(ctx, 2*commitTimeout)
		err = meshcall.Ask(attempt, l.Mesh, voter, Method, m, &edgereelv1.NodeDigests{})
		if cancel(); err == nil {
			break
		}
	}
	return err
}

// Serve handles Method. The peer's certificate names the node, so it can report only on itself.
func (l *AuditLog) Serve(ctx context.Context, peer string, body []byte) error {
	var m edgereelv1.NodeDigests
	if err := proto.Unmarshal(body, &m); err != nil {
		return fmt.Errorf("decode a node's digests: %w", err)
	}
	return l.commit(ctx, peer, &m)
}

func (l *AuditLog) commit(ctx context.Context, node string, m *edgereelv1.NodeDigests) error {
	if _, busy := l.committing.LoadOrStore(node, true); busy {
		return errors.New("another report of the node is being committed")
	}
	defer l.committing.Delete(node)
	actor, now := "node "+node, l.Now()
	switch state := l.Registry.State(); {
	case !isWellFormed(m):
		return errors.New("the report is malformed")
	case !l.MayWrite():
		return errors.New("this node cannot write to the audit log now")
	case state.CountRecent(actor, registry.ActionNodeDigests, now.Add(-time.Hour).UnixMilli()) >= maxPerHour:
		return fmt.Errorf("the node has reported %d times in the last hour", maxPerHour)
	}
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	_, err := l.Registry.Submit(ctx, registry.Op{Person: "node " + l.Node, Actor: actor, Note: &registry.Note{
		Action: registry.ActionNodeDigests, About: describe(m), Reason: m.GetOccasion(), Outcome: registry.OutcomeApplied, Node: node, AtMS: now.UnixMilli(),
	}})
	return err
}

func isWellFormed(m *edgereelv1.NodeDigests) bool {
	return digestPattern.MatchString(m.GetBinary()) && digestPattern.MatchString(m.GetSettings()) &&
		slices.Contains([]string{atStart, atReload, daily}, m.GetOccasion())
}

func describe(m *edgereelv1.NodeDigests) string {
	return fmt.Sprintf("binary=%s settings=%s measured=%s", cmp.Or(m.GetBinary(), "unknown"), cmp.Or(m.GetSettings(), "unknown"),
		time.UnixMilli(m.GetMeasuredAtMs()).UTC().Format(time.RFC3339))
}
