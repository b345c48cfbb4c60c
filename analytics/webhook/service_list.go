package webhook

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/analytics/settings"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const (
	defaultPage = 50
	maxPage     = 200
	// idleAfter is how long after its lease a shard counts as having no instance. An instance
	// lets the lease expire while it waits to retry.
	idleAfter = time.Minute
	// shardsTimeout is how long a list of webhooks waits for the cluster.
	shardsTimeout = 2 * time.Second
)

// ListWebhooks implements WebhookService.
func (s *Service) ListWebhooks(ctx context.Context, _ *edgereelv1.ListWebhooksRequest) (*edgereelv1.ListWebhooksResponse, error) {
	all := s.clusterShards(ctx)
	webhooks, err := collect(s.visible(ctx), func(w settings.Webhook) (*edgereelv1.Webhook, error) { return s.describe(ctx, w, all) })
	if err != nil {
		return nil, err
	}
	return &edgereelv1.ListWebhooksResponse{Webhooks: webhooks}, nil
}

// clusterShards includes the shards that a webhook has never read, and that therefore have no state.
// It returns nil without the feed, because the stored state is most needed then.
func (s *Service) clusterShards(ctx context.Context) (shards []uint32) {
	if s.Local {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, shardsTimeout)
	defer cancel()
	if feed, err := s.Feed(); err == nil {
		shards, _ = feed.Shards(ctx) // the shards that have a state then show as inactive
	}
	return shards
}

func (s *Service) describe(ctx context.Context, w settings.Webhook, clusterShards []uint32) (*edgereelv1.Webhook, error) {
	hook := &edgereelv1.Webhook{Name: w.Name, Operator: w.Operator, Kinds: w.Kinds, KeepsDeadLetters: w.DeadLetters}
	f, own, err := s.filesOf(ctx, w)
	if err != nil || !own {
		return hook, err
	}
	c, err := f.control(ctx)
	if err != nil {
		return nil, err
	}
	if url, err := w.URL.Read(); !c.Disabled.IsZero() && (err != nil || c.disables(url)) {
		hook.DisabledMs = c.Disabled.UnixMilli()
	}
	shards, err := f.shards(ctx)
	if err != nil {
		return nil, err
	}
	shards = append(shards, clusterShards...)
	slices.Sort(shards)
	hook.Shards, err = collect(slices.Compact(shards), func(shard uint32) (*edgereelv1.WebhookShard, error) {
		st, err := f.state(ctx, shard)
		if err != nil && !errors.Is(err, analytics.ErrEmpty) {
			return nil, err
		}
		row := &edgereelv1.WebhookShard{
			Shard: shard, Seq: seqOf(st.Cursor), DeadLetters: uint32(st.DeadLetters), SkippedSeqs: st.SkippedSeqs, Active: time.Since(st.LeaseEnd) < idleAfter,
		}
		if time.Since(time.UnixMilli(st.PendingMS)) > maxLag {
			row.BehindSinceMs = st.PendingMS
		}
		if st.Failing.ID != "" {
			row.Failing = st.Failing.message()
		}
		if st.Revision == c.Revision && isPause(st.RetryAfter) {
			row.RetryAfterMs = st.RetryAfter.UnixMilli()
		}
		return row, nil
	})
	return hook, err
}

// ListWebhookDeliveries implements WebhookService.
func (s *Service) ListWebhookDeliveries(ctx context.Context, req *edgereelv1.ListWebhookDeliveriesRequest) (*edgereelv1.ListWebhookDeliveriesResponse, error) {
	limit := int(cmp.Or(req.GetLimit(), defaultPage))
	if limit > maxPage {
		return nil, api.Refuse("invalid", "the limit is %d; it must be 1 to %d", limit, maxPage)
	}
	_, f, err := s.open(ctx, req.GetWebhook())
	if err != nil {
		return nil, err
	}
	var page []delivery
	res := &edgereelv1.ListWebhookDeliveriesResponse{}
	if req.GetDeadLetters() {
		page, res.NextPageToken, err = f.letterPage(ctx, req.GetPageToken(), limit)
	} else {
		page, res.NextPageToken, err = f.logPage(ctx, req.GetPageToken(), limit, req.GetOnlyFailed())
	}
	if err != nil {
		return nil, err
	}
	for _, d := range page {
		res.Deliveries = append(res.Deliveries, d.message())
	}
	return res, nil
}

func (f files) letterPage(ctx context.Context, token string, limit int) (page []delivery, next string, _ error) {
	names, err := f.list(ctx, deadDir)
	if err != nil {
		return nil, "", err
	}
	if names = slices.DeleteFunc(names, func(name string) bool { return name <= token }); len(names) > limit {
		names, next = names[:limit], names[limit-1]
	}
	page, err = collect(names, func(name string) (delivery, error) {
		var d delivery
		err := f.load(ctx, name, &d)
		return d, err
	})
	return slices.DeleteFunc(page, func(d delivery) bool { return d.ID == "" }), next, err
}

// logPage returns the newest deliveries of all shards first.
func (f files) logPage(ctx context.Context, token string, limit int, onlyFailed bool) (page []delivery, next string, _ error) {
	names, err := f.list(ctx, "log/")
	if err != nil {
		return nil, "", err
	}
	logs, err := collect(names, func(name string) ([]delivery, error) {
		var log []delivery
		err := f.load(ctx, name, &log)
		return log, err
	})
	key := func(d delivery) string { return fmt.Sprintf("%020d-%010d-%020d", d.Time.UnixNano(), d.Shard, d.Seq) }
	page = slices.DeleteFunc(slices.Concat(logs...), func(d delivery) bool { return onlyFailed && !d.hadFailure() || token != "" && key(d) >= token })
	slices.SortFunc(page, func(a, b delivery) int { return strings.Compare(key(b), key(a)) })
	if len(page) > limit {
		page, next = page[:limit], key(page[limit-1])
	}
	return page, next, err
}
