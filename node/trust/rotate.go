package trust

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

// Rotate advances a key rotation by one step, once every node has applied the previous
// step. The first step stages a new key, which distributes it without using it. The
// second step activates the key. For a CA, a third step retires the old key.
func (s *Service) Rotate(ctx context.Context, req *edgereelv1.RotateRequest) (*edgereelv1.RotateResponse, error) {
	return s.rotate(ctx, eventOf(ctx, req), req)
}

func (s *Service) rotate(ctx context.Context, e keystore.Event, req *edgereelv1.RotateRequest) (*edgereelv1.RotateResponse, error) {
	kind := req.GetKind()
	if !slices.Contains([]string{keystore.KindAuthority, keystore.KindSeeds, keystore.KindTokens, keystore.KindDirectory}, kind) {
		return nil, api.Refuse("invalid", "kind %.40q is not authority, seeds, tokens or directory", kind)
	}
	ctx, cancel := context.WithTimeout(ctx, changeTimeout+askTimeout)
	defer cancel()
	v, err := s.latest(ctx)
	if err != nil {
		return nil, err
	}
	switch next, life := v.Record().Rotations[kind]+1, formerLife(req); {
	case life != 0 && (kind != keystore.KindTokens || life < time.Hour):
		return nil, api.Refuse("invalid", "only a former token key has a lifetime, of at least one hour: `edgereel cluster revoke token-key` ends it at once")
	case req.GetReadmitStopped() && kind != keystore.KindAuthority:
		return nil, api.Refuse("invalid", "only a rotation of the CA can readmit stopped edges")
	case req.GetRotation() == 0:
		return &edgereelv1.RotateResponse{Rotation: next}, nil
	case req.GetRotation() > next:
		return nil, api.Refuse("invalid", "the next rotation of %s is number %d", kind, next)
	}
	res, err := s.rotationStep(ctx, v, e, req)
	if err != nil {
		return nil, err
	}
	res.Rotation = req.GetRotation()
	return res, nil
}

func (s *Service) rotationStep(ctx context.Context, v *keystore.View, e keystore.Event, req *edgereelv1.RotateRequest) (_ *edgereelv1.RotateResponse, err error) {
	kind, r, all := req.GetKind(), v.Record(), s.askLive(ctx)
	next := r.Next()
	var k *keystore.Key
	switch lost, waits := lostKey(r, all), waitsFor(all, r.RotatedSeq); {
	case lost >= 0:
		k, e.Action = &r.Keys[lost], "key dropped"
		next.Keys = slices.Delete(next.Keys, lost, lost+1)
	case waits != "":
		return &edgereelv1.RotateResponse{Progress: "waiting: " + waits}, nil
	case r.Rotations[kind] >= req.GetRotation() && r.Find(kind, keystore.Active) != nil:
		return &edgereelv1.RotateResponse{Done: true, KeyId: r.Find(kind, keystore.Active).ID, FormerKeys: s.formerTokenKeys(r, kind), StoppedNodes: s.absentFrom(all, r)}, nil
	default:
		if wrong := s.checkClock(all); wrong != nil && kind == keystore.KindAuthority {
			return &edgereelv1.RotateResponse{Progress: fmt.Sprint("waiting: ", wrong)}, nil
		}
		if k, err = s.advance(v, next, kind); err != nil {
			return nil, err
		}
		if req.GetReadmitStopped() && !cmp.Or(next.Find(kind, keystore.Staged), next.Find(kind, keystore.Active), k).ReadmitsEdges {
			return nil, api.RefuseWithHint("invalid", "Run the command without --readmit-stopped, and join the stopped edges again.",
				"this rotation cannot readmit stopped edges, because it began without that or the cluster's upgrade is unfinished")
		}
		if kind == keystore.KindTokens && k.State == keystore.Active {
			v.ExpireFormerKeys(next, s.tokens(), s.Store.Now(), formerLife(req))
		}
		k.SinceMS, e.Action = s.Store.Now().UnixMilli(), "key "+k.State
	}
	e.About, next.RotatedSeq = k.Kind+" "+k.ID, next.Seq
	if req.GetReadmitStopped() {
		e.About += ", readmitting stopped edges"
	} else if kind == keystore.KindAuthority {
		next.LockOutStoppedEdges()
	}
	if err = s.commit(ctx, e, next); errors.Is(err, errOvertaken) {
		return &edgereelv1.RotateResponse{Progress: "waiting: " + err.Error()}, nil
	}
	return &edgereelv1.RotateResponse{KeyId: k.ID, Progress: e.Action + ": " + e.About}, err
}

func formerLife(req *edgereelv1.RotateRequest) time.Duration {
	return time.Duration(req.GetFormerTtlSeconds()) * time.Second
}

// formerTokenKeys lists the keys that are still accepted after a rotation of tokens.
func (s *Service) formerTokenKeys(r *keystore.Record, kind string) (keys []*edgereelv1.TrustKey) {
	for _, k := range r.Keys {
		if m := s.keyMessage(k); kind == keystore.KindTokens && k.Kind == kind && m.GetState() == keystore.Former {
			keys = append(keys, m)
		}
	}
	return keys
}

func (s *Service) keyMessage(k keystore.Key) *edgereelv1.TrustKey {
	m := &edgereelv1.TrustKey{KeyId: k.ID, Kind: k.Kind, State: k.State, SinceMs: k.SinceMS}
	switch {
	case k.State != keystore.Former:
	case k.Expired(s.Store.Now()):
		m.State, m.SinceMs = keystore.Retired, k.ExpiresAtMS
	default:
		m.ExpiresAtMs = k.ExpiresAtMS
	}
	return m
}

// waitsFor describes the nodes that have not caught up with the given version of the
// trust record. It ignores a secret key that all voters have lost. Such a key will
// never arrive, and waiting for it would block the rotation that replaces it.
func waitsFor(all []nodeAnswer, seq uint64) string {
	var waits []string
	for _, st := range all {
		st.Lacks = slices.DeleteFunc(slices.Clone(st.Lacks), func(id string) bool { return nobodyHas(all, id) })
		if why := st.behind(seq); why != "" {
			waits = append(waits, st.node+" "+why)
		}
	}
	return strings.Join(waits, "; ")
}

// lostKey returns the index in r.Keys of a staged (not yet activated) key whose secret
// no voter has, or -1 if there is none. This happens if the node that generated the
// secret is lost. The key has never been used, so it can be dropped.
func lostKey(r *keystore.Record, all []nodeAnswer) int {
	return slices.IndexFunc(r.Keys, func(k keystore.Key) bool { return k.State == keystore.Staged && nobodyHas(all, k.ID) })
}

func nobodyHas(all []nodeAnswer, id string) bool {
	return !slices.ContainsFunc(all, func(st nodeAnswer) bool { return st.err != nil || st.Votes && !slices.Contains(st.Lacks, id) })
}

// advance edits the new trust record to perform one rotation step for the given kind
// of key. It returns the key that it staged, activated or retired.
func (s *Service) advance(v *keystore.View, next *keystore.Record, kind string) (*keystore.Key, error) {
	if k := next.Find(kind, keystore.Former); k != nil && kind == keystore.KindAuthority {
		k.State = keystore.Retired
		next.Rotations[kind]++
		return k, nil
	}
	if next.Find(kind, keystore.Staged) == nil {
		k, err := s.newKey(v, kind)
		next.Keys = append(next.Keys, k)
		return next.Find(kind, keystore.Staged), err
	}
	if k := next.Find(kind, keystore.Active); k != nil {
		k.State, k.SinceMS = keystore.Former, s.Store.Now().UnixMilli()
	} else {
		founding, err := s.foundingKeys(v, kind)
		if err != nil {
			return nil, err
		}
		next.Keys = append(founding, next.Keys...)
	}
	k := next.Find(kind, keystore.Staged)
	k.State = keystore.Active
	if kind != keystore.KindAuthority {
		next.Rotations[kind]++
	}
	return k, nil
}

// foundingKeys returns trust record entries for the signing keys that the cluster was
// created with. Until the first rotation, these keys exist only in the nodes' files.
// Recording them as Former (accepted, but no longer used to sign) allows them to be
// revoked later.
func (s *Service) foundingKeys(v *keystore.View, kind string) (keys []keystore.Key, err error) {
	k := keystore.Key{Kind: kind, State: keystore.Former, SinceMS: s.Store.Now().UnixMilli()}
	switch kind {
	case keystore.KindAuthority:
		a, err := v.Authority()
		if err != nil {
			return nil, err
		}
		k.ID, k.Public = keystore.KeyID(a.CertPEM()), a.CertPEM()
		keys = append(keys, k)
	case keystore.KindTokens:
		public := v.SharedKeys().Tokens.Verifier("", nil).Keys
		for _, id := range slices.Sorted(maps.Keys(public)) {
			k.ID, k.Public = id, public[id]
			keys = append(keys, k)
		}
	}
	return keys, nil
}

// newKey makes a key and stores its secret on this node.
func (s *Service) newKey(v *keystore.View, kind string) (keystore.Key, error) {
	k, secret := keystore.Key{Kind: kind, State: keystore.Staged}, make([]byte, ed25519.SeedSize)
	_, err := io.ReadFull(s.Rand, secret)
	switch {
	case err != nil:
		return k, fmt.Errorf("make a key: %w", err)
	case kind == keystore.KindTokens:
		k.Public = ed25519.NewKeyFromSeed(secret)[ed25519.SeedSize:]
	case kind == keystore.KindAuthority:
		if secret, err = s.newAuthority(v, &k); err != nil {
			return k, err
		}
	}
	k.ID = keystore.KeyID(secret)
	if err := s.Store.SaveSecret(secret); err != nil {
		return k, api.Refuse("unavailable", "node %s: %s", s.Store.Config().Node, err)
	}
	return k, nil
}

func (s *Service) newAuthority(v *keystore.View, k *keystore.Key) (secret []byte, err error) {
	present, err := v.Authority()
	if err != nil {
		return nil, err
	}
	cfg := provision.AuthorityOf(present.Cluster(), s.Store.Now())
	cfg.TrustsEdges = !v.RestrictsEdges()
	next, err := transport.NewAuthority(cfg)
	if err != nil {
		return nil, err
	}
	k.Public, k.ReadmitsEdges = next.CertPEM(), v.RestrictsEdges()
	if k.CrossSigned, err = present.CrossSign(next); err != nil {
		return nil, err
	}
	return next.KeyPEM()
}
