package keystore

import (
	"bytes"
	"cmp"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/transport"
)

// ActionCredentialsKept is a stored value of Event.Action.
const ActionCredentialsKept = "credentials kept"

// Kept lets casinos use a restored cluster with the tokens and the CA certificate of the one that
// it replaced (PROTOCOL 37). Only a restore sets it.
type Kept struct {
	// Tokens says, for each earlier cluster, which of its brands' tokens are accepted.
	Tokens map[string]KeptTokens `json:"tokens"`
	// SinceMS is when the first CA of those clusters became valid.
	SinceMS int64 `json:"since_ms"`
	// CrossSigned links this cluster's first CA to theirs. It is shown to clients, and no node
	// trusts those CAs, so the old hosts cannot join.
	CrossSigned []byte `json:"cross_signed"`
}

// KeptTokens excludes what an old host issues after the takeover. It still has the signing key,
// and its later numbers could be above those that this cluster revokes.
type KeptTokens struct {
	LastNumber uint64 `json:"last_number"`
	UntilMS    int64  `json:"until_ms"`
}

func (k Kept) includes(t issuedToken) bool {
	return len(k.Tokens) > 0 && t.tenant == token.TenantBrand && t.logged.UnixMilli() >= k.SinceMS
}

// verifyKept verifies another cluster's token. It accepts no player's token, launch code or
// approval, because the restore may have undone what used or ended it.
func (v *View) verifyKept(text string) (token.Claims, error) {
	var public jwt.Claims
	parsed, err := jwt.ParseSigned(text, []jose.SignatureAlgorithm{jose.EdDSA})
	if err != nil || parsed.UnsafeClaimsWithoutVerification(&public) != nil || len(public.Audience) != 1 {
		return token.Claims{}, token.ErrWrongAudience
	}
	verifier := v.verifier
	verifier.Audience = public.Audience[0]
	kept, found := v.Record().Kept.Tokens[verifier.Audience]
	if !found || public.IssuedAt.Time().UnixMilli() > kept.UntilMS {
		return token.Claims{}, token.ErrWrongAudience
	}
	c, err := verifier.Verify(text)
	if c.Tenant() != token.TenantBrand || c.Player != "" || c.Launch != nil || c.RoundLink != nil || c.PaymentDigest != "" || c.Generation > kept.LastNumber {
		return token.Claims{}, token.ErrWrongAudience
	}
	return c, err
}

// withKeptChain completes a certificate that was issued from the CA's files.
func (r *Record) withKeptChain(cert []byte) []byte {
	if len(r.Kept.CrossSigned) == 0 || bytes.Count(cert, []byte("BEGIN CERTIFICATE")) != 1 {
		return cert
	}
	return slices.Concat(cert, []byte("\n"), r.crossSigned())
}

// ExportAuthority returns the active CA's key followed by the trusted certificates, or nil if
// this node lacks the key.
func (v *View) ExportAuthority() []byte {
	a, err := v.Authority()
	if err != nil {
		return nil
	}
	key, err := a.KeyPEM()
	if err != nil {
		return nil
	}
	return slices.Concat(key, v.Authorities)
}

// FormerAuthority is the CA of a cluster that is being replaced.
type FormerAuthority struct {
	active *transport.Authority
	// chain links active to the CAs before it.
	chain   []byte
	sinceMS int64
}

// ImportAuthority reads the result of ExportAuthority. r is the record of the same view.
func ImportAuthority(exported []byte, r *Record) (*FormerAuthority, error) {
	active, err := transport.ParseAuthority(exported, exported)
	if err != nil {
		return nil, err
	}
	first := (&View{Authorities: exported, from: sources{record: r}}).firstAuthority()
	if first == nil || first.MaxPathLenZero && bytes.Equal(encodeCertificate(first), active.CertPEM()) {
		return nil, errors.New("a CA from v0.1.0 cannot sign another CA")
	}
	return &FormerAuthority{active, r.crossSigned(), first.NotBefore.UnixMilli()}, nil
}

// KeepCredentials returns the first record of the cluster that has the CA next and replaces r's.
// The revocations of r and of the other records stay in force.
func (r *Record) KeepCredentials(former *FormerAuthority, next *transport.Authority, others []*Record, now time.Time) (*Record, error) {
	link, err := former.active.CrossSign(next)
	if err != nil {
		return nil, err
	}
	kept := r.Next()
	kept.MoveTo(next.Cluster())
	kept.Kept = Kept{Tokens: copied(r.Kept.Tokens), SinceMS: cmp.Or(r.Kept.SinceMS, former.sinceMS), CrossSigned: slices.Concat(link, former.chain)}
	kept.Kept.Tokens[r.Cluster] = KeptTokens{LastNumber: r.Seq, UntilMS: now.UnixMilli()}
	kept.Holders = map[string]uint64{}
	for _, from := range append([]*Record{r}, others...) {
		for key, lowest := range from.Holders {
			if holder := strings.TrimPrefix(key, holderKey(token.TenantBrand, "")); !strings.Contains(holder, "\t") {
				// Another cluster's higher number would revoke tokens that this one has yet to issue.
				kept.RevokeHolder(token.TenantBrand, holder, min(lowest, kept.Seq))
			}
		}
	}
	return kept, nil
}

// Accepts reports whether r's cluster accepts the brands' tokens of a cluster.
func (r *Record) Accepts(cluster string) bool {
	_, kept := r.Kept.Tokens[cluster]
	return kept || cluster == r.Cluster
}
