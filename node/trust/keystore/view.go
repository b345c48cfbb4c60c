package keystore

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

// crossSignedShown is the maximum number of cross-signed CA certificates in a node's
// chain. Each one links a CA to the previous CA, so a client can still verify the node
// after missing this many CA rotations.
const crossSignedShown = 3

// sources holds the inputs from which a View is built.
type sources struct {
	// These come from the files named in node.yaml. All except tokens may be nil.
	ring         *seeds.Ring
	directory    *seeds.Directory
	tokens       *seeds.Tokens
	authorityKey []byte
	identity     *transport.Issued

	record  *Record
	secrets map[string][]byte
	renewed []byte
	// nodeKeys holds the private keys from renewals by file name, and nodeKeysErr the
	// reason if some were unreadable.
	nodeKeys    map[string][]byte
	nodeKeysErr error
}

// View is an immutable snapshot of a node's keys and certificates.
type View struct {
	from sources

	// Ring, Directory and Issuer are nil if the node lacks the corresponding keys.
	Ring      *seeds.Ring
	Directory *seeds.Directory
	Issuer    *token.Issuer
	// If the node has no valid certificate, Credentials is nil and Unfit is the
	// reason.
	Credentials *transport.Credentials
	Unfit       error
	// Authorities holds the trusted CA certificates, in PEM.
	Authorities []byte

	verifier  token.Verifier
	endedKeys []string
	// founders are the voters that node.yaml names.
	founders []string
	// alwaysRestricted is true if a trusted CA states that edges are restricted.
	alwaysRestricted bool
}

func newView(cfg *config.Config, from sources, now func() time.Time) *View {
	v := &View{from: from, Ring: from.ring, Directory: from.directory, founders: foundersOf(cfg)}
	tokens := from.tokens
	for _, k := range from.record.Keys {
		add := seeds.Key{ID: k.ID, Secret: from.secrets[k.ID], Public: k.Public, Since: time.UnixMilli(k.SinceMS), Active: k.State == Active}
		switch {
		case k.Kind == KindTokens:
			// Keep verifying with a revoked key, so that its tokens are reported as
			// revoked instead of forged.
			tokens = tokens.With(add)
			if k.State == Retired {
				v.endedKeys = append(v.endedKeys, k.ID)
			}
		case add.Secret == nil:
		case k.Kind == KindSeeds && v.Ring != nil:
			v.Ring = v.Ring.With(add)
		case k.Kind == KindDirectory && v.Directory != nil:
			v.Directory = v.Directory.With(add)
		}
	}
	v.verifier = tokens.Verifier(cfg.Cluster, now)
	v.verifier.AtEdge = !cfg.HasRole(config.RoleVoter)
	if issuer, err := tokens.Issuer(cfg.Cluster, now); err == nil {
		issuer.Backdate = provision.TokenBackdate
		v.Issuer = &issuer
	}
	if from.identity != nil {
		v.Authorities = from.record.trusted(from.identity.CAPEM)
		v.alwaysRestricted = anyRestrictsEdges(v.Authorities)
		v.Credentials, v.Unfit = v.credentials(cfg, now)
	}
	return v
}

// Record returns the trust record that the view was built from.
func (v *View) Record() *Record { return v.from.record }

// SharedKeys returns the keys from the files that node.yaml names, which a joining node
// receives. It omits the founding CA's key once that CA has been rotated.
func (v *View) SharedKeys() provision.Keys {
	keys := provision.Keys{Ring: v.from.ring, Tokens: v.from.tokens, Directory: v.from.directory}
	if v.from.record.Find(KindAuthority, Active) == nil {
		keys.Authority = v.from.authorityKey
	}
	return keys
}

func loadConfig(cfg *config.Config) transport.LoadConfig {
	return transport.LoadConfig{CAFile: cfg.Identity.CA, CertFile: cfg.Identity.Cert, KeyFile: cfg.Identity.Key, Cluster: cfg.Cluster, Role: transport.RoleNode}
}

// credentials returns the node's TLS credentials. It uses the automatically renewed
// certificate if that is valid, and otherwise the certificate named in node.yaml. A
// manually installed certificate still takes effect: it comes with a new private key,
// which makes the renewed certificate invalid.
func (v *View) credentials(cfg *config.Config, now func() time.Time) (*transport.Credentials, error) {
	load := loadConfig(cfg)
	load.Now, load.Revoked, load.Renewed = now, v.from.record.Nodes, v.from.record.Renewed
	check := func(cert []byte) (*transport.Credentials, error) {
		return load.Check(&transport.Issued{CAPEM: v.Authorities, CertPEM: cert, KeyPEM: v.keyOf(cert)})
	}
	creds, err := check(v.from.renewed)
	// The trust record also holds the renewed certificate, so use that copy if the
	// local file is corrupt. If the file is valid but holds a different certificate,
	// prefer the file, because it may be newer than the record.
	if cert := v.from.record.Renewed[cfg.Node]; cert != nil && v.from.renewed != nil && (err != nil || bytes.HasPrefix(v.from.renewed, cert)) {
		if recorded, unfit := check(slices.Concat(cert, v.from.record.crossSigned())); unfit == nil {
			creds, err = recorded, nil
		}
	}
	if err != nil {
		creds, err = check(v.from.record.withKeptChain(v.from.identity.CertPEM))
	}
	if err != nil {
		return nil, errors.Join(err, v.from.nodeKeysErr)
	}
	if id := creds.Identity(); id.Node != cfg.Node || id.Region != cfg.Region {
		return nil, fmt.Errorf("the certificate %s is for node %s in %s: issue one for %s in %s, or correct identity.cert",
			cfg.Identity.Cert, id.Node, id.Region, cfg.Node, cfg.Region)
	}
	return creds, nil
}

// trusted returns the CA certificates in file and in the record, except retired ones.
func (r *Record) trusted(file []byte) (all []byte) {
	certs, err := transport.ParseCertificates(file)
	if err != nil {
		return file // validating the credentials reports the error
	}
	for _, cert := range certs {
		text := encodeCertificate(cert)
		if !slices.ContainsFunc(r.Keys, func(k Key) bool { return bytes.Equal(k.Public, text) }) {
			all = append(all, text...)
		}
	}
	for _, k := range r.Keys {
		if k.Kind == KindAuthority && k.State != Retired {
			all = append(all, k.Public...)
		}
	}
	return all
}

func encodeCertificate(cert *x509.Certificate) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Raw})
}

// Trusts reports whether certificates from a CA would still be accepted.
func (v *View) Trusts(a *transport.Authority) bool {
	return bytes.Contains(v.from.record.trusted(a.CertPEM()), a.CertPEM())
}

// Authority returns the active CA.
func (v *View) Authority() (*transport.Authority, error) {
	secret := v.from.authorityKey
	if k := v.from.record.Find(KindAuthority, Active); k != nil {
		if secret = v.from.secrets[k.ID]; secret == nil {
			return nil, api.Refuse("not_here", "this node has not fetched the CA key yet")
		}
	}
	a, err := transport.ParseAuthority(v.Authorities, secret)
	if err != nil {
		return nil, api.Refuse("no_authority", "this node has no private key for a trusted CA")
	}
	return a, nil
}

// Sign issues a certificate, and returns it followed by the cross-signed CA
// certificates, newest first.
func (v *View) Sign(issue transport.IssueConfig, public any) ([]byte, error) {
	a, err := v.Authority()
	if err != nil {
		return nil, err
	}
	chain, err := a.Sign(issue, public)
	return append(chain, v.from.record.crossSigned()...), err
}

// crossSigned returns the cross-signed CA certificates that follow a node's certificate
// in its chain, newest first.
func (r *Record) crossSigned() (chain []byte) {
	shown := 0
	for _, k := range slices.Backward(r.Keys) {
		if k.CrossSigned != nil && k.State != Staged && shown < crossSignedShown {
			chain = append(chain, k.CrossSigned...)
			shown++
		}
	}
	if shown < crossSignedShown {
		chain = append(chain, r.Kept.CrossSigned...)
	}
	return chain
}

// Outdated reports whether cert was signed by a CA other than the active one.
func (v *View) Outdated(cert *x509.Certificate) bool {
	k := v.from.record.Find(KindAuthority, Active)
	if k == nil {
		return false
	}
	signer, err := transport.ParseCertificates(k.Public)
	return err == nil && !bytes.Equal(cert.AuthorityKeyId, signer[0].SubjectKeyId)
}

// MissingSecrets returns the IDs of the secrets that this voter has yet to fetch.
func (v *View) MissingSecrets() (ids []string) {
	for _, k := range v.from.record.Keys {
		if v.Ring != nil && k.Needed() && v.from.secrets[k.ID] == nil {
			ids = append(ids, k.ID)
		}
	}
	return ids
}

// NeededSecrets returns the secrets that every voter must hold, omitting those that
// this node lacks.
func (v *View) NeededSecrets() map[string][]byte {
	secrets := map[string][]byte{}
	for _, k := range v.from.record.Keys {
		if secret := v.from.secrets[k.ID]; secret != nil && k.Needed() {
			secrets[k.ID] = secret
		}
	}
	return secrets
}

// Out reports whether a node was revoked and has not joined again.
func (v *View) Out(node string) bool { return v.from.record.Out[node] }

// RevokedNodes returns the sorted names of the nodes that were revoked and have not
// joined again.
func (v *View) RevokedNodes() (names []string) {
	for name, out := range v.from.record.Out {
		if out {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// IssueToken signs a numbered token. It fails on a node without a signing key.
func (v *View) IssueToken(holder string, roles []string, number uint64, life time.Duration) (string, error) {
	if v.Issuer == nil {
		return "", api.Refuse("not_here", "this node holds no key to issue tokens")
	}
	return v.Issuer.Numbered(holder, roles, number, life)
}
