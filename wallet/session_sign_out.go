package wallet

import "crypto/sha256"

// SignOut revokes a wallet's player tokens and launch codes. Its sessions and rounds stay open.
// It requires version 7.
type SignOut struct {
	Meta
	Wallet ID
	// Key is the idempotency key, so that a delayed retry does not end a later launch.
	Key string
}

// Kind implements Op.
func (*SignOut) Kind() Kind { return KindSignOut }

func (o *SignOut) encode(w *writer) { o.Meta.encode(w); w.id(o.Wallet); w.string(o.Key) }

func (o *SignOut) decode(r *reader) { o.Meta.decode(r); o.Wallet, o.Key = r.id(), r.string() }

func (o *SignOut) key() cashKey { return scopedKey(o.Wallet[:], o.Key, "sign out") }

func (*SignOut) digest() Hash { return sha256.Sum256([]byte{domainRequest, byte(KindSignOut)}) }

func (o *SignOut) apply(s *Shard) (*Result, error) {
	a := s.account(o.Wallet)
	if a == nil {
		return nil, refuse(CodeUnknownWallet, "no wallet %s", o.Wallet)
	}
	key, request := o.key(), o.digest()
	if res, err := s.decidedKey(key, o.Key, request); res != nil || err != nil {
		return res, err
	}
	if !validName(o.Key) {
		return nil, refuse(CodeInvalid, "signing out needs a key of 1 to %d bytes", maxKeyBytes)
	}
	if err := o.checkOrigin(); err != nil {
		return nil, err
	}
	a.hasLimits = true
	a.limits.SignOuts++
	s.keepCash(key, &cashRecord{request: s.cashDigest(request), kind: KindSignOut})
	a.seq++
	return s.walletResult(a), nil
}

// tokens returns how often the player's tokens have been revoked.
func (a *account) tokens() uint64 { return a.block.state().Tokens + a.limits.SignOuts }
