package retention

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/audit"
	"github.com/edgereel/edgereel/node/telemetry/capacity"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/wallet"
)

// maxHolds keeps holds from filling the trust record.
const maxHolds = 250

var holdName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// Measure records the use of the limit on holds.
func Measure(usage capacity.Usage, r *keystore.Retention) {
	usage.Of(capacity.LegalHolds, maxHolds)("the cluster", int64(len(r.Holds)))
}

// PlaceHold adds a legal hold.
func (s *Service) PlaceHold(ctx context.Context, req *edgereelv1.PlaceHoldRequest) (*edgereelv1.PlaceHoldResponse, error) {
	e, err := eventOf(ctx, req)
	if err != nil {
		return nil, err
	}
	h := keystore.Hold{Name: req.GetName(), Operator: req.GetOperator(), FromMS: req.GetFromMs(), Reason: e.Reason, Person: e.Person, PlacedAtMS: s.cfg.Now().UnixMilli()}
	switch {
	case !holdName.MatchString(h.Name):
		return nil, api.Refuse("invalid", "a hold's name must be 1 to 64 letters, digits, dots, hyphens and underscores")
	case h.FromMS < 0 || h.FromMS > h.PlacedAtMS:
		return nil, api.Refuse("invalid", "a hold cannot begin in the future or before 1970")
	case h.Operator != "" && req.GetWallet() != "":
		return nil, api.Refuse("invalid", "a hold covers a brand or a wallet, but not both")
	}
	if err := s.resolveScope(ctx, &h, req.GetWallet()); err != nil {
		return nil, err
	}
	e.Action, e.About = keystore.ActionHoldPlaced, h.String()
	var res *edgereelv1.PlaceHoldResponse
	err = s.change(ctx, func(r *keystore.Retention) (keystore.Event, error) {
		res = &edgereelv1.PlaceHoldResponse{}
		for _, shard := range s.cfg.Shards() {
			if b := r.BoundaryOf(shard); h.Applies(shard) && b.Seq > 0 && b.BeginsMS > h.FromMS {
				res.TooLate = append(res.TooLate, &edgereelv1.ShardRetention{Shard: shard, Pruned: audit.PrunedHistory(b)})
			}
		}
		switch i := findHold(r, h.Name); {
		case i >= 0 && r.Holds[i].String() == h.String():
			return e, errUnchanged
		case i >= 0:
			return e, api.Refuse("invalid", "the name is taken by the hold %s", r.Holds[i].String())
		case len(r.Holds) >= maxHolds:
			return e, api.Refuse("invalid", "the cluster has reached its limit of %d holds: replace some with a hold on their brand", maxHolds)
		}
		r.Holds = append(r.Holds, h)
		return e, nil
	})
	if err != nil {
		return nil, err
	}
	return res, nil
}

// resolveScope refuses a brand or a wallet that does not exist, so that a typing error cannot leave
// the intended one unprotected. If no voter of the shard responds, the hold is placed all the same.
func (s *Service) resolveScope(ctx context.Context, h *keystore.Hold, walletID string) error {
	q, unknown := question{Operator: h.Operator}, api.Refuse("unknown_operator", "there is no operator %.64q", h.Operator)
	switch shards := s.cfg.Shards(); {
	case walletID != "":
		id, err := wallet.ParseID(walletID)
		if err != nil {
			return api.Refuse("invalid", "%s", err)
		}
		h.Wallet, h.Shard = id.String(), s.cfg.ShardOf(id)
		q.Shard, q.Wallet, unknown = h.Shard, h.Wallet, api.Refuse("unknown_wallet", "there is no wallet %s", id)
	case len(h.Operator) > maxPersonBytes:
		return unknown
	case h.Operator != "" && len(shards) > 0:
		q.Shard = shards[0]
	default:
		return nil
	}
	var verdict error
	for _, voter := range s.cfg.Voters(q.Shard) { // one of them may lag
		if a, err := s.ask(ctx, voter, q); err == nil && a.Exists {
			return nil
		} else if err == nil {
			verdict = unknown
		}
	}
	return verdict
}

func findHold(r *keystore.Retention, name string) int {
	return slices.IndexFunc(r.Holds, func(h keystore.Hold) bool { return h.Name == name })
}

func timeText(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.RFC3339) }

// ReleaseHold records an approval to release a hold.
func (s *Service) ReleaseHold(ctx context.Context, req *edgereelv1.ReleaseHoldRequest) (*edgereelv1.ReleaseHoldResponse, error) {
	asked, err := eventOf(ctx, req)
	if err != nil {
		return nil, err
	}
	var pending keystore.Approval
	err = s.change(ctx, func(r *keystore.Retention) (e keystore.Event, err error) {
		e, i := asked, findHold(r, req.GetName())
		if i < 0 {
			return e, api.RefuseWithHint("invalid", "List the holds with edgereel ledger retention show.", "there is no hold %.64q, or it has been released", req.GetName())
		}
		h := &r.Holds[i]
		if pending, err = s.approve(h.Release, e); pending == (keystore.Approval{}) {
			e.Action, e.About = keystore.ActionHoldReleased, fmt.Sprintf("%s, first approved by %s", h.String(), h.Release.Person)
			r.Holds = slices.Delete(r.Holds, i, i+1)
		} else {
			e.Action, e.About, h.Release = "legal hold release proposed", h.String(), pending
		}
		return e, err
	})
	if err != nil {
		return nil, err
	}
	return &edgereelv1.ReleaseHoldResponse{Pending: s.approvalMessage(pending)}, nil
}

// CheckErasure refuses the erasure of a player if a hold covers one of their wallets, which belong
// to the operator. It does not name the hold, because the case may be confidential.
func (s *Service) CheckErasure(ctx context.Context, operator string, wallets []wallet.ID) error {
	if err := s.cfg.Record.Learn(ctx); err != nil {
		return api.Refuse("unavailable", "this node cannot check the legal holds")
	}
	for _, h := range s.cfg.Record.Retention().Holds {
		for _, id := range wallets {
			if h.Wallet == id.String() || h.Wallet == "" && (h.Operator == "" || h.Operator == operator) {
				return api.Refuse("legal_hold", "wallet %s is under a legal hold", id)
			}
		}
	}
	return nil
}
