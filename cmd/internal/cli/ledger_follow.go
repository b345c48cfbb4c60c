package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/textfile"
	"github.com/edgereel/edgereel/internal/wait"
)

type ledgerFollow struct {
	reachFlags
	CursorFile string   `help:"Continue from this file if it exists, and save the position in it." placeholder:"FILE" type:"path"`
	Shard      []uint32 `help:"Follow only this shard. May be repeated." placeholder:"N"`
	Operator   string   `help:"Print only this operator's events." placeholder:"NAME"`
	FromHead   bool     `help:"Without a saved position, print only new events."`
	UntilHead  bool     `help:"Exit after the events that exist now."`
	WithOutput bool     `help:"Include the game's output for each step."`
}

type followLine struct {
	Schema int `json:"schema"`
	// Cursor is the position after the event.
	Cursor string `json:"cursor"`
	// Event is described in [Feed events](reference/feed.md#events). Its 64-bit integers are strings.
	Event json.RawMessage `json:"event"`
}

func (*ledgerFollow) Help() string {
	return `Prints one line of JSON for each event, in order within each shard, and waits for
more. An operator's token shows only that operator's events. If the command is
killed, the next run may repeat the last lines; event.id identifies them.

Exit codes: 0 finished or stopped by a signal, 1 no voter can serve the feed.

Example:

  edgereel ledger follow --cursor-file cursors --until-head >> events.jsonl`
}

// Run prints the feed.
func (c *ledgerFollow) Run(ctx context.Context, std *streams) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	cursors, err := c.loadCursors()
	if err != nil {
		return fmt.Errorf("read --cursor-file: %w", err)
	}
	file, cluster, err := c.openAsOperator(ctx)
	if err != nil {
		return err
	}
	defer closeClient(cluster)
	feed := cluster.Feed(func() (string, error) {
		if renewed, err := clusterfile.Read(file.Path); err == nil {
			return renewed.OperatorToken, nil
		}
		return file.OperatorToken, nil
	})
	for {
		if err := c.follow(ctx, std.out, feed, cursors); !errors.Is(err, errShardAdded) {
			return err
		}
		wait.For(ctx, shardListPause)
	}
}

// shardListPause gives the node that lists the shards time to learn of a new one.
const shardListPause = 250 * time.Millisecond

var errShardAdded = errors.New("a shard was added")

// follow prints the events of the present shards, and advances cursors.
func (c *ledgerFollow) follow(ctx context.Context, out io.Writer, feed *client.Feed, cursors map[uint32]*edgereelv1.Cursor) (err error) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	shards := slices.Compact(slices.Sorted(slices.Values(c.Shard)))
	if len(shards) == 0 {
		if shards, err = feed.Shards(ctx); err != nil {
			return err
		}
	}
	if c.FromHead && len(c.Shard) == 0 && len(cursors) == 0 {
		if err := c.startAtHeads(ctx, feed, shards, cursors); err != nil {
			return err
		}
	}
	batches := make(chan analytics.Batch)
	readers, ctx := errgroup.WithContext(ctx)
	for _, shard := range shards {
		req := &edgereelv1.FollowRequest{
			After: cmp.Or(cursors[shard], &edgereelv1.Cursor{Shard: shard}), Operator: c.Operator, WithOutput: c.WithOutput,
			FromHead: c.FromHead && len(c.Shard) > 0,
		}
		readers.Go(func() error { return c.readShard(ctx, feed, req, len(shards), batches) })
	}
	go func() {
		_ = readers.Wait() // the error is returned below
		close(batches)
	}()
	for batch := range batches {
		if err == nil {
			err = c.printBatch(out, batch, cursors)
		}
		if err != nil {
			stop()
		}
	}
	return cmp.Or(err, readers.Wait())
}

// startAtHeads saves a cursor for all shards at once. A shard without one was therefore added
// later, and is read from its beginning.
func (c *ledgerFollow) startAtHeads(ctx context.Context, feed *client.Feed, shards []uint32, cursors map[uint32]*edgereelv1.Cursor) error {
	heads, err := analytics.Seeker{Feed: feed, Operator: c.Operator}.Heads(ctx, shards)
	if err != nil {
		return err
	}
	for _, head := range heads {
		cursors[head.GetShard()] = head
	}
	return c.saveCursors(cursors)
}

func (c *ledgerFollow) readShard(ctx context.Context, feed *client.Feed, req *edgereelv1.FollowRequest, knownShards int, batches chan<- analytics.Batch) error {
	var head uint64
	after := req.GetAfter()
	for res, err := range feed.Follow(ctx, req) {
		if err != nil {
			return fmt.Errorf("follow shard %d: %w", after.GetShard(), err)
		}
		if len(c.Shard) == 0 && int(res.GetShardCount()) > knownShards {
			return errShardAdded
		}
		if res.GetCursor().GetSeq() != after.GetSeq() {
			batches <- analytics.Batch{From: after, FollowResponse: res}
		}
		if after, head = res.GetCursor(), cmp.Or(head, res.GetHeadSeq()); c.UntilHead && after.GetSeq() >= head {
			break
		}
	}
	return nil
}

// printBatch prints the events before it saves their cursor, so that a crash skips none.
func (c *ledgerFollow) printBatch(out io.Writer, batch analytics.Batch, cursors map[uint32]*edgereelv1.Cursor) error {
	var lines bytes.Buffer
	for _, e := range batch.Messages() {
		event, err := analytics.EventJSON(e)
		if err == nil {
			err = printJSON(&lines, followLine{1, api.FormatCursor(batch.CursorAfter(e)), event})
		}
		if err != nil {
			return err
		}
	}
	cursors[batch.From.GetShard()] = batch.GetCursor()
	if _, err := lines.WriteTo(out); err != nil || c.CursorFile == "" {
		return err
	}
	if file, ok := out.(*os.File); ok {
		_ = file.Sync() // fails for a pipe or a terminal
	}
	return c.saveCursors(cursors)
}

func (c *ledgerFollow) saveCursors(cursors map[uint32]*edgereelv1.Cursor) error {
	if c.CursorFile == "" {
		return nil
	}
	var lines bytes.Buffer
	for _, shard := range slices.Sorted(maps.Keys(cursors)) {
		fmt.Fprintln(&lines, api.FormatCursor(cursors[shard]))
	}
	if err := durable.WriteFile(c.CursorFile, lines.Bytes(), 0o600); err != nil {
		return fmt.Errorf("save --cursor-file: %w", err)
	}
	return nil
}

// loadCursors reads the cursor file, which has one line for each shard.
func (c *ledgerFollow) loadCursors() (map[uint32]*edgereelv1.Cursor, error) {
	cursors := map[uint32]*edgereelv1.Cursor{}
	text, err := textfile.ReadUnchecked(c.CursorFile)
	if c.CursorFile == "" || errors.Is(err, fs.ErrNotExist) {
		return cursors, nil
	}
	for line := range strings.Lines(string(text)) {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		cursor, err := api.ParseCursor(line)
		if err != nil {
			return nil, err
		}
		cursors[cursor.GetShard()] = cursor
	}
	return cursors, err
}
