package keystore

import (
	"bytes"
	"crypto/x509"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

const (
	// lastingLife is the shortest lifetime for which a token's expiry is monitored.
	// Tokens with a shorter lifetime are meant to expire.
	lastingLife = 30 * 24 * time.Hour
	// missedFor is how long a token is still reported after it has expired. Without
	// this period, the expiry alert would clear just when the token's holder loses
	// access. The period is limited so that a token that nobody needs any more does
	// not keep the alert firing.
	missedFor = 7 * 24 * time.Hour
)

// AuthorityEnd returns the expiry of the CA that signed this node's certificate. The
// certificate is invalid after that, regardless of its own expiry.
func (v *View) AuthorityEnd() (end time.Time, known bool) {
	if v.Credentials == nil {
		return end, false
	}
	trusted, _ := transport.ParseCertificates(v.Authorities) // already parsed successfully for v.Credentials
	for _, a := range trusted {
		if bytes.Equal(a.SubjectKeyId, v.Credentials.Leaf().AuthorityKeyId) && a.NotAfter.After(end) {
			end, known = a.NotAfter, true
		}
	}
	return end, known
}

// TokenEnds returns, for each role, the earliest time at which a token holder will
// lose that role because all of their long-lived tokens with the role have expired.
// Roles are tracked separately, so that a new token for an operator's servers does not
// hide the expiry of that operator's administrator token.
//
// Tokens signed offline with a voter's key files are not in the audit log and are not
// counted.
func (s *Store) TokenEnds() map[string]time.Time {
	type grant struct{ holder, role string }
	v, now := s.View(), s.now()
	tokens := slices.DeleteFunc(s.Tokens().lastingTokens(v.from.record), v.inherited())
	if len(s.cfg.Operators) > 0 {
		tokens = append(tokens, v.firstToken(s.cfg.Operators[0].ID)...)
	}
	last := map[grant]time.Time{}
	for _, t := range tokens {
		if t.forgotten(now) || v.Record().revokes(t) || v.keyEnded(t.keyID) {
			continue
		}
		for _, role := range t.roles {
			if g := (grant{t.holder, role}); t.end.After(last[g]) {
				last[g] = t.end
			}
		}
	}
	first := map[string]time.Time{}
	for g, end := range last {
		if known, found := first[g.role]; !found || end.Before(known) {
			first[g.role] = end
		}
	}
	return first
}

// issuedToken describes a token as reconstructed from the audit log.
type issuedToken struct {
	tenant token.Tenant
	holder string
	by     string
	roles  []string
	end    time.Time
	number uint64
	logged time.Time
	// keyID identifies the signing key. It is empty for a key from keys.tokens.
	keyID string
}

func (t issuedToken) forgotten(now time.Time) bool { return now.Sub(t.end) > missedFor }

// DescribeToken returns the audit log text for an issued token. The format must not
// change, because lastingToken parses it from stored records.
func DescribeToken(holder string, roles []string, expiry time.Time) string {
	return holder + " as " + strings.Join(roles, ",") + " until " + expiry.UTC().Format(time.RFC3339)
}

// lastingToken parses the event of an issued token, and reports whether the token is
// long-lived. It parses from the end, because a holder's name may contain any words.
func (e Event) lastingToken() (t issuedToken, is bool) {
	as, until := strings.LastIndex(e.About, " as "), strings.LastIndex(e.About, " until ")
	if e.Action != ActionIssued || as < 0 || until < as+len(" as ") {
		return t, false
	}
	end, err := time.Parse(time.RFC3339, e.About[until+len(" until "):])
	t = issuedToken{holder: e.About[:as], roles: strings.Split(e.About[as+len(" as "):until], ","), end: end, number: e.Seq}
	t.logged, t.tenant = time.UnixMilli(e.AtMS), e.tenantOf(t.holder, t.roles)
	return t, err == nil && t.lasts()
}

// lasts rounds, because the event is logged slightly after the token is signed.
func (t issuedToken) lasts() bool { return t.end.Sub(t.logged).Round(time.Hour) >= lastingLife }

// nextSigner returns the token signing key that this event activates, if any.
func (e Event) nextSigner() (keyID string, is bool) {
	keyID, is = strings.CutPrefix(e.About, KindTokens+" ")
	return keyID, is && e.Action == "key "+Active
}

// leastNeeded returns the index of the event to drop from a full audit log. It picks
// the oldest event that TokenEnds does not need to report token expiry. If all are
// needed, it picks the oldest event that records an issued token. Revoked tokens are
// not needed, so the event that issued such a token is dropped before the event that
// revoked it.
func (r *Record) leastNeeded(events []Event, now time.Time) int {
	oldestToken := -1
	for i, e := range events {
		if _, signs := e.nextSigner(); signs {
			continue
		}
		if t, lasts := e.lastingToken(); !lasts || t.forgotten(now) || r.revokes(t) {
			return i
		}
		if oldestToken < 0 {
			oldestToken = i
		}
	}
	return max(oldestToken, 0)
}

func (r *Record) lastingTokens() (tokens []issuedToken) {
	signer := ""
	for _, e := range r.Log {
		if id, is := e.nextSigner(); is {
			signer = id
		} else if t, is := e.lastingToken(); is {
			t.keyID = signer
			tokens = append(tokens, t)
		}
	}
	return tokens
}

// inherited returns a function that reports whether a token is invalid because it was
// issued by the cluster from which this one was recovered, and was not kept. The audit
// log does not say which cluster issued a token, so the function checks whether the
// token predates this cluster's first CA.
func (v *View) inherited() func(issuedToken) bool {
	a := v.firstAuthority()
	return func(t issuedToken) bool {
		return a != nil && !a.MaxPathLenZero && t.logged.Before(a.NotBefore) && !v.Record().Kept.includes(t)
	}
}

// firstToken reconstructs the details of the administrator token in cluster.json,
// which is not in the audit log. `cluster init` and the documented recovery procedure
// both issue this token to the first operator when they create the first CA, so the
// CA's creation time gives the token's age. Clusters created by v0.1.0 have no such
// token.
func (v *View) firstToken(holder string) []issuedToken {
	a := v.firstAuthority()
	if a == nil || a.MaxPathLenZero {
		return nil
	}
	made := a.NotBefore.Add(provision.Slack)
	t := issuedToken{tenant: token.TenantCluster, holder: holder, roles: []string{token.RoleOperator, token.RoleAuditor, token.RoleAdmin, token.RoleStudio}, end: made.Add(provision.CertificateLife)}
	for _, e := range v.from.record.Log { // a recovered cluster inherits keys
		if id, is := e.nextSigner(); is && time.UnixMilli(e.AtMS).Before(made) {
			t.keyID = id
		}
	}
	return []issuedToken{t}
}

// firstAuthority returns the cluster's oldest CA. It also searches the trust record,
// because the CA file of a node that joined later may not contain it.
func (v *View) firstAuthority() *x509.Certificate {
	text := slices.Clone(v.Authorities)
	for _, k := range v.from.record.Keys {
		if k.Kind == KindAuthority {
			text = append(text, k.Public...)
		}
	}
	all, err := transport.ParseCertificates(text)
	if err != nil {
		return nil
	}
	return slices.MinFunc(all, func(a, b *x509.Certificate) int { return a.NotBefore.Compare(b.NotBefore) })
}

// keyEnded reports whether a token signing key has been revoked. An empty id stands
// for the initial keys, in the file named by the keys.tokens setting, and counts as
// revoked once all of those keys are revoked.
func (v *View) keyEnded(id string) bool {
	if id != "" {
		return slices.Contains(v.endedKeys, id)
	}
	for id := range v.from.tokens.Verifier("", nil).Keys {
		if !slices.Contains(v.endedKeys, id) {
			return false
		}
	}
	return true
}
