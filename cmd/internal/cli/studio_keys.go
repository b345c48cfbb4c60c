package cli

import (
	"context"
	"fmt"
	"text/tabwriter"

	"github.com/edgereel/edgereel/api/dsse"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/studio"
)

// keysGroup is `edgereel studio keys`.
type keysGroup struct {
	New    keysNew    `cmd:"" help:"Generate a signing key pair on this machine."`
	Add    keysAdd    `cmd:"" help:"Register a studio's public key."`
	Revoke keysRevoke `cmd:"" help:"Revoke a studio's key permanently."`
	List   keysList   `cmd:"" help:"List the studios and their keys."`
}

type keysNew struct{ studio.KeysNew }

// Run generates a key pair.
func (k *keysNew) Run(ctx context.Context, std *streams) error {
	return k.Do(printsAfterChange(ctx, std.out))
}

// keyReport is one signing key of the studio.
type keyReport struct {
	KeyID       string `json:"key_id"`
	State       string `json:"state"`  // active or revoked
	Reason      string `json:"reason"` // the reason given for the last change
	AddedAtMS   int64  `json:"added_at_ms"`
	RevokedAtMS int64  `json:"revoked_at_ms"` // 0 while active
}

// studioReport is one studio in the --json output of studio keys.
type studioReport struct {
	Schema int         `json:"schema"`
	Studio string      `json:"studio"`
	Keys   []keyReport `json:"keys"`
}

func newStudioReport(m *edgereelv1.Studio) studioReport {
	r := studioReport{Schema: 1, Studio: m.GetStudio(), Keys: []keyReport{}}
	for _, k := range m.GetKeys() {
		r.Keys = append(r.Keys, keyReport{
			KeyID: k.GetKeyId(), State: k.GetState(), Reason: k.GetReason(), AddedAtMS: k.GetAddedAtMs(), RevokedAtMS: k.GetRevokedAtMs(),
		})
	}
	return r
}

type keysAdd struct {
	reachFlags
	Studio string `help:"Name of the studio. Adding its first key creates it." required:"" placeholder:"NAME"`
	Public string `help:"Public key file." required:"" placeholder:"FILE" type:"existingfile"`
	personFlags
}

func (*keysAdd) Help() string {
	return `Requires the admin role. Confirm the key id with the studio over a separate channel
first.

Example:
  edgereel studio keys add --studio acme --public acme.key.pub --person Ann`
}

// Run registers a studio's public signing key.
func (k *keysAdd) Run(ctx context.Context, std *streams) error {
	public, err := dsse.ReadPublic(k.Public)
	if err != nil {
		return err
	}
	return k.change(ctx, std, k.Person, func(ctx context.Context, s *client.Studio, person string) (*edgereelv1.Studio, error) {
		m, err := s.AddKey(ctx, &edgereelv1.AddStudioKeyRequest{Studio: k.Studio, PublicKey: public, Person: person, Reason: k.Reason})
		if client.CodeOf(err) == "key_exists" && hasActiveKey(ctx, s, k.Studio, dsse.KeyID(public)) {
			// The key was added by an earlier run, or by an attempt whose response was
			// lost.
			return &edgereelv1.Studio{Studio: k.Studio, Keys: []*edgereelv1.StudioKey{{KeyId: dsse.KeyID(public), State: "active"}}}, nil
		}
		return m, err
	})
}

// hasActiveKey reports whether the studio has an active key with the given id.
func hasActiveKey(ctx context.Context, s *client.Studio, studio, id string) bool {
	all, err := s.Studios(ctx)
	if err != nil {
		return false
	}
	for _, st := range all {
		for _, key := range st.GetKeys() {
			if st.GetStudio() == studio && key.GetKeyId() == id && key.GetState() == "active" {
				return true
			}
		}
	}
	return false
}

type keysRevoke struct {
	reachFlags
	Studio string `help:"The studio." required:"" placeholder:"NAME"`
	Key    string `help:"The key's id." required:"" placeholder:"ID"`
	personFlags
}

func (*keysRevoke) Help() string {
	return `Requires the admin role. The cluster no longer accepts modules signed with the key,
and those that it has accepted but not yet released can never be released. This
cannot be undone.

Example:
  edgereel studio keys revoke --studio acme --key 0123456789abcdef --person Ann --reason "laptop lost"`
}

// Run revokes a studio's signing key.
func (k *keysRevoke) Run(ctx context.Context, std *streams) error {
	return k.change(ctx, std, k.Person, func(ctx context.Context, s *client.Studio, person string) (*edgereelv1.Studio, error) {
		return s.RevokeKey(ctx, &edgereelv1.RevokeStudioKeyRequest{Studio: k.Studio, KeyId: k.Key, Person: person, Reason: k.Reason})
	})
}

// change runs a callback that adds or revokes a signing key, and then prints the
// studio's keys.
func (r reachFlags) change(ctx context.Context, std *streams, named string,
	do func(context.Context, *client.Studio, string) (*edgereelv1.Studio, error),
) error {
	person, err := personOf(named)
	if err != nil {
		return err
	}
	_, s, done, err := r.openStudio(ctx)
	if err != nil {
		return err
	}
	defer done()
	m, err := do(ctx, s, person)
	if err != nil {
		return err
	}
	if r.JSON {
		return printJSON(std.out, newStudioReport(m))
	}
	return printStudios(std, []studioReport{newStudioReport(m)})
}

type keysList struct{ reachFlags }

func (*keysList) Help() string {
	return `Examples:
  edgereel studio keys list
  edgereel studio keys list --json | jq -r '.[] | .studio as $s | .keys[] | "\($s) \(.key_id) \(.state)"'`
}

// Run lists the signing keys of all studios.
func (k *keysList) Run(ctx context.Context, std *streams) error {
	_, s, done, err := k.openStudio(ctx)
	if err != nil {
		return err
	}
	defer done()
	all, err := s.Studios(ctx)
	if err != nil {
		return err
	}
	reports := []studioReport{}
	for _, m := range all {
		reports = append(reports, newStudioReport(m))
	}
	if k.JSON {
		return printJSON(std.out, reports)
	}
	return printStudios(std, reports)
}

func printStudios(std *streams, all []studioReport) error {
	table := tabwriter.NewWriter(std.out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "STUDIO\tKEY\tSTATE\tADDED\tREASON")
	for _, s := range all {
		for _, k := range s.Keys {
			fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", s.Studio, k.KeyID, k.State, dayOf(k.AddedAtMS), k.Reason)
		}
		if len(s.Keys) == 0 {
			fmt.Fprintf(table, "%s\tnone\n", s.Studio)
		}
	}
	return table.Flush()
}
