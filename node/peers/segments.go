package peers

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/node/shards/replica"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/wallet"
)

// MethodSegment is the mesh call that returns one chunk of a sealed journal segment.
const MethodSegment = "segment"

const (
	// segmentChunkBytes is the same in all releases, so a caller knows the offsets in advance.
	segmentChunkBytes = 1 << 20
	chunksInFlight    = 4
)

// Segment fetches a sealed segment from the first voter that has a good copy. If a connection
// fails, the next voter supplies only the chunks that are still missing.
func (p *Client) Segment(ctx context.Context, shard uint32, voters []string, ref journal.SegmentRef) (io.ReadCloser, error) {
	var failed error
	chunks := make([][]byte, (ref.Bytes+segmentChunkBytes-1)/segmentChunkBytes)
	for _, v := range voters {
		if v == p.Node {
			continue
		}
		gained, err := p.fetchChunks(ctx, v, shard, ref, chunks)
		for gained && interrupted(err) {
			gained, err = p.fetchChunks(ctx, v, shard, ref, chunks)
		}
		if err == nil {
			data := slices.Concat(chunks...)
			if err = ref.Check(data); err == nil {
				return io.NopCloser(bytes.NewReader(data)), nil
			}
		}
		if gained && !interrupted(err) { // this voter's copy may be corrupt
			clear(chunks)
		}
		failed = errors.Join(failed, fmt.Errorf("from %s: %w", v, err))
	}
	return nil, errors.Join(errors.New("no voter delivered the segment"), failed)
}

// interrupted reports whether a call ended without a response.
func interrupted(err error) bool {
	failed, ok := errors.AsType[*transport.CallError](err)
	return ok && !failed.Answered
}

// fetchChunks downloads the chunks that are nil, and reports whether it got any. After a
// failure it starts no further call, but lets the running ones finish.
func (p *Client) fetchChunks(ctx context.Context, node string, shard uint32, ref journal.SegmentRef, chunks [][]byte) (bool, error) {
	var gained, failed atomic.Bool
	var calls errgroup.Group
	calls.SetLimit(chunksInFlight)
	for i := range chunks {
		calls.Go(func() error {
			if chunks[i] != nil || failed.Load() {
				return nil
			}
			var reply edgereelv1.SegmentReply
			if err := meshcall.Ask(ctx, p.RPC, node, MethodSegment, &edgereelv1.SegmentRequest{
				Version: WireVersion, Shard: shard, FirstSeq: ref.First, Digest: hex.EncodeToString(ref.Digest[:]), Offset: uint64(i) * segmentChunkBytes,
			}, &reply); err != nil {
				failed.Store(true)
				return err
			}
			if chunks[i] = reply.GetData(); chunks[i] != nil {
				gained.Store(true)
			}
			return nil
		})
	}
	err := calls.Wait()
	return gained.Load(), err
}

// ServeSegment handles MethodSegment.
func ServeSegment(replicas *replica.Set, body []byte) ([]byte, error) {
	var req edgereelv1.SegmentRequest
	if err := proto.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read segment request: %w", err)
	}
	r := replicas.Get(req.GetShard())
	if r == nil {
		return nil, fmt.Errorf("no replica of shard %d", req.GetShard())
	}
	digest, err := wallet.ParseHash(req.GetDigest())
	if err != nil {
		return nil, err
	}
	ref, ok := r.Journal.SegmentAt(req.GetFirstSeq())
	if !ok || ref.Digest != digest || r.Journal.Unavailable().Contains(ref.First) {
		return nil, fmt.Errorf("no intact sealed segment from sequence %d", req.GetFirstSeq())
	}
	if req.GetOffset() == 0 {
		// The segment may have become corrupt since it was last read. If so, the
		// caller tries another voter and this node repairs its own copy.
		if err := r.Journal.VerifySegment(ref); err != nil {
			return nil, err
		}
	}
	return readChunk(r.Journal, ref, int64(req.GetOffset()))
}

func readChunk(j *journal.Journal, ref journal.SegmentRef, offset int64) ([]byte, error) {
	rc, err := j.OpenSegment(ref)
	if err != nil {
		return nil, err
	}
	defer func() { _ = rc.Close() }()
	if _, err := io.CopyN(io.Discard, rc, offset); err != nil {
		return nil, fmt.Errorf("segment ends before offset %d: %w", offset, err)
	}
	data, err := io.ReadAll(io.LimitReader(rc, segmentChunkBytes))
	if err != nil {
		return nil, fmt.Errorf("read segment: %w", err)
	}
	return proto.Marshal(&edgereelv1.SegmentReply{
		Version: WireVersion, Data: data, Last: offset+int64(len(data)) >= ref.Bytes,
	})
}

// MethodSegmentIndex is the mesh call that returns a page of a journal's segment index. The
// request is a four-byte shard ID, followed by the journal's own request.
const MethodSegmentIndex = "segment-index"

// SegmentIndex implements consensus.IndexPeers.
func (p *Client) SegmentIndex(ctx context.Context, shard uint32, voter string, request []byte) ([]byte, error) {
	return p.RPC.Call(ctx, voter, MethodSegmentIndex, append(binary.BigEndian.AppendUint32(nil, shard), request...))
}

// ServeSegmentIndex handles MethodSegmentIndex.
func ServeSegmentIndex(replicas *replica.Set, body []byte) ([]byte, error) {
	if len(body) < 4 {
		return nil, errors.New("the request is truncated")
	}
	shard := binary.BigEndian.Uint32(body)
	if replicas.Get(shard) == nil {
		return nil, fmt.Errorf("no replica of shard %d", shard)
	}
	return replicas.Get(shard).Journal.ServeIndex(body[4:])
}
