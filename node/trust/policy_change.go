package trust

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/signing"
)

// maxChangesPerHour limits an operator's own policy changes, because each one replicates
// the whole trust record.
const maxChangesPerHour = 30

// policyChange is a validated UpdateAccessRequest, with what is known about its sender.
type policyChange struct {
	revision     uint64
	add          []signing.Key
	remove       []string
	require      *bool
	setsNetworks bool
	networks     []netip.Prefix
	ceilings     map[string]int64

	byAdmin    bool
	signedWith string
	from       netip.Addr
}

func parsePolicyChange(req *edgereelv1.UpdateAccessRequest) (c policyChange, err error) {
	c = policyChange{revision: req.GetRevision(), remove: req.GetRemoveKeyIds(), require: req.RequireSignatures, setsNetworks: len(req.GetNetworks()) > 0}
	if max(len(req.GetAddKeys()), len(c.remove)) > signing.MaxKeys {
		return c, fmt.Errorf("an operator can have at most %d keys", signing.MaxKeys)
	}
	for _, id := range c.remove {
		if !signing.IsKeyID(id) {
			return c, fmt.Errorf("%.50q is not a key id", id)
		}
	}
	for _, text := range req.GetAddKeys() {
		key, err := signing.ParsePublicKey([]byte(text))
		if err != nil {
			return c, err
		}
		id := signing.KeyID(key)
		if slices.Contains(c.remove, id) {
			return c, fmt.Errorf("key %s is both added and removed", id)
		}
		c.add = append(c.add, signing.Key{ID: id, Public: key})
	}
	c.ceilings = map[string]int64{}
	for _, ceiling := range req.GetUnsignedGrants() {
		if _, twice := c.ceilings[ceiling.GetCurrency()]; twice || ceiling.GetDailyStakesMinor() < 0 {
			return c, fmt.Errorf("currency %.16q needs one ceiling, of 0 or more", ceiling.GetCurrency())
		}
		c.ceilings[ceiling.GetCurrency()] = ceiling.GetDailyStakesMinor()
	}
	c.networks, err = signing.ParseNetworks(req.GetNetworks())
	return c, err
}

// String describes the change for the audit log.
func (c policyChange) String() string {
	var parts []string
	for _, k := range c.add {
		parts = append(parts, "added key "+k.ID)
	}
	for _, id := range c.remove {
		parts = append(parts, "removed key "+id)
	}
	if c.require != nil {
		parts = append(parts, fmt.Sprint("signatures required: ", *c.require))
	}
	if len(c.networks) > 0 {
		parts = append(parts, fmt.Sprint("networks: ", c.networks))
	} else if c.setsNetworks {
		parts = append(parts, "networks: any")
	}
	for _, currency := range slices.Sorted(maps.Keys(c.ceilings)) {
		parts = append(parts, fmt.Sprintf("unsigned grants: %s=%d", currency, c.ceilings[currency]))
	}
	return strings.Join(parts, "; ")
}

// apply returns the changed policy, or errUnchanged. It authorizes an operator again,
// because the gateway may have used an outdated policy.
func (c policyChange) apply(old signing.Policy, now time.Time) (signing.Policy, error) {
	next := c.edited(old, now)
	unknown := slices.IndexFunc(c.remove, func(id string) bool { return old.Key(id) == nil })
	sameKeys := slices.EqualFunc(old.Keys, next.Keys, func(a, b signing.Key) bool { return a.ID == b.ID })
	switch {
	case unknown >= 0 && c.revision >= old.Revision: // a retry has an older revision
		return old, api.Refuse("invalid", "the operator has no key %s", c.remove[unknown])
	case sameKeys && old.Required == next.Required && slices.Equal(old.Networks, next.Networks) && maps.Equal(old.GrantCeilings, next.GrantCeilings):
		return old, errUnchanged
	case c.revision != old.Revision:
		return old, api.Refuse("stale_revision", "the policy is at revision %d", old.Revision)
	case len(next.Keys) > signing.MaxKeys:
		return old, api.Refuse("invalid", "an operator can have at most %d keys: remove one", signing.MaxKeys)
	case next.Required && len(next.Keys) == 0:
		return old, api.Refuse("invalid", "required signatures need at least one key")
	case c.byAdmin:
		return next, nil
	}
	if err := c.checkOwn(old, next); err != nil {
		return old, err
	}
	recent := slices.DeleteFunc(slices.Clone(old.ChangedAtMS), func(atMS int64) bool { return now.Sub(time.UnixMilli(atMS)).Abs() >= time.Hour })
	if len(recent) >= maxChangesPerHour {
		return old, api.RefuseFor(time.UnixMilli(recent[0]).Add(time.Hour).Sub(now), "rate_limited",
			"an operator can change its policy %d times an hour: wait, or ask an administrator", maxChangesPerHour)
	}
	next.ChangedAtMS = append(recent, now.UnixMilli())
	return next, nil
}

func (c policyChange) edited(p signing.Policy, now time.Time) signing.Policy {
	p.Revision++
	p.Keys = slices.DeleteFunc(slices.Clone(p.Keys), func(k signing.Key) bool { return slices.Contains(c.remove, k.ID) })
	for _, k := range c.add {
		if k.AddedAtMS = now.UnixMilli(); p.Key(k.ID) == nil {
			p.Keys = append(p.Keys, k)
		}
	}
	if c.require != nil {
		p.Required = *c.require
	}
	if c.setsNetworks {
		p.Networks = c.networks
	}
	if len(c.ceilings) > 0 {
		ceilings := map[string]int64{}
		maps.Copy(ceilings, p.GrantCeilings)
		maps.Copy(ceilings, c.ceilings)
		maps.DeleteFunc(ceilings, func(_ string, minor int64) bool { return minor == 0 })
		p.GrantCeilings = ceilings
	}
	return p
}

// checkOwn checks that both policies admit an operator's request, so that a thief cannot
// make the change and the operator cannot lock itself out.
func (c policyChange) checkOwn(old, next signing.Policy) error {
	switch {
	case len(old.Keys) > 0 && old.Key(c.signedWith) == nil:
		return api.Refuse("signature_missing", "the change must be signed with one of the operator's keys")
	case !old.Allows(c.from):
		return api.Refuse("wrong_network", "the operator does not allow requests from %s", c.from)
	case next.Required && next.Key(c.signedWith) == nil:
		return api.Refuse("invalid", "that could lock the operator out: first add a key that will remain, then sign this change with it")
	case !next.Allows(c.from):
		return api.Refuse("invalid", "that would lock the operator out: include this request's address, %s", c.from)
	}
	return nil
}
