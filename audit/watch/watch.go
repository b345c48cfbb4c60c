// Package watch detects rewritten history. It keeps the newest checkpoint of each shard in a
// directory, and demands that every voter prove that its ledger extends the stored checkpoints.
//
// The caller authenticates the nodes, so new keys are pinned as they appear. The signatures
// serve as evidence for third parties; the detection rests on the consistency proofs alone.
package watch

import (
	"context"
	"fmt"
	"maps"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// Statuses of a shard, from best to worst.
const (
	First      = "first"
	Consistent = "consistent"
	Restored   = "restored"
	Unproved   = "unproved"
	Undone     = "undone"
	Rewritten  = "rewritten"
)

// Config says what to watch. All fields are required.
type Config struct {
	Dir string
	// Shards lists the cluster's shards. Those with a stored checkpoint are watched too.
	Shards []uint32
	// Voters returns the nodes to ask about a shard.
	Voters func(shard uint32) []string
	Ask    func(ctx context.Context, node string, req *edgereelv1.GetCheckpointRequest) (*edgereelv1.GetCheckpointResponse, error)
	// CodeOf returns the API's code of an error from Ask, or "".
	CodeOf func(error) string
}

// Report is the result of one pass.
type Report struct {
	Schema  int      `json:"schema"`
	OK      bool     `json:"ok"` // the status of every shard is first, consistent or restored
	Shards  []Shard  `json:"shards"`
	NewKeys []string `json:"new_keys"` // the verifier keys that this run pinned
}

// Shard is the result for one shard.
type Shard struct {
	Shard uint32 `json:"shard"`
	// Status is first, consistent, restored, unproved, undone or rewritten.
	Status string `json:"status"`
	// Origin, Size and Root are those of the newest checkpoint that this run accepted, if any.
	Origin  string   `json:"origin"`
	Size    int64    `json:"size"`
	Root    string   `json:"root"`    // base64
	Signers []string `json:"signers"` // the keys whose checkpoints this run accepted
	Notes   []string `json:"notes"`   // the findings, and why a voter was not checked
}

// Rewritten reports whether a voter has contradicted a checkpoint.
func (r *Report) Rewritten() bool {
	return slices.ContainsFunc(r.Shards, func(s Shard) bool { return s.Status == Rewritten })
}

// Run checks every shard once, and stores the new checkpoints. It must not run concurrently on
// one directory.
func Run(ctx context.Context, cfg Config) (*Report, error) {
	s, err := openStore(cfg.Dir)
	if err != nil {
		return nil, fmt.Errorf("nothing was checked: %w", err)
	}
	report := &Report{Schema: 1, OK: true, Shards: []Shard{}, NewKeys: []string{}}
	shards := slices.AppendSeq(slices.Clone(cfg.Shards), maps.Keys(s.byShard))
	slices.Sort(shards)
	for _, shard := range slices.Compact(shards) {
		c := newCheck(s, shard)
		for _, node := range cfg.Voters(shard) {
			c.ask(ctx, cfg, node)
		}
		if err := ctx.Err(); err != nil {
			return nil, fmt.Errorf("the check of shard %d did not finish: %w", shard, err)
		}
		c.conclude()
		added, err := c.save()
		if err != nil {
			return nil, err
		}
		report.Shards, report.NewKeys = append(report.Shards, c.result), append(report.NewKeys, added...)
		report.OK = report.OK && rank(c.result.Status) <= rank(Restored)
	}
	return report, nil
}

func rank(status string) int {
	return slices.Index([]string{First, Consistent, Restored, Unproved, Undone, Rewritten}, status)
}
