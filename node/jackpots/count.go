package jackpots

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

// MethodReports is the mesh call that returns the counters and claims of the shards that a node leads.
const MethodReports = "jackpot-reports"

// ServeEncodedReports handles a [MethodReports] call.
func (s *Service) ServeEncodedReports(body []byte) ([]byte, error) {
	var req encoding
	if err := json.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read the request for jackpot reports: %w", err)
	}
	return req.encode(s.cfg.Reports())
}

// gather returns one report for each shard whose leader responds, and lists the other shards.
// Counters only grow, so a deposed leader's report does no harm.
func (s *Service) gather(ctx context.Context) (reports []wallet.JackpotReport, unread []uint32) {
	voters := s.cfg.Voters()
	replies := make([][]wallet.JackpotReport, len(voters))
	var calls sync.WaitGroup
	for i, voter := range voters {
		calls.Go(func() {
			if !s.ask(ctx, callTimeout, voter, MethodReports, encoding{AcceptsZstd: true}, &replies[i]) {
				replies[i] = nil
			}
		})
	}
	calls.Wait()
	all := append(s.cfg.Reports(), slices.Concat(replies...)...)
	for _, shard := range s.cfg.Shards() {
		if i := slices.IndexFunc(all, func(r wallet.JackpotReport) bool { return r.Shard == shard && r.Cluster == s.cfg.Cluster }); i >= 0 {
			reports = append(reports, all[i])
		} else {
			unread = append(unread, shard)
		}
	}
	return reports, unread
}

// count adds the shards' new contributions to the pots. It commits nothing if there are none. In a
// new or restored cluster it opens the book, which needs every shard, as does a restored area.
func (s *Service) count(ctx context.Context) error {
	if s.cfg.Fenced() {
		return errors.New("the cluster is read-only")
	}
	began := time.Now()
	reports, unread := s.gather(ctx)
	op := &registry.CountPots{}
	if book := s.cfg.Registry.State().Jackpots(); book.Cluster == s.cfg.Cluster && len(unread) == 0 && book.NeedsRebase(reports) {
		op.Rebases, op.Reports = true, reports
	} else if book.Cluster == s.cfg.Cluster {
		op.Reports = grown(book, reports)
	} else if len(unread) == 0 {
		op.Opens, op.Reports = s.cfg.Cluster, reports
	}
	if len(op.Reports) > 0 {
		if s.cfg.OnStep != nil {
			s.cfg.OnStep(ctx, "polled", 0)
		}
		if _, err := s.submit(ctx, registry.Op{Person: "node " + s.cfg.Node, CountPots: op}); err != nil {
			return err
		}
	}
	if len(unread) > 0 {
		return fmt.Errorf("the leaders of shards %v did not respond", unread)
	}
	s.counted.Store(&began)
	return nil
}

// grown reduces reports to the counters that are ahead of the book, which keeps the entry small.
func grown(book jackpot.Book, reports []wallet.JackpotReport) (ahead []wallet.JackpotReport) {
	for _, r := range reports {
		r.Claims = nil
		r.Counters = slices.DeleteFunc(slices.Clone(r.Counters), func(c wallet.PotCounter) bool { return !book.Pot(c.Pot).Readings[r.Shard].Less(c.Contributed) })
		if len(r.Counters) > 0 {
			ahead = append(ahead, r)
		}
	}
	return ahead
}

// Awards has the registry decide a report's claims, which must begin with the shard's oldest.
// It is safe to retry.
func (s *Service) Awards(ctx context.Context, report wallet.JackpotReport) ([]jackpot.Award, error) {
	if !s.isOpen() {
		if err := s.open(ctx); err != nil {
			return nil, err
		}
	}
	report.Counters = slices.DeleteFunc(slices.Clone(report.Counters), func(counter wallet.PotCounter) bool {
		return !slices.ContainsFunc(report.Claims, func(c wallet.JackpotClaim) bool { return c.Pot == counter.Pot })
	})
	res, err := s.submit(ctx, registry.Op{Person: "node " + s.cfg.Node, AwardPot: &report})
	switch {
	case err != nil:
		return nil, err
	case res.Later == nil:
		return []jackpot.Award{*res.Award}, nil
	}
	return append([]jackpot.Award{*res.Award}, *res.Later...), nil
}

// Reading returns what this node's copy of the registry has for a shard about a pot. It is zero
// until the pots have been compared with every shard of this cluster.
func (s *Service) Reading(shard uint32, pot wallet.PotID) wallet.PotReading {
	book := s.cfg.Registry.State().Jackpots()
	if book.Cluster != s.cfg.Cluster {
		return wallet.PotReading{}
	}
	return book.Pot(pot).Reading(shard)
}

// open opens the book for this cluster, unless the registry's leader has done so.
func (s *Service) open(ctx context.Context) error {
	if _ = s.follow(ctx, false); s.isOpen() {
		return nil
	}
	return s.count(ctx)
}

func (s *Service) submit(ctx context.Context, op registry.Op) (registry.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, commitTimeout)
	defer cancel()
	return s.cfg.Registry.Submit(ctx, op)
}

// ask makes a mesh call in JSON, and reports whether it succeeded.
func (s *Service) ask(ctx context.Context, timeout time.Duration, node, method string, request, reply any) bool {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	body, err := json.Marshal(request)
	if err == nil {
		body, err = s.cfg.Mesh.Call(ctx, node, method, body)
	}
	if err == nil {
		err = decode(body, reply)
	}
	if err != nil {
		s.cfg.Log.DebugContext(ctx, "a call about jackpots failed", "peer", node, "method", method, "error", err)
	}
	return err == nil
}
