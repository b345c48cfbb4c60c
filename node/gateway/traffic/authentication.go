package traffic

import (
	"net/netip"
)

// Authenticate calls verify, which checks a credential's signature, unless too many
// verifications from the address have failed. A credential that has passed before is always
// verified, so that one bad client cannot lock out the others behind the same address.
func (l *Limiter) Authenticate(addr netip.Addr, credential string, verify func() (ok bool)) *Refusal {
	network, key := Network(addr), hash(credential)
	refusal, imposed := l.mayVerify(network, key)
	if refusal != nil {
		l.logBlock(imposed)
		return refusal
	}
	if !verify() {
		l.Fail(addr, credential)
		return nil
	}
	l.Accept(credential)
	return nil
}

// Accept records that a credential is authentic.
func (l *Limiter) Accept(credential string) {
	key := hash(credential)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.accepted.Put(key, struct{}{})
}

// Fail charges a failed authentication to an address, and forgets that the credential has
// passed before.
func (l *Limiter) Fail(addr netip.Addr, credential string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.accepted.Delete(hash(credential))
	l.established.Delete(pairKey(Network(addr), hash(credential)))
	l.failures.take(hash(Network(addr)), 1, l.now())
}

// Establish records that a credential's owner uses it from an address.
func (l *Limiter) Establish(addr netip.Addr, credential string) {
	key := pairKey(Network(addr), hash(credential))
	l.mu.Lock()
	defer l.mu.Unlock()
	l.established.Put(key, struct{}{})
}

// Misuse is like Fail for a valid credential, but does nothing if the credential is established
// at the address. Otherwise one faulty job would stop all of an operator's payments.
func (l *Limiter) Misuse(addr netip.Addr, credential string) {
	key := pairKey(Network(addr), hash(credential))
	l.mu.Lock()
	_, established := l.established.Get(key)
	l.mu.Unlock()
	if !established {
		l.Fail(addr, credential)
	}
}

func pairKey(network netip.Prefix, credential uint64) uint64 { return hash(network) ^ credential }

func (l *Limiter) mayVerify(network netip.Prefix, credential uint64) (*Refusal, *Block) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, known := l.accepted.Get(credential); known {
		return nil, nil
	}
	if _, known := l.established.Get(pairKey(network, credential)); known {
		return nil, nil
	}
	now, target, key := l.now(), network.String(), hash(network)
	if l.addressBlocks.blocks(target, now) {
		return refusalFor(Blocked, maxRetryAfter), nil
	}
	if wait := l.failures.take(key, 1, now); wait > 0 {
		return refusalFor(FailedAuthRate, wait), l.addressBlocks.strike(target, now)
	}
	l.failures.refund(key, 1) // only a failure is charged, or concurrent logins would be refused
	return nil, nil
}
