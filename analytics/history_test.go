package analytics_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
)

// history is a feed with one shard, an event at every sequence, and 24 events a day.
type history struct {
	events    []*edgereelv1.FeedEvent
	epochs    []*edgereelv1.EpochStart
	batchSize uint64
}

func newHistory(events int) history { return history{batchSize: 7}.restored(0, "a", events) }

// restored returns the history of a cluster that keeps some events and continues up to last.
func (h history) restored(kept int, cluster string, last int) history {
	h.events, h.epochs = slices.Clone(h.events[:kept]), slices.Clone(api.EpochsUpTo(h.epochs, uint64(kept)))
	epoch := uint32(len(h.epochs) + 1)
	h.epochs = append(h.epochs, &edgereelv1.EpochStart{Epoch: epoch, FirstSeq: uint64(kept + 1), Cluster: cluster})
	for seq := kept + 1; seq <= last; seq++ {
		h.events = append(h.events, &edgereelv1.FeedEvent{
			Id: fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, cluster, seq))), Shard: 1, Epoch: epoch, Seq: uint64(seq), TimeMs: int64(seq) * 3_600_000,
			Kind: []string{"deposit", "play"}[seq%2], Operator: "acme", CostMinor: int64(seq), Details: map[string]string{"cluster": cluster},
		})
	}
	return h
}

func (h history) ids() []string { return idsOf(h.events) }

func (history) Shards(context.Context) ([]uint32, error) { return []uint32{1}, nil }

func (h history) next(from *edgereelv1.Cursor) analytics.Batch {
	res, seq := &edgereelv1.FollowResponse{HeadSeq: uint64(len(h.events))}, sharedSeq(from, h.epochs)
	if seq < from.GetSeq() {
		res.Rewind = &edgereelv1.Rewind{KeptSeq: seq, LostToSeq: from.GetSeq()}
	} else {
		seq = min(seq+h.batchSize, res.GetHeadSeq())
		res.Events = h.events[from.GetSeq():seq]
	}
	last := h.events[seq-1]
	res.Cursor = &edgereelv1.Cursor{Shard: 1, Epoch: last.GetEpoch(), Seq: seq, Hash: last.GetId(), Epochs: api.EpochsUpTo(h.epochs, seq)}
	res.WatermarkMs = last.GetTimeMs()
	return analytics.Batch{From: from, FollowResponse: res}
}

func (h history) Follow(ctx context.Context, req *edgereelv1.FollowRequest) iter.Seq2[*edgereelv1.FollowResponse, error] {
	return func(yield func(*edgereelv1.FollowResponse, error) bool) {
		for b := h.next(req.GetAfter()); yield(b.FollowResponse, ctx.Err()); b = h.next(b.GetCursor()) {
			if b.GetCursor().GetSeq() == b.GetHeadSeq() {
				wait.For(ctx, time.Second)
			}
		}
	}
}

// copyTo writes the history to a sink, up to its end or to the first error.
func (h history) copyTo(ctx context.Context, sink analytics.Sink) error {
	from, err := sink.Cursor(ctx, 1)
	if errors.Is(err, analytics.ErrEmpty) {
		if err = sink.(analytics.Starting).Start(ctx, nil); err == nil {
			from, err = sink.Cursor(ctx, 1)
		}
	}
	for atHead := false; err == nil && !atHead; {
		b := h.next(from)
		from, atHead, err = b.GetCursor(), b.GetCursor().GetSeq() == b.GetHeadSeq(), sink.Write(ctx, b)
	}
	return err
}

func start(t *testing.T, pipelines ...analytics.Pipeline) (service *analytics.Service, stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	service = analytics.New(slog.New(slog.DiscardHandler), pipelines...)
	var running sync.WaitGroup
	running.Go(func() { service.Run(ctx) })
	t.Cleanup(running.Wait)
	return service, func() { cancel(); running.Wait() }
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantIDs(t *testing.T, what string, got, want []string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Fatalf("%s: got %d events, want %d\n got %.6s\nwant %.6s", what, len(got), len(want), got, want)
	}
}

// pause lets virtual time pass, and waits until the service is idle.
func pause(t *testing.T, d time.Duration) {
	wait.For(t.Context(), d)
	synctest.Wait()
}
