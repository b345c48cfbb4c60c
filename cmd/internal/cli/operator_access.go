package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/signing"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/textfile"
)

// operatorAccess is `edgereel operator access`.
type operatorAccess struct {
	reachFlags
	personFlags
	Operator          string   `arg:"" optional:"" help:"Operator id (default: the token's operator)."`
	AddKey            []string `help:"Register the Ed25519 public key in this PEM or JWK file." placeholder:"FILE" sep:"none"`
	RemoveKey         []string `help:"Remove the key with this id, or the key in this file." placeholder:"ID|FILE" sep:"none"`
	RequireSignatures string   `help:"Whether unsigned requests are rejected: true or false." enum:",true,false" default:"" placeholder:"BOOL"`
	Networks          []string `help:"Replace the allowed addresses and CIDR ranges, or allow \"any\"." placeholder:"CIDR"`
	UnsignedGrants    []string `help:"Total stakes of the free rounds that all staff may grant without a signature in 24 hours, in minor units. 0 removes a currency." placeholder:"CODE=MINOR"`
}

// accessReport is the --json output of operator access.
type accessReport struct {
	Schema            int                  `json:"schema"`
	Operator          string               `json:"operator"`
	Revision          uint64               `json:"revision"`
	RequireSignatures bool                 `json:"require_signatures"`
	Keys              []signingKeyReport   `json:"keys"`            // the oldest first
	Networks          []string             `json:"networks"`        // empty if every address is allowed
	PendingNodes      []string             `json:"pending_nodes"`   // the nodes that have not confirmed this change yet
	UnsignedGrants    []grantCeilingReport `json:"unsigned_grants"` // what staff may grant unsigned if signatures are required
}

type grantCeilingReport struct {
	Currency         string `json:"currency"`
	DailyStakesMinor int64  `json:"daily_stakes_minor"`
}

type signingKeyReport struct {
	KeyID     string `json:"key_id"`
	AddedAtMS int64  `json:"added_at_ms"`
}

func (*operatorAccess) Help() string {
	return `Shows an operator's signing keys and allowed networks, after making the changes that
you pass. Once an operator has a key, it must sign its changes: set
EDGEREEL_SIGNING_KEY to the private key's file. An administrator needs no signature,
and can therefore replace a lost key. See docs/reference/access.md.

Exit codes: 0 done, 1 rejected or timed out (run it again), 2 usage.

Examples:
  edgereel operator access --add-key signing.pub.pem
  edgereel operator access --require-signatures true --networks 192.0.2.0/24
  edgereel operator access --unsigned-grants EUR=50000,GBP=20000
  edgereel operator access acme --add-key new.pub.pem --remove-key lost.pub.pem`
}

// Run changes and prints the operator's access policy.
func (o *operatorAccess) Run(ctx context.Context, std *streams) error {
	req, err := o.request()
	if err != nil {
		return err
	}
	file, c, err := o.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(c)
	operator := c.Operator(file.OperatorToken)
	current, err := operator.GetAccess(ctx, &edgereelv1.GetAccessRequest{Operator: o.Operator})
	if err != nil {
		return err
	}
	res := &edgereelv1.UpdateAccessResponse{Policy: current.GetPolicy()}
	if req != nil {
		req.Revision = current.GetPolicy().GetRevision()
		if res, err = operator.UpdateAccess(ctx, req); err != nil {
			return err
		}
	}
	if o.JSON {
		return printJSON(std.out, newAccessReport(res))
	}
	return newAccessReport(res).write(ctx, operator, std.out)
}

// request returns nil if no flag asks for a change.
func (o *operatorAccess) request() (_ *edgereelv1.UpdateAccessRequest, err error) {
	if len(o.AddKey)+len(o.RemoveKey)+len(o.Networks)+len(o.UnsignedGrants) == 0 && o.RequireSignatures == "" {
		return nil, nil
	}
	if _, err := signing.ParseNetworks(o.Networks); err != nil {
		return nil, usage("--networks: %s", err)
	}
	req := &edgereelv1.UpdateAccessRequest{Operator: o.Operator, Networks: o.Networks, Reason: o.Reason}
	if required, err := strconv.ParseBool(o.RequireSignatures); err == nil {
		req.RequireSignatures = &required
	}
	for _, text := range o.UnsignedGrants {
		currency, number, _ := strings.Cut(text, "=")
		minor, err := strconv.ParseInt(number, 10, 64)
		if err != nil || minor < 0 {
			return nil, usage("--unsigned-grants: %q is not a currency and an amount in minor units, such as EUR=50000", text)
		}
		req.UnsignedGrants = append(req.UnsignedGrants, &edgereelv1.GrantCeiling{Currency: currency, DailyStakesMinor: minor})
	}
	for _, path := range o.AddKey {
		text, _, err := readOperatorKey(path)
		if err != nil {
			return nil, err
		}
		req.AddKeys = append(req.AddKeys, text)
	}
	for _, id := range o.RemoveKey {
		if !signing.IsKeyID(id) {
			if _, id, err = readOperatorKey(id); err != nil {
				return nil, err
			}
		}
		req.RemoveKeyIds = append(req.RemoveKeyIds, id)
	}
	req.Person, err = personOf(o.Person)
	return req, err
}

// readOperatorKey validates a public key file locally, so that a private key is never sent.
func readOperatorKey(path string) (text, id string, err error) {
	content, err := textfile.ReadUnchecked(path)
	if err != nil {
		return "", "", fmt.Errorf("read the public key: %w", err)
	}
	key, err := signing.ParsePublicKey(content)
	if err != nil {
		return "", "", fmt.Errorf("%s: %w", path, err)
	}
	return strings.ToValidUTF8(string(content), ""), signing.KeyID(key), nil
}

func newAccessReport(res *edgereelv1.UpdateAccessResponse) accessReport {
	p := res.GetPolicy()
	r := accessReport{1, p.GetOperator(), p.GetRevision(), p.GetRequireSignatures(), []signingKeyReport{}, notNil(p.GetNetworks()), notNil(res.GetPendingNodes()), []grantCeilingReport{}}
	for _, c := range p.GetUnsignedGrants() {
		r.UnsignedGrants = append(r.UnsignedGrants, grantCeilingReport{c.GetCurrency(), c.GetDailyStakesMinor()})
	}
	for _, k := range p.GetKeys() {
		r.Keys = append(r.Keys, signingKeyReport{k.GetKeyId(), k.GetAddedAtMs()})
	}
	return r
}

func (r accessReport) write(ctx context.Context, o *client.Operator, out io.Writer) error {
	signatures := "optional"
	if r.RequireSignatures {
		signatures = "required"
	}
	text := fmt.Sprintf("operator    %s\nsignatures  %s\nnetworks    %s\n", r.Operator, signatures, cmp.Or(strings.Join(r.Networks, ", "), "any"))
	for _, k := range r.Keys {
		text += fmt.Sprintf("key         %s (added %s)\n", k.KeyID, timeOf(k.AddedAtMS))
	}
	for _, c := range r.UnsignedGrants {
		text += fmt.Sprintf("grants      unsigned up to %s in 24 hours", amountsIn(ctx, o, c.Currency)(c.DailyStakesMinor))
		if !r.RequireSignatures {
			text += " (not enforced while signatures are optional)"
		}
		text += "\n"
	}
	if len(r.PendingNodes) > 0 {
		text += "These nodes will apply the change once they reach the voters: " + strings.Join(r.PendingNodes, ", ") + "\n"
	}
	_, err := io.WriteString(out, text)
	return err
}
