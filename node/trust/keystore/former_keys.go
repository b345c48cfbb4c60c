package keystore

import "time"

// formerKeyLife is how long a token key is accepted after its rotation, by default.
const formerKeyLife = 90 * 24 * time.Hour

// Expired reports whether k is a former token key that is no longer accepted.
func (k Key) Expired(now time.Time) bool {
	return k.ExpiresAtMS != 0 && now.UnixMilli() >= k.ExpiresAtMS
}

// ExpireFormerKeys gives the former token keys in next an expiry, and never postpones
// one. If life is 0, a key lasts for 90 days, or as long as the last unrevoked token
// that the cluster has issued with it.
func (v *View) ExpireFormerKeys(next *Record, issued TokenLog, now time.Time, life time.Duration) {
	for i, k := range next.Keys {
		if k.Kind != KindTokens || k.State != Former {
			continue
		}
		expiryMS := now.Add(life).UnixMilli()
		if life == 0 {
			expiryMS = max(now.Add(formerKeyLife).UnixMilli(), v.lastTokenExpiryMS(issued, k.ID))
		}
		if k.ExpiresAtMS == 0 || expiryMS < k.ExpiresAtMS {
			next.Keys[i].ExpiresAtMS = expiryMS
		}
	}
}

func (v *View) lastTokenExpiryMS(issued TokenLog, keyID string) (last int64) {
	_, founding := v.from.tokens.Verifier("", nil).Keys[keyID]
	inherited := v.inherited()
	for _, t := range issued.lastingTokens(v.from.record) {
		if (t.keyID == keyID || t.keyID == "" && founding) && !v.Record().revokes(t) && !inherited(t) {
			last = max(last, t.end.UnixMilli())
		}
	}
	return last
}

func (s *Store) keyExpired(v *View, id string) bool {
	for _, k := range v.from.record.Keys {
		if k.ExpiresAtMS != 0 && k.ID == id {
			return k.Expired(s.now())
		}
	}
	return false
}
