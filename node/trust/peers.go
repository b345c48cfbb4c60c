package trust

import (
	"context"
	"crypto/hmac"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/trust/access"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/node/trust/provision"
)

// Method is the name of the mesh RPC for trust. Its messages are JSON.
const Method = "trust"

// question requests a node's trust status. Each optional field asks for something
// extra in the response.
type question struct {
	// After asks for the node's trust record, if the record's Seq is greater than
	// *After.
	After *uint64 `json:"after,omitempty"`
	// Proof asks for the cluster's secret keys, which only a voter receives. It shows
	// that the caller has this cluster's seed key ring; see seeds.Ring.Proof.
	Proof []byte `json:"proof,omitempty"`
	// Renew is the caller's certificate in DER, and requests its renewal.
	Renew []byte `json:"renew,omitempty"`
	// NewKey asks that the renewed certificate be for a new key.
	NewKey *keystore.KeyChange `json:"new_key,omitempty"`
	// CheckpointKey is a verifier key of the caller, to be added to the trust record.
	CheckpointKey string `json:"checkpoint_key,omitempty"`
	// Placeholder is to be added to the trust record.
	Placeholder *keystore.Placeholder `json:"placeholder,omitempty"`
}

type answer struct {
	// Saved is the sequence number of the trust record on the node's disk.
	Saved uint64   `json:"saved"`
	Votes bool     `json:"votes"`
	Lacks []string `json:"lacks,omitempty"`
	// Enforced is the sequence number of the record whose access policies the node
	// enforces.
	Enforced uint64 `json:"enforced"`
	// Outdated is true if the node's certificate is not from the active CA.
	Outdated    bool  `json:"outdated,omitempty"`
	ExpiresAtMS int64 `json:"expires_at_ms"`
	NowMS       int64 `json:"now_ms"`
	// ForwardsTokens and KnowsTenants are always true, because v0.8.0 reads them.
	ForwardsTokens bool `json:"forwards_tokens,omitempty"`
	KnowsTenants   bool `json:"knows_tenants,omitempty"`

	Record  json.RawMessage   `json:"record,omitempty"`
	Secrets map[string][]byte `json:"secrets,omitempty"`
	Renewed []byte            `json:"renewed,omitempty"`
}

// Serve handles [Method].
func (s *Service) Serve(ctx context.Context, peer string, body []byte) ([]byte, error) {
	var q question
	if err := json.Unmarshal(body, &q); err != nil {
		return nil, fmt.Errorf("decode a trust request: %w", err)
	}
	a, err := s.answer(ctx, peer, q)
	if err != nil {
		return nil, err
	}
	return json.Marshal(a)
}

func (s *Service) answer(ctx context.Context, peer string, q question) (a answer, err error) {
	a.ForwardsTokens, a.KnowsTenants = true, true
	a.Saved = s.Store.SavedSeq() // read before the view, so that the view is at least as new
	v := s.Store.View()
	if v.Unfit != nil {
		return a, v.Unfit
	}
	a.Enforced, a.NowMS = v.Record().Seq, s.Store.Now().UnixMilli()
	a.Votes, a.Lacks, a.Outdated, a.ExpiresAtMS = v.Ring != nil, v.MissingSecrets(), v.Outdated(v.Credentials.Leaf()), v.Credentials.NotAfter().UnixMilli()
	switch {
	case q.After != nil && *q.After < v.Record().Seq && !v.Record().Unchecked():
		a.Record, err = json.Marshal(v.Record())
	case q.Proof != nil && !s.Trusts(peer):
		return a, access.Forbidden(peer, "the cluster's secrets")
	case q.Proof != nil && v.Ring != nil:
		if want, err := v.Ring.Proof(peer); err != nil || !hmac.Equal(want, q.Proof) {
			return a, fmt.Errorf("the first key in keys.seeds of %s is not that of %s", peer, s.Store.Config().Node)
		}
		a.Secrets = v.NeededSecrets()
	case q.Renew != nil:
		a.Renewed, err = s.renewFor(ctx, peer, q.Renew, q.NewKey)
	case q.CheckpointKey != "":
		err = s.recordCheckpointKey(ctx, peer, q.CheckpointKey)
	case q.Placeholder != nil:
		err = s.recordPlaceholder(ctx, peer, *q.Placeholder)
	}
	return a, err
}

func (s *Service) ask(ctx context.Context, node string, q question, limit time.Duration) (a answer, err error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if node == s.Store.Config().Node {
		return s.answer(ctx, node, q)
	}
	body, err := json.Marshal(q)
	if err == nil {
		body, err = s.Mesh.Call(ctx, node, Method, body)
	}
	if err == nil {
		err = json.Unmarshal(body, &a)
	}
	a.Votes = a.Votes && s.Trusts(node)
	return a, err
}

// nodeAnswer is a node's response, or the error from calling it.
type nodeAnswer struct {
	answer

	node string
	err  error
}

// askAll asks nodes at the same time.
func (s *Service) askAll(ctx context.Context, nodes []string, q question) []nodeAnswer {
	all := make([]nodeAnswer, len(nodes))
	var calls sync.WaitGroup
	for i, node := range nodes {
		calls.Go(func() {
			a, err := s.ask(ctx, node, q, askTimeout)
			all[i] = nodeAnswer{a, node, err}
		})
	}
	calls.Wait()
	return all
}

// askLive requests the trust status of all live nodes and all voters. It includes
// voters that are down, because a key rotation must wait for them.
func (s *Service) askLive(ctx context.Context) []nodeAnswer {
	nodes := s.Members.Voters()
	for _, p := range s.live() {
		nodes = append(nodes, p.Node)
	}
	slices.Sort(nodes)
	return s.askAll(ctx, slices.Compact(nodes), question{})
}

// absentFrom returns the founders and the joined nodes that askLive has left out.
func (s *Service) absentFrom(asked []nodeAnswer, r *keystore.Record) []string {
	nodes := slices.Collect(maps.Keys(r.Voters))
	for _, p := range s.Store.Config().Peers {
		nodes = append(nodes, p.Node)
	}
	slices.Sort(nodes)
	return slices.DeleteFunc(slices.Compact(nodes), func(node string) bool {
		return r.Out[node] || slices.ContainsFunc(asked, func(a nodeAnswer) bool { return a.node == node })
	})
}

// behind describes why a node has not caught up with the given version of the trust
// record. It returns "" if the node has caught up.
func (st nodeAnswer) behind(seq uint64) string {
	switch {
	case st.err != nil:
		return "does not answer: start it, or revoke it"
	case st.Saved < seq:
		return "has not stored the last change"
	case len(st.Lacks) > 0:
		return "has not stored key " + strings.Join(st.Lacks, ", ")
	case st.Outdated:
		return "has no certificate from the new CA"
	}
	return ""
}

// checkClock returns an error unless most responding voters have about the same time
// as this node. With a wrong clock it would sign certificates that the others reject.
func (s *Service) checkClock(all []nodeAnswer) error {
	now, lead := s.Store.Now(), 0
	for _, st := range all {
		switch {
		case st.err != nil || !st.Votes:
		case now.Sub(time.UnixMilli(st.NowMS)).Abs() < provision.Slack/2:
			lead++
		default:
			lead--
		}
	}
	if lead <= 0 {
		return fmt.Errorf("the other voters do not confirm the time of %s, %s: set the clocks", s.Store.Config().Node, now.UTC().Format(time.RFC3339))
	}
	return nil
}

// Prepare fetches the trust record from the voters if the cached copy is corrupt or
// has no checksum. A node calls it before accepting requests. An edge node always
// fetches the record, because keys may have been rotated while it was down.
func (s *Service) Prepare(ctx context.Context) error {
	if err := s.Store.RepairNodeKeys(); err != nil {
		s.Logger.Warn("the node's private key has only one intact copy", "error", err)
	}
	if s.Store.Config().HasRole(config.RoleVoter) && s.Store.Corruption() == nil && !s.Store.View().Record().Unchecked() {
		return nil
	}
	if err := s.Learn(ctx); err != nil {
		return err
	}
	switch r := s.Store.View().Record(); {
	case r.Seq == 0:
		return s.Store.Corruption()
	case r.Unchecked():
		s.Logger.Warn("the cached trust record has no checksum and no voter confirmed it: " +
			"if this node cannot connect to running voters, copy trust/record.json from one of them and restart it")
	}
	return nil
}

// Learn fetches the newest trust record. It asks all voters, because a single voter
// may be partitioned from the rest and have an old record.
func (s *Service) Learn(ctx context.Context) (err error) {
	var known uint64
	if r := s.Store.View().Record(); !r.Unchecked() {
		known = r.Seq
	}
	all := s.askAll(ctx, s.Members.Voters(), question{After: &known})
	s.cutOff.Store(!slices.ContainsFunc(all, func(st nodeAnswer) bool { return st.err == nil }))
	for _, st := range all {
		if st.Record != nil {
			err = errors.Join(err, s.Store.UpdateRecord(st.Record, keystore.FromCache))
		}
	}
	return err
}

func (s *Service) learn(ctx context.Context) error {
	if s.Follows() {
		return nil
	}
	return s.Learn(ctx)
}

// keep writes the trust record to disk, and fetches any secret keys that the record
// lists and this node lacks.
func (s *Service) keep(ctx context.Context) error {
	err := s.Store.SaveRecord()
	s.Store.LoadMissingSecrets()
	if len(s.Store.View().MissingSecrets()) > 0 {
		err = errors.Join(err, s.fetch(ctx))
	}
	return err
}

func (s *Service) fetch(ctx context.Context) error {
	proof, err := s.Store.View().Ring.Proof(s.Store.Config().Node)
	if err != nil {
		return err
	}
	for _, st := range s.askAll(ctx, s.Members.Voters(), question{Proof: proof}) {
		err = errors.Join(err, st.err)
		for _, id := range s.Store.View().MissingSecrets() {
			if secret := st.Secrets[id]; keystore.KeyID(secret) == id {
				err = errors.Join(err, s.Store.SaveSecret(secret))
			}
		}
	}
	if lacks := s.Store.View().MissingSecrets(); len(lacks) > 0 {
		return errors.Join(fmt.Errorf("keys %q are missing", lacks), err)
	}
	return nil
}
