package jackpots

import (
	"encoding/json"
	"fmt"

	"github.com/edgereel/edgereel/internal/zstdblock"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/telemetry/capacity"
)

// compressFromBytes spares small replies the cost of compression.
const compressFromBytes = 32 << 10

// encoding is part of each request.
type encoding struct {
	AcceptsZstd bool `json:"accepts_zstd,omitzero"`
}

// encode returns a reply in the smallest form that the caller reads. A few thousand pots would not
// fit into a mesh call as plain JSON.
func (e encoding) encode(reply any) ([]byte, error) {
	body, err := json.Marshal(reply)
	if err != nil {
		return nil, fmt.Errorf("encode pots: %w", err)
	}
	if e.AcceptsZstd && len(body) >= compressFromBytes {
		return zstdblock.Compress(body), nil
	}
	return body, nil
}

func decode(body []byte, reply any) (err error) {
	if zstdblock.IsCompressed(body) {
		if body, err = zstdblock.Decompress(body); err != nil {
			return err
		}
	}
	return json.Unmarshal(body, reply)
}

// Measure records the size of this node's largest reply. Its reports count one and a half times,
// because it leads that many shards after the loss of one region of three.
func (s *Service) Measure(usage capacity.Usage) {
	compressed := encoding{AcceptsZstd: true}
	book, bookErr := compressed.encode(s.cfg.Registry.State().Pots())
	reports, reportsErr := compressed.encode(s.cfg.Reports())
	if bookErr == nil && reportsErr == nil {
		usage.Of(capacity.PotMessages, meshcall.MaxBytes)("the cluster", int64(max(len(book), len(reports)*3/2)))
	}
}
