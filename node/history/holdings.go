package history

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/edgereel/edgereel/storage/journal"
)

// Method is the mesh call that asks a voter which segments it holds. Its messages are JSON.
const Method = "history"

const (
	askTimeout = time.Second
	// confirmTimeout bounds a voter's search of its disk and archive.
	confirmTimeout = 20 * time.Second
)

var errDown = errors.New("it is down")

type question struct {
	Shard uint32 `json:"shard"`
	// ConfirmLost makes the voter search its disk and archive for this range.
	ConfirmLost *journal.Range `json:"confirm_lost,omitempty"`
	// Roots asks for RootsSeq.
	Roots bool `json:"roots,omitempty"`
}

// holdings describes one voter's sealed segments.
type holdings struct {
	SealedSeq   uint64         `json:"sealed_seq"`
	Unavailable journal.Ranges `json:"unavailable"`
	// KeyFiles counts the shard's files of idempotency keys, as far as the voter has applied
	// its log. MissingKeyFiles has the numbers of those that it lacks, from 1.
	KeyFiles        uint64         `json:"key_files,omitzero"`
	MissingKeyFiles journal.Ranges `json:"missing_key_files,omitempty"`
	// LacksKeys is true while the voter cannot look up keys, for want of files or of their index.
	LacksKeys bool `json:"lacks_keys,omitzero"`
	// RootsSeq is the end of the segments whose Merkle roots the voter has stored.
	RootsSeq uint64 `json:"roots_seq,omitempty"`
	// Objection says why the range in ConfirmLost may not be lost. Digest is that of the
	// range's last segment, if the voter knows it.
	Objection string   `json:"objection,omitempty"`
	Digest    [32]byte `json:"digest,omitzero"`
}

func holdingsOf(journal *journal.Journal) holdings {
	last, _ := journal.Last()
	return holdings{SealedSeq: last - last%uint64(journal.SegmentRecords()), Unavailable: journal.Unavailable()}
}

func (h holdings) held() journal.Ranges {
	return journal.Ranges{}.With(journal.Range{First: 1, Last: h.SealedSeq}).Without(h.Unavailable...)
}

func (h holdings) heldKeyFiles() journal.Ranges {
	return journal.Ranges{}.With(journal.Range{First: 1, Last: h.KeyFiles}).Without(h.MissingKeyFiles...)
}

// Serve handles Method.
func (s *Service) Serve(ctx context.Context, body []byte) ([]byte, error) {
	var q question
	if err := json.Unmarshal(body, &q); err != nil {
		return nil, fmt.Errorf("read the history request: %w", err)
	}
	h, err := s.ask(ctx, s.Node, q)
	if err != nil {
		return nil, err
	}
	return json.Marshal(h)
}

func (s *Service) respond(ctx context.Context, q question) (holdings, error) {
	j := s.Journal(q.Shard)
	if j == nil {
		return holdings{}, fmt.Errorf("no replica of shard %d", q.Shard)
	}
	h := holdingsOf(j)
	h.KeyFiles, h.MissingKeyFiles = s.KeyFiles(q.Shard)
	h.LacksKeys = s.LacksKeys != nil && s.LacksKeys(q.Shard)
	// What is left of pruned history is its roots, and the last copy of those must be kept too.
	h.Unavailable = h.Unavailable.With(journal.Range{First: s.Roots(q.Shard) + 1, Last: j.Boundary().Seq})
	if q.Roots {
		var err error
		if h.RootsSeq, err = s.RootsSeq(q.Shard); err != nil {
			return holdings{}, err
		}
	}
	if r := q.ConfirmLost; r != nil {
		if err := j.ConfirmLost(ctx, *r); err != nil {
			h.Objection = err.Error()
		}
		ref, _ := j.SegmentAt(r.Last + 1 - uint64(j.SegmentRecords()))
		h.Digest = ref.Digest
	}
	return h, nil
}

// ask sends a question to a voter, which may be this node.
func (s *Service) ask(ctx context.Context, voter string, q question) (h holdings, err error) {
	timeout := askTimeout
	if q.ConfirmLost != nil {
		timeout = confirmTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	if voter == s.Node {
		return s.respond(ctx, q)
	}
	if !s.Up(voter) {
		return h, errDown
	}
	body, err := json.Marshal(q)
	if err == nil {
		body, err = s.Mesh.Call(ctx, voter, Method, body)
	}
	if err == nil {
		err = json.Unmarshal(body, &h)
	}
	return h, err
}

// response is a voter's holdings, or the reason why they are unknown.
type response struct {
	holdings
	voter string
	err   error
}

// askEach asks voters concurrently, and calls use with each response until it returns false.
func (s *Service) askEach(ctx context.Context, voters []string, q question, use func(response) bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	responses := make(chan response)
	for _, voter := range voters {
		go func() {
			h, err := s.ask(ctx, voter, q)
			responses <- response{h, voter, err}
		}()
	}
	wanted := true
	for range voters {
		if r := <-responses; wanted && !use(r) {
			wanted = false
			cancel()
		}
	}
}
