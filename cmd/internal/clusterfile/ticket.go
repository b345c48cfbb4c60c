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
)

const ticketPrefix = "edgereel1."

// Ticket is a token with all that a first call needs, as one word: a join token or a
// login token.
type Ticket struct {
	Cluster string `json:"cluster"`
	// Authorities are certificates in PEM.
	Authorities string `json:"authorities"`
	Nodes       []Node `json:"nodes"`
	Token       string `json:"-"`
}

// Encode gives the word.
func (t Ticket) Encode() (string, error) {
	text, err := json.Marshal(t)
	return ticketPrefix + base64.RawURLEncoding.EncodeToString(text) + "." + t.Token, err
}

// ParseTicket reads the word, also where a mail or a terminal has broken it into lines.
func ParseTicket(word string) (t Ticket, err error) {
	rest, ours := strings.CutPrefix(strings.Join(strings.Fields(strings.TrimPrefix(word, "\ufeff")), ""), ticketPrefix)
	if !ours {
		return t, errors.New("the token does not begin with " + ticketPrefix + " as those of `edgereel cluster invite` and `edgereel cluster token --login` do")
	}
	head, token, _ := strings.Cut(rest, ".")
	text, err := base64.RawURLEncoding.DecodeString(head)
	if err != nil || json.Unmarshal(text, &t) != nil || len(t.Nodes) == 0 || strings.Count(token, ".") != 2 {
		return t, errors.New("the token is cut off or altered: copy all of it again")
	}
	t.Token = token
	return t, nil
}

// Store writes a ticket into a cluster file, and its authorities beside it. What else the
// file says stays.
func (t Ticket) Store(f *File) error {
	nodes := slices.Clone(t.Nodes)
	for i, n := range nodes {
		if at := slices.IndexFunc(f.Nodes, func(old Node) bool { return old.Node == n.Node && old.API == n.API }); at >= 0 {
			nodes[i] = f.Nodes[at]
		}
	}
	ca := strings.TrimSuffix(f.Path, filepath.Ext(f.Path)) + "-ca.pem"
	f.Nodes, f.OperatorToken, f.CA = nodes, t.Token, filepath.Base(ca)
	err := os.MkdirAll(filepath.Dir(f.Path), 0o700)
	if err == nil {
		err = durable.WriteFile(ca, []byte(t.Authorities), 0o600)
	}
	if err != nil {
		return fmt.Errorf("write the cluster's authorities: %w", err)
	}
	return Write(f.Path, f)
}
