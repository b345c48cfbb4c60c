package keystore

import (
	"iter"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api/token"
)

// RevocationLife is how long a person's revocation is kept after their last token has expired. It
// far exceeds the life of what that token issued, and any error of a clock that a node can run with.
const RevocationLife = 90 * 24 * time.Hour

// TokenLog holds the tokens that a series of events has issued, oldest first. It forgets a token
// once its holder has received another, well after its expiry. Its size therefore follows the
// holders and not their sign-ins. The zero value is empty.
type TokenLog struct {
	tokens []issuedToken
	signer string
	// compacted is the number of tokens after the last compaction.
	compacted int
}

type holderID struct {
	tenant token.Tenant
	holder string
}

// With returns the log after further events. l stays valid, but must not be extended again.
func (l TokenLog) With(events iter.Seq[Event]) TokenLog {
	for e := range events {
		e.About = strings.Clone(e.About) // it may be part of a much longer string
		if id, is := e.nextSigner(); is {
			l.signer = id
		}
		if t, _ := e.lastingToken(); t.holder != "" {
			t.keyID, t.by = l.signer, strings.Clone(e.By)
			l.tokens = append(l.tokens, t)
		}
		if len(l.tokens) > max(l.compacted+l.compacted/2, maxEvents) {
			l.compact()
		}
	}
	return l
}

// compact reads no clock, because a wrong one must not make a node forget valid tokens.
func (l *TokenLog) compact() {
	latest := map[holderID]time.Time{}
	for _, t := range l.tokens {
		latest[holderID{t.tenant, t.holder}] = t.logged
	}
	l.tokens = slices.DeleteFunc(slices.Clone(l.tokens), func(t issuedToken) bool { return t.forgotten(latest[holderID{t.tenant, t.holder}]) })
	l.compacted = len(l.tokens)
}

// lastingTokens returns the long-lived tokens of the log and of a record's recent events. A token
// may appear twice. The record alone has too few for a cluster with many brands.
func (l TokenLog) lastingTokens(r *Record) []issuedToken {
	tokens := r.lastingTokens()
	for _, t := range l.tokens {
		if t.lasts() {
			tokens = append(tokens, t)
		}
	}
	return tokens
}

// DropSpentRevocations removes the revocations of brands' staff whose tokens have all expired long
// ago. l must have every event of the audit log, which has every personal token. Other revocations
// stay, because they may concern a token that was signed offline.
func (r *Record) DropSpentRevocations(l TokenLog, isBrand func(name string) bool, now time.Time) {
	spent := map[string]bool{}
	for _, t := range l.tokens {
		if t.tenant == token.TenantBrand && strings.Contains(t.holder, "/") {
			soFar, seen := spent[t.holder]
			spent[t.holder] = (soFar || !seen) && now.Sub(t.end) > RevocationLife
		}
	}
	maps.DeleteFunc(r.Holders, func(key string, _ uint64) bool {
		holder, ofBrand := strings.CutPrefix(key, holderKey(token.TenantBrand, ""))
		return ofBrand && spent[holder] && !isBrand(holder)
	})
}

// SetTokens gives the store the tokens of the audit log, for [Store.TokenEnds].
func (s *Store) SetTokens(l TokenLog) { s.tokens.Store(&l) }

// Tokens returns the argument of the last SetTokens.
func (s *Store) Tokens() TokenLog {
	if l := s.tokens.Load(); l != nil {
		return *l
	}
	return TokenLog{}
}
