package webhook

import (
	"context"
	"fmt"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// maxDeadLetters limits a shard's dead letters. Beyond it, a rejected event holds the shard back.
	maxDeadLetters = 1000
	// requestSlice is the time after which dead letters make way for new events.
	requestSlice = time.Second
)

// rejectionLimit returns how many responses in a row with a status make an event a dead letter,
// or 0 if the status is about the receiver and not about the event.
func rejectionLimit(status int) uint32 {
	switch status {
	case http.StatusUnauthorized, http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusProxyAuthRequired,
		http.StatusRequestTimeout, http.StatusGone, http.StatusTooEarly, http.StatusTooManyRequests:
		return 0
	case http.StatusForbidden, http.StatusInternalServerError:
		return 10 // these can be about either, and ten attempts take about two minutes
	}
	if status/100 == 4 {
		return 3
	}
	return 0
}

const deadDir = "dead/"

func deadDirOf(shard uint32) string { return fmt.Sprintf("%s%010d/", deadDir, shard) }

func letterName(d delivery) string {
	return fmt.Sprintf("%s%020d-%s.json", deadDirOf(d.Shard), d.Seq, d.ID)
}

func parseLetterName(name string) (shard uint32, seq uint64, id string) {
	digits, id, _ := strings.Cut(strings.TrimSuffix(path.Base(name), ".json"), "-")
	seq, _ = strconv.ParseUint(digits, 10, 64) // 0 for a file that is not a dead letter
	number, _ := strconv.ParseUint(path.Base(path.Dir(name)), 10, 32)
	return uint32(number), seq, id
}

// isDead reports whether a failed delivery becomes a dead letter.
func (s *Sink) isDead(p *position, d delivery) bool {
	limit := rejectionLimit(d.Status)
	return s.cfg.DeadLetters && limit > 0 && d.Rejections >= limit && !slices.Contains(alwaysSent, d.Kind) &&
		(len(p.letters) < maxDeadLetters || p.letters[letterName(d)] != 0)
}

func (s *Sink) storeLetter(ctx context.Context, p *position, d delivery) error {
	d.Outcome = setAside
	if err := s.files.save(ctx, letterName(d), d); err != nil {
		return err
	}
	p.letters[letterName(d)] = d.Seq
	p.record(d)
	return nil
}

func (s *Sink) deleteLetter(ctx context.Context, p *position, name string) error {
	if err := s.files.store.Delete(ctx, s.files.dir+name); err != nil {
		return err
	}
	delete(p.letters, name)
	return nil
}

// deleteLetters deletes the dead letters in the sequences (after, to], except the one named keep.
func (s *Sink) deleteLetters(ctx context.Context, p *position, after, to uint64, keep string) error {
	for name, seq := range p.letters {
		if seq > after && seq <= to && name != keep {
			if err := s.deleteLetter(ctx, p, name); err != nil {
				return err
			}
		}
	}
	return nil
}

// request asks a shard to send or discard dead letters.
type request struct {
	Letters []string `json:"letters"`
	Discard bool     `json:"discard,omitempty"`
}

func requestDirOf(shard uint32) string { return fmt.Sprintf("requests/%d/", shard) }

// serveRequests works on the requests for a moment, and stores what remains of them.
func (s *Sink) serveRequests(ctx context.Context, p *position) error {
	began := time.Now()
	for _, name := range slices.Clone(p.requests) {
		var r request
		if err := s.files.load(ctx, name, &r); err != nil {
			return err
		}
		pending := len(r.Letters)
		for len(r.Letters) > 0 && time.Since(began) < requestSlice && (r.Discard || p.hold() == nil) {
			if done, err := s.resolveLetter(ctx, p, r.Letters[0], r.Discard); err != nil {
				return err
			} else if done {
				r.Letters = r.Letters[1:]
			}
		}
		var err error
		if len(r.Letters) == 0 {
			err = s.files.store.Delete(ctx, s.files.dir+name)
			p.requests = slices.DeleteFunc(p.requests, func(other string) bool { return other == name })
		} else if len(r.Letters) < pending {
			err = s.files.save(ctx, name, r)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// resolveLetter discards a dead letter or sends it once. It is not done if the receiver asks for a pause.
func (s *Sink) resolveLetter(ctx context.Context, p *position, name string, discard bool) (done bool, _ error) {
	var d delivery
	if err := s.files.load(ctx, name, &d); err != nil || d.ID == "" {
		return true, err
	}
	switch {
	case discard:
		d.Outcome, d.Time = discarded, time.Now()
	case d.Seq > p.seq:
		return true, nil // the cursor has yet to reach it, and it may be void
	default:
		result, err := s.attempt(ctx, p, &d)
		if err != nil {
			return false, err
		} else if result.err != nil {
			return p.hold() == nil, s.storeLetter(ctx, p, d)
		}
	}
	p.record(d)
	return true, s.deleteLetter(ctx, p, name)
}
