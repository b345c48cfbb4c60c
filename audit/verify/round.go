package verify

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic/record"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/wallet"
)

// ErrNoRound means that none of the journals that were read contains the round.
var ErrNoRound = errors.New("no such round")

// ErrShardUnread means that the round may be in a shard of which no replica responded.
var ErrShardUnread = errors.New("the search is incomplete")

// nodePatience is how long an export waits for one node before it also asks the next.
const nodePatience = time.Second

// Round extracts a game round from the ledger, in a form that can be replayed offline. The
// server seed in the result is empty if the round's session is still open.
//
// A node reads only the records of the round's wallet. Round scans whole journals instead if
// they are offline copies, or if the wallet's links do not lead to the round. It returns ErrNoRound
// if there is no such round, ErrShardUnread if a scan could not read every shard, and ErrNoNode if
// no node responds.
func Round(ctx context.Context, cfg Config, ref string) (*record.Round, error) {
	round, _, err := RoundRecords(ctx, cfg, ref)
	return round, err
}

// RoundRecords is like [Round], and also returns the journal records that make up the round.
func RoundRecords(ctx context.Context, cfg Config, ref string) (*record.Round, []*edgereelv1.JournalEntry, error) {
	x, err := findRound(ctx, cfg, ref)
	if err != nil {
		return nil, nil, err
	}
	return &x.round, x.records, nil
}

func findRound(ctx context.Context, cfg Config, ref string) (*extract, error) {
	want, err := wallet.ParseRef(ref)
	if err != nil {
		return nil, err
	}
	if cfg.Copies != nil {
		return scanForRound(ctx, cfg, want, 0)
	}
	res, err := export(ctx, cfg, want, false)
	switch {
	case err != nil:
		return nil, err
	case res.GetNeedsScan() != "":
		return scanForRound(ctx, cfg, want, res.GetShard())
	}
	x, _, err := assemble(want, res.GetEntries(), res.GetEpoch())
	return x, err
}

type exported struct {
	node string
	res  *edgereelv1.ExportRoundResponse
	err  error
}

// export asks the nodes in turn until one has the whole round and its seed. Otherwise a replica
// may be lagging, so it returns the response of the most advanced one.
func export(ctx context.Context, cfg Config, want wallet.Ref, withProof bool) (*edgereelv1.ExportRoundResponse, error) {
	var calls sync.WaitGroup
	defer calls.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	responses := make(chan exported, len(cfg.Nodes))
	var best *edgereelv1.ExportRoundResponse
	var bestNode string
	var failures []error
	consider := func(got exported) {
		if got.err != nil {
			failures = append(failures, got.err)
		} else if best == nil || got.res.GetHeadSeq() > best.GetHeadSeq() {
			best, bestNode = got.res, got.node
		}
	}
	began, someSilent := time.Now(), false
	for unasked, pending := cfg.Nodes, 0; (len(unasked) > 0 || pending > 0) && !revealsSeed(best); {
		if len(unasked) > 0 {
			name := unasked[0]
			unasked, pending = unasked[1:], pending+1
			calls.Go(func() { responses <- exportAt(ctx, cfg, name, want, withProof) })
		}
		select {
		case got := <-responses:
			pending--
			consider(got)
		case <-time.After(nodePatience):
			if best != nil && len(unasked) == 0 {
				pending, someSilent = 0, true
			}
		}
	}
	// A node that was slow or failed may be the leader, so give the best follower time to catch up.
	someFailed := slices.ContainsFunc(failures, func(err error) bool {
		hasNoReplica := client.CodeOf(err) == "not_here"
		return client.EffectOf(err) != client.NotApplied && !hasNoReplica
	})
	if mayLag := best != nil && !revealsSeed(best) && (someSilent || someFailed); mayLag {
		wait.For(ctx, nodePatience-time.Since(began))
		consider(exportAt(ctx, cfg, bestNode, want, withProof))
	}
	switch {
	case best == nil:
		return nil, exportError(failures)
	case len(best.GetEntries()) > 0 || best.GetNeedsScan() != "":
		return best, nil
	}
	for _, err := range failures {
		if code := client.CodeOf(err); code == "round_open" || code == "no_proof" || code == "pruned" { // that node has the round
			return nil, err
		}
	}
	return nil, fmt.Errorf("%w: shard %d has no round %s that this token may audit", ErrNoRound, best.GetShard(), want)
}

func exportAt(ctx context.Context, cfg Config, name string, want wallet.Ref, withProof bool) (got exported) {
	got.node = name
	node, err := cfg.Client.Node(name, cfg.Token)
	if err == nil {
		got.res, err = node.ExportRound(ctx, &edgereelv1.ExportRoundRequest{Round: want.String(), WithProof: withProof})
	}
	if err != nil {
		got.err = fmt.Errorf("node %s: %w", name, err)
	}
	return got
}

// revealsSeed reports whether a response has the round's seed, after which nothing can be added.
func revealsSeed(res *edgereelv1.ExportRoundResponse) bool {
	entries := res.GetEntries()
	if len(entries) == 0 {
		return false
	}
	last := entries[len(entries)-1].GetInput()
	return len(last) > 0 && wallet.Kind(last[0]) == wallet.KindCloseSession
}

// exportError prefers a node's refusal to another node's silence.
func exportError(failures []error) error {
	for _, err := range failures {
		if client.CodeOf(err) != client.CodeNoAnswer {
			return err
		}
	}
	return fmt.Errorf("%w: %w", ErrNoNode, errors.Join(append(failures, errors.New("there is none to ask"))...))
}
