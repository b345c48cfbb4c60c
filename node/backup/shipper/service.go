package shipper

import (
	"context"
	"fmt"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/predecessor"
)

// Service implements BackupService.
type Service struct {
	// Shipper is nil on an edge, and on a voter without a target.
	Shipper *Shipper
	Voter   bool
	// Origin is nil unless a restore left segments in another backup.
	Origin *predecessor.Origin
}

// GetBackup reports what this node last saw in the target. It never waits for the target,
// but makes the node read it again.
func (s Service) GetBackup(context.Context, *edgereelv1.GetBackupRequest) (*edgereelv1.GetBackupResponse, error) {
	if !s.Voter {
		return nil, api.Refuse("not_here", "an edge takes no part in the backup")
	}
	if s.Shipper == nil {
		return &edgereelv1.GetBackupResponse{}, nil
	}
	s.Shipper.asked.Store(true)
	s.Shipper.drillsAsked.Store(true)
	cfg, drills := &s.Shipper.cfg, s.Shipper.drills.Load()
	res := &edgereelv1.GetBackupResponse{
		Configured: true, Target: cfg.Writer.Store.String(), Signer: cfg.Writer.Signer(), Recipients: cfg.Recipients, RestorePointMs: backup.Latest,
		LastDrill: drillMessage(drills.last), LastPassedDrill: drillMessage(drills.passed), NowMs: cfg.Now().UnixMilli(),
	}
	uploaded := map[uint32]uint64{}
	for _, id := range cfg.Groups() {
		st := s.Shipper.group(id).status.Load()
		uploaded[id] = st.head.HistorySeq
		group := &edgereelv1.BackupGroup{
			Group: id, Node: st.head.Node, RestorePointMs: st.head.RestorableMS(), Index: st.head.Index, Seq: st.head.Seq,
			SnapshotMs: snapshotMS(st.head), HistoryComplete: st.head.HistoryComplete, Progress: st.head.Progress(),
		}
		if st.err != nil {
			group.LastError = fmt.Sprintf("%s: %v", cfg.Node, st.err)
		} else if st.head.Failing != "" && st.head.Node != cfg.Node {
			group.LastError = fmt.Sprintf("%s: the %s step is failing; see that node's log", st.head.Node, st.head.Failing)
		}
		res.Groups, res.RestorePointMs = append(res.Groups, group), min(res.RestorePointMs, group.RestorePointMs)
	}
	res.DependsOn = s.Origin.Needed(uploaded)
	return res, nil
}

// BackUpNow stores a request in the target, where the uploading nodes find it.
func (s Service) BackUpNow(ctx context.Context, _ *edgereelv1.BackUpNowRequest) (*edgereelv1.BackUpNowResponse, error) {
	if s.Shipper == nil {
		return nil, api.Refuse("not_here", "this node has no backup target; set backup.target in each voter's node.yaml")
	}
	cfg := &s.Shipper.cfg
	limited, cancel := context.WithTimeout(ctx, grace)
	defer cancel()
	if err := cfg.AwaitTime(limited); err != nil {
		return nil, api.Refuse("unavailable", "%s cannot date the request: %v", cfg.Node, err)
	}
	// Round up, so that a snapshot from earlier in this millisecond does not count.
	atMS := cfg.Now().UnixMilli() + 1
	if err := cfg.Writer.RequestSnapshots(ctx, atMS); err != nil {
		return nil, api.Refuse("unavailable", "%s cannot write to the backup target: %v", cfg.Node, err)
	}
	return &edgereelv1.BackUpNowResponse{RequestedMs: atMS}, nil
}

func drillMessage(d backup.Drill) *edgereelv1.BackupDrill {
	if d.FinishedMS == 0 {
		return nil
	}
	return &edgereelv1.BackupDrill{FinishedMs: d.FinishedMS, Passed: d.Passed, Failure: d.Failure, RestorePointMs: d.RestorePointMS, DurationMs: d.DurationMS}
}
