package webhook

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

// maxRequests limits the requests about dead letters that wait for one shard.
const maxRequests = 32

// ReplayWebhook implements WebhookService.
func (s *Service) ReplayWebhook(ctx context.Context, req *edgereelv1.ReplayWebhookRequest) (*edgereelv1.ReplayWebhookResponse, error) {
	if (req.GetAfter() == "") == (req.GetSinceMs() == 0) {
		return nil, api.Refuse("invalid", "a replay needs either after or since_ms")
	}
	w, f, err := s.open(ctx, req.GetWebhook())
	if err != nil {
		return nil, err
	}
	shards, err := f.shards(ctx)
	if err != nil {
		return nil, err
	}
	slices.Sort(shards)
	cursors := make([]*edgereelv1.Cursor, 1)
	if req.GetAfter() != "" {
		cursors[0], err = s.checkPosition(ctx, w.Operator, shards, req.GetAfter())
	} else {
		cursors, err = s.positionsAt(ctx, w.Operator, f, shards, req.GetSinceMs())
	}
	if err != nil {
		return nil, err
	}
	moved, err := collect(cursors, func(c *edgereelv1.Cursor) (*edgereelv1.WebhookShard, error) {
		err := f.save(ctx, replayName(c.GetShard()), state{Cursor: api.FormatCursor(c), Replay: rand.Text()})
		return &edgereelv1.WebhookShard{Shard: c.GetShard(), Seq: c.GetSeq()}, err
	})
	if err != nil {
		return nil, err
	}
	return &edgereelv1.ReplayWebhookResponse{Shards: moved}, f.notify(ctx)
}

// checkPosition refuses a cursor at which the shard would stop.
func (s *Service) checkPosition(ctx context.Context, operator string, shards []uint32, text string) (*edgereelv1.Cursor, error) {
	after, err := analytics.ParsePosition(text)
	if err != nil {
		return nil, api.Refuse("invalid", "after must be the cursor of a message, or SHARD:SEQ")
	}
	if !slices.Contains(shards, after.GetShard()) {
		return nil, api.Refuse("invalid", "the webhook has never followed shard %d; check the cursor", after.GetShard())
	}
	if s.Local {
		return after, nil
	}
	feed, err := s.Feed()
	if err != nil {
		return nil, err
	}
	err = analytics.Seeker{Feed: feed, Operator: operator}.Check(ctx, after)
	if code := api.DetailOf(err).GetCode(); code == "invalid" || code == "cursor_mismatch" || code == "pruned" {
		return nil, api.Refuse("invalid", "the feed cannot continue after this cursor: %s", err)
	}
	return after, err
}

// positionsAt returns where each shard must continue to repeat its events from a time on.
func (s *Service) positionsAt(ctx context.Context, operator string, f files, shards []uint32, timeMS int64) ([]*edgereelv1.Cursor, error) {
	feed, err := s.Feed()
	if err != nil {
		return nil, err
	}
	cursors, err := collect(shards, func(shard uint32) (*edgereelv1.Cursor, error) {
		st, err := f.state(ctx, shard)
		if err != nil {
			return nil, err
		}
		now, err := api.ParseCursor(st.Cursor)
		if err != nil {
			return nil, err
		}
		earlier, err := analytics.Seeker{Feed: feed, Operator: operator}.Before(ctx, now, timeMS)
		if earlier.GetSeq() == now.GetSeq() {
			earlier = nil
		}
		return earlier, err
	})
	return slices.DeleteFunc(cursors, func(c *edgereelv1.Cursor) bool { return c == nil }), err
}

// ResolveDeadLetters implements WebhookService. The instance that delivers a shard does the
// work, because only it knows whether a restore has voided an event.
func (s *Service) ResolveDeadLetters(ctx context.Context, req *edgereelv1.ResolveDeadLettersRequest) (*edgereelv1.ResolveDeadLettersResponse, error) {
	if req.GetAll() == (len(req.GetIds()) > 0) {
		return nil, api.Refuse("invalid", "specify either all or the ids of some dead letters")
	}
	_, f, err := s.open(ctx, req.GetWebhook())
	if err != nil {
		return nil, err
	}
	selected, err := f.selectLetters(ctx, req.GetIds())
	if err != nil {
		return nil, err
	}
	res, shards := &edgereelv1.ResolveDeadLettersResponse{}, slices.Sorted(maps.Keys(selected))
	for _, shard := range shards {
		res.DeadLetters += uint32(len(selected[shard]))
		if waiting, err := f.list(ctx, requestDirOf(shard)); err != nil {
			return nil, err
		} else if len(waiting) >= maxRequests {
			return nil, api.RefuseWithHint("invalid", "Resume the webhook, or wait until they are done.", "shard %d already has %d requests about dead letters", shard, len(waiting))
		}
	}
	for _, shard := range shards {
		name := fmt.Sprintf("%s%020d-%s.json", requestDirOf(shard), time.Now().UnixNano(), rand.Text())
		if err := f.save(ctx, name, request{Letters: selected[shard], Discard: req.GetDiscard()}); err != nil {
			return nil, err
		}
	}
	return res, f.notify(ctx)
}

// selectLetters returns, for each shard, the names of the dead letters with some ids, or of all.
func (f files) selectLetters(ctx context.Context, ids []string) (map[uint32][]string, error) {
	names, err := f.list(ctx, deadDir)
	if err != nil {
		return nil, err
	}
	selected, missing := map[uint32][]string{}, map[string]bool{}
	for _, id := range ids {
		missing[id] = true
	}
	for _, name := range names {
		if shard, _, id := parseLetterName(name); len(ids) == 0 || missing[id] {
			selected[shard], missing[id] = append(selected[shard], name), false
		}
	}
	if i := slices.IndexFunc(ids, func(id string) bool { return missing[id] }); i >= 0 {
		return nil, api.Refuse("invalid", "the webhook has no dead letter with the id %.64q", ids[i])
	}
	return selected, nil
}

// ResumeWebhook implements WebhookService.
func (s *Service) ResumeWebhook(ctx context.Context, req *edgereelv1.ResumeWebhookRequest) (*edgereelv1.ResumeWebhookResponse, error) {
	_, f, err := s.open(ctx, req.GetWebhook())
	if err != nil {
		return nil, err
	}
	return &edgereelv1.ResumeWebhookResponse{}, f.revise(ctx, control{})
}
