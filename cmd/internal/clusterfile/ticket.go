package clusterfile

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/textfile"
)

const ticketPrefix = "edgereel1."

// Ticket is a join token or login token together with the addresses and CAs that a
// client needs for its first call.
type Ticket struct {
	Cluster string `json:"cluster"`
	// Authorities are the CA certificates in PEM format.
	Authorities string `json:"authorities"`
	Nodes       []Node `json:"nodes"`
	Token       string `json:"-"`
}

// Encode returns the ticket as one string without spaces.
func (t Ticket) Encode() (string, error) {
	text, err := json.Marshal(t)
	return ticketPrefix + base64.RawURLEncoding.EncodeToString(text) + "." + t.Token, err
}

// ParseTicket decodes the result of Encode. It ignores white space, because email
// clients and terminals wrap long lines.
func ParseTicket(word string) (t Ticket, err error) {
	saved, err := textfile.Read(strings.NewReader(word))
	if err != nil {
		return t, fmt.Errorf("the token cannot be read: %w", err)
	}
	rest, ours := strings.CutPrefix(strings.Join(strings.Fields(string(saved)), ""), ticketPrefix)
	if !ours {
		return t, errors.New("the token does not begin with " + ticketPrefix + " (create one with `edgereel cluster invite` or `edgereel cluster issue-token --login`)")
	}
	head, token, _ := strings.Cut(rest, ".")
	text, err := base64.RawURLEncoding.DecodeString(head)
	if err != nil || json.Unmarshal(text, &t) != nil || len(t.Nodes) == 0 || strings.Count(token, ".") != 2 {
		return t, errors.New("the token is truncated or altered: copy the whole token again")
	}
	t.Token = token
	return t, nil
}

// Store writes the ticket's token and nodes to the cluster file, and its CA
// certificates to a file next to it. The other fields of f are kept.
func (t Ticket) Store(f *File) error {
	nodes := slices.Clone(t.Nodes)
	for i, n := range nodes {
		if at := slices.IndexFunc(f.Nodes, func(old Node) bool { return old.Node == n.Node && old.API == n.API }); at >= 0 {
			nodes[i] = f.Nodes[at]
			nodes[i].Edge = n.Edge
		}
	}
	ca := strings.TrimSuffix(f.Path, filepath.Ext(f.Path)) + "-ca.pem"
	f.Nodes, f.OperatorToken, f.CA = nodes, t.Token, filepath.Base(ca)
	err := os.MkdirAll(filepath.Dir(f.Path), 0o700)
	if err == nil {
		err = durable.WriteFile(ca, []byte(t.Authorities), 0o600)
	}
	if err != nil {
		return fmt.Errorf("write the cluster's CA certificates: %w", err)
	}
	return Write(f.Path, f)
}
