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
	// lastingLife is the shortest life of a token that somebody has to replace. Shorter ones
	// are meant to run out.
	lastingLife = 30 * 24 * time.Hour
	// missedFor is how long a token counts after its end: an alert must not clear at the
	// moment of the lockout, and a holder who has left must not keep it up for ever.
	missedFor = 7 * 24 * time.Hour
)

// AuthorityEnd is when the authority ends that signed this node's certificate. The
// certificate is worth nothing after that, whatever it says itself.
func (v *View) AuthorityEnd() (end time.Time, known bool) {
	if v.Credentials == nil {
		return end, false
	}
	trusted, _ := transport.ParseCertificates(v.Authorities) // the credentials were made of them
	for _, a := range trusted {
		if bytes.Equal(a.SubjectKeyId, v.Credentials.Leaf().AuthorityKeyId) && a.NotAfter.After(end) {
			end, known = a.NotAfter, true
		}
	}
	return end, known
}

// TokenEnds has, by role, when the first holder is left without a token of that role. A later
// token replaces an earlier one only in the roles that it has: one for an operator's servers
// does not let its administrators in.
//
// Tokens that were signed with a voter's files are in no log, and are not counted.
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

// issuedToken is what a node knows of a token that it has never seen.
type issuedToken struct {
	holder string
	roles  []string
	end    time.Time
	number uint64
	logged time.Time
	// keyID names the key that signed, "" one of keys.tokens.
	keyID string
}

func (t issuedToken) forgotten(now time.Time) bool { return now.Sub(t.end) > missedFor }

// about is the text of the token's event. lastingToken reads it, also from stored records.
func DescribeToken(holder string, roles []string, expiry time.Time) string {
	return holder + " as " + strings.Join(roles, ",") + " until " + expiry.UTC().Format(time.RFC3339)
}

// lastingToken reads from the end, since a holder's name may have any words.
func (e Event) lastingToken() (t issuedToken, is bool) {
	as, until := strings.LastIndex(e.About, " as "), strings.LastIndex(e.About, " until ")
	if e.Action != ActionIssued || as < 0 || until < as+len(" as ") {
		return t, false
	}
	end, err := time.Parse(time.RFC3339, e.About[until+len(" until "):])
	t = issuedToken{holder: e.About[:as], roles: strings.Split(e.About[as+len(" as "):until], ","), end: end, number: e.Seq}
	t.logged = time.UnixMilli(e.AtMS)
	// The event is a moment younger than its token.
	return t, err == nil && end.Sub(t.logged).Round(time.Hour) >= lastingLife
}

// nextSigner names the key that signs tokens from this event on.
func (e Event) nextSigner() (keyID string, is bool) {
	keyID, is = strings.CutPrefix(e.About, KindTokens+" ")
	return keyID, is && e.Action == "key "+Active
}

// leastNeeded is the index of the oldest event that TokenEnds does not need, or else of the
// oldest token. A revoked token is not needed, so it never outlasts its revocation.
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

// inherited tells the tokens of the cluster before a recovery, which no node takes. The log
// does not name their cluster, but they are older than this one's first authority.
func (v *View) inherited() func(issuedToken) bool {
	a := v.firstAuthority()
	return func(t issuedToken) bool { return a != nil && !a.MaxPathLenZero && t.logged.Before(a.NotBefore) }
}

// firstToken is the administrators' token of cluster.json, which is older than the log.
// `cluster init` makes it for the first operator together with the first authority, and so
// does a recovery by the manual. Clusters of the first release have none.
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

// firstAuthority looks into the record too: the file of a node that joined later lacks it.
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

// keyEnded takes "" for ended once all keys of keys.tokens are.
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
