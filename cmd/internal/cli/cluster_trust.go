package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strings"
	"text/tabwriter"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/admin"
)

// trustFlags are the flags of the commands that issue, rotate or revoke credentials.
type trustFlags struct {
	reachFlags
	personFlags
	Within time.Duration `help:"Timeout. Run the command again to continue." default:"2m" placeholder:"DURATION" name:"timeout"`
}

// with connects to the cluster and runs the callback with the --timeout. If
// --person is not set, it first fills in the current user's name.
func (f *trustFlags) with(ctx context.Context, std *streams, do func(context.Context, *admin.Client) error) (err error) {
	if f.Person, err = personOf(f.Person); err != nil {
		return err
	}
	return f.within(ctx, std, f.Within, do)
}

// readTime is the default timeout of cluster trust and cluster login.
const readTime = 30 * time.Second

func (r reachFlags) within(ctx context.Context, std *streams, limit time.Duration, do func(context.Context, *admin.Client) error) error {
	h, err := r.connect(ctx, admin.Options{Progress: std.err})
	if err != nil {
		return err
	}
	defer h.Close()
	ctx, cancel := withDefaultTimeout(ctx, limit)
	defer cancel()
	return do(ctx, h)
}

// clusterTrust is `edgereel cluster trust`.
type clusterTrust struct {
	reachFlags
	Last uint `help:"Number of events to show. --json always includes all of them." default:"20" placeholder:"N"`
}

// trustReport is the --json output of cluster trust.
type trustReport struct {
	Schema      int                `json:"schema"`
	Nodes       []trustNodeReport  `json:"nodes"`
	Keys        []trustKeyReport   `json:"keys"` // the keys that rotations created or replaced
	Invitations []invitationReport `json:"invitations"`
	Events      []trustEventReport `json:"events"` // the oldest first, at most 1000
}

type trustNodeReport struct {
	Node        string `json:"node"`
	ExpiresAtMS int64  `json:"expires_at_ms"` // when the node's certificate expires; 0 if the node did not respond
	Behind      string `json:"behind"`        // why a rotation would have to wait for this node; empty if it is up to date
}

type trustKeyReport struct {
	KeyID       string `json:"key_id"`
	Kind        string `json:"kind"`
	State       string `json:"state"` // staged, active, former or ended
	SinceMS     int64  `json:"since_ms"`
	ExpiresAtMS int64  `json:"expires_at_ms,omitempty"` // when a former token key stops being accepted
}

type invitationReport struct {
	Node        string `json:"node"`
	Role        string `json:"role"`
	ExpiresAtMS int64  `json:"expires_at_ms"`
	Used        bool   `json:"used"` // true if the token was redeemed but the node is not admitted yet
}

type trustEventReport struct {
	Number uint64 `json:"number"` // the event's number; if the event issued a token, also the token's number
	AtMS   int64  `json:"at_ms"`
	By     string `json:"by"` // the token holder or node that made the change
	Person string `json:"person"`
	Reason string `json:"reason"`
	Action string `json:"action"`
	About  string `json:"about"`
}

func (*clusterTrust) Help() string {
	return `Shows when each node's certificate expires, the cluster's keys, pending invitations,
and up to 1000 recent changes to them. edgereel cluster audit-log lists all changes.

Examples:
  edgereel cluster trust
  edgereel cluster trust --json | jq '.events[] | select(.action == "token issued")'`
}

// Run prints the cluster's certificate expiry times, keys, invitations and audit
// trail, as reported by one node.
func (c *clusterTrust) Run(ctx context.Context, std *streams) error {
	return c.within(ctx, std, readTime, func(ctx context.Context, h *admin.Client) error {
		res, err := admin.Ask(ctx, h, (*client.NodeCaller).GetTrust, &edgereelv1.GetTrustRequest{})
		if err != nil {
			return err
		}
		report := newTrustReport(res)
		if c.JSON {
			return printJSON(std.out, report)
		}
		return report.print(std.out, c.Last)
	})
}

func newTrustReport(res *edgereelv1.GetTrustResponse) trustReport {
	r := trustReport{1, []trustNodeReport{}, []trustKeyReport{}, []invitationReport{}, []trustEventReport{}}
	for _, n := range res.GetNodes() {
		r.Nodes = append(r.Nodes, trustNodeReport{n.GetNode(), n.GetCertificateExpiresAtMs(), n.GetBehind()})
	}
	for _, k := range res.GetKeys() {
		r.Keys = append(r.Keys, trustKeyReport{k.GetKeyId(), k.GetKind(), k.GetState(), k.GetSinceMs(), k.GetExpiresAtMs()})
	}
	for _, i := range res.GetInvitations() {
		r.Invitations = append(r.Invitations, invitationReport{i.GetNode(), i.GetRole(), i.GetExpiresAtMs(), i.GetUsed()})
	}
	for _, e := range res.GetEvents() {
		r.Events = append(r.Events, trustEventReport{e.GetTrustSeq(), e.GetAtMs(), e.GetBy(), e.GetPerson(), e.GetReason(), e.GetAction(), e.GetAbout()})
	}
	return r
}

func (r trustReport) print(out io.Writer, last uint) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "NODE\tCERTIFICATE EXPIRES\tSTATE")
	for _, n := range r.Nodes {
		ends := "-"
		if n.ExpiresAtMS != 0 {
			ends = timeOf(n.ExpiresAtMS)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\n", n.Node, ends, cmp.Or(n.Behind, "up to date"))
	}
	for _, i := range r.Invitations {
		state := "invited as " + i.Role + " until " + timeOf(i.ExpiresAtMS)
		if i.Used {
			state = "has joined; will be admitted as " + i.Role + " once it is running and has caught up"
		}
		fmt.Fprintf(table, "%s\t-\t%s\n", i.Node, state)
	}
	if len(r.Keys) > 0 {
		fmt.Fprintln(table, "\nKEY\tKIND\tSTATE\tSINCE")
	}
	for _, k := range r.Keys {
		if k.ExpiresAtMS != 0 {
			k.State += " until " + timeOf(k.ExpiresAtMS)
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\n", k.KeyID, k.Kind, k.State, timeOf(k.SinceMS))
	}
	events := r.Events[len(r.Events)-int(min(last, uint(len(r.Events)))):]
	if len(events) > 0 {
		fmt.Fprintln(table, "\nNUMBER\tTIME\tBY\tEVENT")
	}
	for _, e := range events {
		fmt.Fprintf(table, "%d\t%s\t%s\t%s\n", e.Number, timeOf(e.AtMS), withNote(e.By, e.Person), withNote(e.Action+": "+e.About, e.Reason))
	}
	return table.Flush()
}

func withNote(text, note string) string { return strings.TrimSuffix(text+" ("+note+")", " ()") }
