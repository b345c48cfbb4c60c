package keystore

import (
	"bytes"
	"crypto/x509"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/internal/provision"
	"github.com/edgereel/edgereel/transport"
)

const (
	// lastingLife is the shortest lifetime for which a token's expiry is monitored.
	// Tokens with a shorter lifetime are meant to expire.
	lastingLife = 30 * 24 * time.Hour
	// missedFor is how long an expired token is still reported. The alert must not
	// clear at the moment of the lockout, but a holder who has left must not keep it
	// firing forever.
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

// TokenEnds returns, for each role, the earliest time at which some holder's last
// token with that role expires. A newer token replaces an older one only for the roles
// that it has. For example, a token for an operator's servers does not replace its
// administrators' token.
//
// Tokens signed offline with a voter's key files are not in the audit log and are not
// counted.
func (s *Store) TokenEnds() map[string]time.Time {
	type grant struct{ holder, role string }
	v, now := s.View(), s.now()
	tokens := slices.DeleteFunc(v.from.record.lastingTokens(), v.inherited())
	if len(s.cfg.Operators) > 0 {
		tokens = append(tokens, v.firstToken(s.cfg.Operators[0].ID)...)
	}
	last := map[grant]time.Time{}
	for _, t := range tokens {
		if t.forgotten(now) || t.number < v.NumberOf(t.holder) || v.keyEnded(t.keyID) {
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
	holder string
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
	t.logged = time.UnixMilli(e.AtMS)
	// Round, because the event is logged slightly after the token is signed.
	return t, err == nil && end.Sub(t.logged).Round(time.Hour) >= lastingLife
}

// nextSigner returns the token signing key that this event activates, if any.
func (e Event) nextSigner() (keyID string, is bool) {
	keyID, is = strings.CutPrefix(e.About, KindTokens+" ")
	return keyID, is && e.Action == "key "+Active
}

// leastNeeded returns the index of the oldest event that TokenEnds does not need, or
// else that of the oldest token. A revoked token is not needed, so its event is
// dropped before the revocation's.
func (r *Record) leastNeeded(events []Event, now time.Time) int {
	oldestToken := -1
	for i, e := range events {
		if _, signs := e.nextSigner(); signs {
			continue
		}
		if t, lasts := e.lastingToken(); !lasts || t.forgotten(now) || t.number < r.Holders[t.holder] {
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

// inherited returns a predicate for tokens issued before a cluster recovery, which are
// no longer valid. The log does not name their cluster, but they predate this
// cluster's first CA.
func (v *View) inherited() func(issuedToken) bool {
	a := v.firstAuthority()
	return func(t issuedToken) bool { return a != nil && !a.MaxPathLenZero && t.logged.Before(a.NotBefore) }
}

// firstToken describes the administrator token in cluster.json, which predates the
// audit log. `cluster init` issues it for the first operator when it creates the first
// CA, as does the documented recovery procedure. Clusters created by v0.1.0 have no
// such token.
func (v *View) firstToken(holder string) []issuedToken {
	a := v.firstAuthority()
	if a == nil || a.MaxPathLenZero {
		return nil
	}
	made := a.NotBefore.Add(provision.Slack)
	t := issuedToken{holder: holder, roles: []string{token.RoleOperator, token.RoleAuditor, token.RoleAdmin, token.RoleStudio}, end: made.Add(provision.CertificateLife)}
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

// keyEnded reports whether a token key has been revoked. The empty ID counts as
// revoked once all keys in keys.tokens are.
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
