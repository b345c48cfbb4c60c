// Package clusterfile reads and writes cluster.json, which holds the addresses, CA and
// tokens that a client needs to reach a cluster. `edgereel dev`, `edgereel cluster
// init` and `edgereel cluster login` write it. Because it contains tokens, only its
// owner may read it.
package clusterfile

import (
	"cmp"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/textfile"
)

// Schema is the version of the file format.
const Schema = 1

// EnvName is the environment variable that selects the cluster file if --cluster is
// not set.
const EnvName = "EDGEREEL_CLUSTER"

// SigningKeyEnvName is the environment variable that overrides File.SigningKey.
const SigningKeyEnvName = "EDGEREEL_SIGNING_KEY"

// DevOperatorFile is the cluster file whose token has only the role operator. `edgereel dev` writes
// it next to its own.
const DevOperatorFile = "operator.json"

// File is the content of a cluster file.
type File struct {
	Schema int `json:"schema"`
	// CA is the path of the CA certificate. A relative path is resolved against the
	// directory of the cluster file.
	CA            string   `json:"ca"`
	Nodes         []Node   `json:"nodes"`
	Players       []Player `json:"players"`
	OperatorToken string   `json:"operator_token"`
	// SigningKey is the path of the private key that signs the operator's requests. A
	// relative path is resolved as for CA.
	SigningKey string `json:"signing_key,omitempty"`
	// StudioToken is the token for release commands. If it is empty, they use
	// OperatorToken.
	StudioToken string `json:"studio_token,omitempty"`
	// Studio is the default studio that signs releases, and StudioKey is the path of
	// its private key. A relative path is resolved as for CA.
	Studio    string `json:"studio,omitempty"`
	StudioKey string `json:"studio_key,omitempty"`
	// Sandbox is set only by `edgereel dev --seamless`.
	Sandbox Sandbox `json:"sandbox_wallet,omitzero"`

	// Path is where the file was read from.
	Path string `json:"-"`
	// isDefault is set if Open fell back to the saved default.
	isDefault bool
}

// Node describes one node. API and Admin are its public and admin addresses, as
// host:port.
type Node struct {
	Node   string `json:"node"`
	Region string `json:"region"`
	PID    int    `json:"pid"`
	API    string `json:"api"`
	Admin  string `json:"admin"`
	// Edge marks a node that should not get an administrator's token.
	Edge bool `json:"edge,omitempty"`
}

// Sandbox is the casino's wallet server with play money, which has the demo players' balances.
type Sandbox struct {
	URL string `json:"url"`
	Key string `json:"key"`
}

// Player is a demo player with a funded wallet.
type Player struct {
	Player string `json:"player"`
	Wallet string `json:"wallet"`
	Token  string `json:"token"`
}

// Read reads and validates a cluster file. It ignores unknown fields, which a newer
// version may have written.
func Read(path string) (*File, error) {
	text, err := textfile.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) && inDevDirectory(path) {
		return nil, fmt.Errorf("the cluster of %s has stopped; start it again with `edgereel dev --data %s`", path, filepath.Dir(path))
	}
	if err != nil {
		return nil, fmt.Errorf("read cluster file: %w", err)
	}
	f := &File{Path: path}
	if err := json.Unmarshal(text, f); err != nil {
		return nil, fmt.Errorf("read cluster file %s: %w", path, err)
	}
	if err := f.check(); err != nil {
		return nil, fmt.Errorf("read cluster file %s: %w", path, err)
	}
	return f, nil
}

// Open reads the file that Find chooses.
func Open(flag string) (*File, error) {
	path, err := Find(flag)
	if err != nil {
		return nil, err
	}
	f, err := Read(path)
	if err == nil {
		f.isDefault = flag == "" && os.Getenv(EnvName) == ""
	}
	return f, err
}

func (f *File) check() error {
	if f.Schema != Schema {
		return fmt.Errorf("schema is %d, but this version reads only schema %d", f.Schema, Schema)
	}
	if f.CA == "" || len(f.Nodes) == 0 {
		return errors.New("it needs a ca and at least one node")
	}
	seen := map[string]bool{}
	for i, n := range f.Nodes {
		if n.Node == "" || n.API == "" || seen[n.Node] {
			return fmt.Errorf("node %d needs a unique name and an api address", i+1)
		}
		seen[n.Node] = true
	}
	return nil
}

// resolve resolves a relative path against the directory of the cluster file.
func (f *File) resolve(path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(filepath.Dir(f.Path), path)
}

// CAFile returns the resolved path of the CA certificate.
func (f *File) CAFile() string { return f.resolve(f.CA) }

// Roots returns the CA certificates with which to verify the nodes.
func (f *File) Roots() (*x509.CertPool, error) {
	path := f.CAFile()
	text, err := textfile.ReadUnchecked(path)
	if err != nil {
		return nil, fmt.Errorf("read the cluster's CA: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("read the cluster's CA: %s contains no certificate", path)
	}
	return pool, nil
}

// ClientNodes returns the nodes in the form that client.Config expects.
func (f *File) ClientNodes() (nodes []client.Node) {
	for _, n := range f.Nodes {
		nodes = append(nodes, client.Node{Name: n.Node, Region: n.Region, Address: n.API})
	}
	return nodes
}

// ClientConfig configures a client that reaches the file's nodes.
func (f *File) ClientConfig() (client.Config, error) {
	roots, err := f.Roots()
	cfg := client.Config{Nodes: f.ClientNodes(), CA: roots}
	path := cmp.Or(os.Getenv(SigningKeyEnvName), f.resolve(f.SigningKey))
	if err != nil || path == "" {
		return cfg, err
	}
	text, err := bounded.ReadFile(path, bounded.TextBytes)
	if err != nil {
		return cfg, fmt.Errorf("read the signing key: %w; correct $%s, or signing_key in %s", err, SigningKeyEnvName, f.Path)
	}
	key, err := client.ParseSigningKey(text)
	if err != nil {
		return cfg, fmt.Errorf("read the signing key %s: %w", path, err)
	}
	cfg.SigningKey = func(string) ed25519.PrivateKey { return key }
	return cfg, nil
}

// NodeNames lists the nodes in the file's order.
func (f *File) NodeNames() (names []string) {
	for _, n := range f.Nodes {
		names = append(names, n.Node)
	}
	return names
}

// Wallet returns the wallet ID of the named player. If the cluster file has no such
// player, the argument is assumed to be a wallet ID and is returned unchanged.
func (f *File) Wallet(name string) string {
	for _, p := range f.Players {
		if p.Player == name {
			return p.Wallet
		}
	}
	return name
}

// StudioKeyFile returns the resolved path of the studio's key, or "" if there is none.
func (f *File) StudioKeyFile() string { return f.resolve(f.StudioKey) }

// Write validates f and replaces the file at path atomically.
func Write(path string, f *File) error {
	out := *f
	out.Schema = Schema
	if err := out.check(); err != nil {
		return fmt.Errorf("write cluster file: %w", err)
	}
	text, err := json.MarshalIndent(out, "", "  ")
	if err != nil {
		return fmt.Errorf("write cluster file: %w", err)
	}
	if err := durable.WriteFile(path, append(text, '\n'), 0o600); err != nil {
		return fmt.Errorf("write cluster file: %w", err)
	}
	return nil
}

// inDevDirectory reports whether a cluster file's directory holds the state of `edgereel dev`.
// If the file is then missing, the dev cluster was stopped.
func inDevDirectory(path string) bool {
	_, err := os.Stat(filepath.Join(filepath.Dir(path), "dev.json"))
	return err == nil
}

// ErrNone is returned by Find if no cluster was specified and there is no default.
var ErrNone = errors.New("no cluster is selected: pass --cluster FILE, set EDGEREEL_CLUSTER, or start `edgereel dev`")

// Find returns the path of the cluster file to use. It tries the value of --cluster,
// then $EDGEREEL_CLUSTER, and then the saved default. The commands `dev`, `cluster
// login` and `cluster use` each replace that default.
func Find(flag string) (string, error) {
	if flag != "" {
		return orNamed(flag), nil
	}
	if path := os.Getenv(EnvName); path != "" {
		return orNamed(path), nil
	}
	return savedDefault()
}

func savedDefault() (string, error) {
	note, err := cacheFile(defaultFile)
	if err != nil {
		return "", ErrNone // without a home directory, no default can be stored
	}
	text, err := bounded.ReadFile(note, bounded.TextBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return "", ErrNone
	}
	if err != nil {
		return "", fmt.Errorf("find the default cluster: %w", err)
	}
	path := strings.TrimSpace(string(text))
	if _, err := os.Stat(path); err != nil && !inDevDirectory(path) {
		return "", fmt.Errorf("the default cluster's file no longer exists (%s): start `edgereel dev` again, or pass --cluster FILE", path)
	}
	return path, nil
}

// Remember makes the given cluster file the default that Find falls back to.
func Remember(path string) error { return setDefault(path, false) }

// Choose is like Remember, for a cluster that the user has named in this terminal.
func Choose(path string) error { return setDefault(path, true) }

func setDefault(path string, chosen bool) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return fmt.Errorf("remember the cluster file: %w", err)
	}
	c := readChoices()
	if chosen {
		c.choose(path)
	}
	note, err := cacheFile(defaultFile)
	if err == nil {
		err = os.MkdirAll(filepath.Dir(note), 0o700)
	}
	if err == nil {
		err = c.record(path)
	}
	if err == nil {
		err = durable.WriteFile(note, []byte(path+"\n"), 0o600)
	}
	if err != nil {
		return fmt.Errorf("remember the cluster file: %w", err)
	}
	return nil
}

// defaultFile holds the path of the default cluster's file.
const defaultFile = "last-dev"

func cacheFile(name string) (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	return filepath.Join(cache, "edgereel", name), nil
}
