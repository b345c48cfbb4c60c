package retention

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/storage/journal"
)

// Method is the mesh call that asks a voter about one shard's retention. Its messages are JSON.
const Method = "retention"

const (
	// askTimeout leaves a voter time to extend its Merkle tree and to list its backup.
	askTimeout = 8 * time.Second
	// prepareTimeout leaves it time to upload roots.
	prepareTimeout = time.Minute
)

// question has one of three forms, which are separated by blank lines.
type question struct {
	Shard uint32 `json:"shard"`

	// The voter reports how far it could prune. It applies the term to its own clocks too.
	TermDays uint32 `json:"term_days,omitempty"`
	CutoffMS int64  `json:"cutoff_ms,omitempty"`

	// The voter secures the roots up to this sequence, and returns the boundary there.
	PrepareSeq uint64 `json:"prepare_seq,omitempty"`

	// The voter reports whether the shard has this operator or wallet.
	Operator string `json:"operator,omitempty"`
	Wallet   string `json:"wallet,omitempty"`
}

type answer struct {
	// SafeSeq is the furthest boundary that the voter accepts. Obstacles say why that is not
	// everything before the cutoff, or why deleting fails.
	SafeSeq   uint64   `json:"safe_seq,omitempty"`
	Obstacles []string `json:"obstacles,omitempty"`
	// DeletedSeq is the boundary up to which the voter has finished deleting, or 0.
	DeletedSeq uint64 `json:"deleted_seq,omitempty"`

	Boundary journal.Boundary `json:"boundary,omitzero"`

	Exists bool `json:"exists,omitempty"`
}

// Serve handles Method.
func (s *Service) Serve(ctx context.Context, body []byte) ([]byte, error) {
	var q question
	if err := json.Unmarshal(body, &q); err != nil {
		return nil, fmt.Errorf("read the retention request: %w", err)
	}
	a, err := s.ask(ctx, s.cfg.Node, q)
	if err != nil {
		return nil, err
	}
	return json.Marshal(a)
}

// ask sends a question to a voter, which may be this node.
func (s *Service) ask(ctx context.Context, node string, q question) (a answer, err error) {
	timeout := askTimeout
	if q.PrepareSeq != 0 {
		timeout = prepareTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if node == s.cfg.Node {
		if v, ok := s.replicas.Load(q.Shard); ok {
			return v.(*voter).answer(ctx, q)
		}
		return a, fmt.Errorf("it has no replica of shard %d", q.Shard)
	}
	if !s.cfg.Up(node) {
		return a, errors.New("it is down")
	}
	body, err := json.Marshal(q)
	if err == nil {
		body, err = s.cfg.Mesh.Call(ctx, node, Method, body)
	}
	if err == nil {
		err = json.Unmarshal(body, &a)
	}
	return a, err
}
