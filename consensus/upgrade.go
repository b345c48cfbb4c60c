package consensus

import (
	"context"
	"errors"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// A shard's behaviour changes only at a committed Activate operation (PROTOCOL 3). The
// leader proposes one after every current voter has reported that its build supports
// the version, so an unreachable or older voter delays the upgrade. Safety does not
// depend on those reports. A voter that is downgraded afterwards stops at the first
// entry or snapshot of the newer version.
//
// A new shard activates its version in the entry that creates it; see proposer.opening. No leader
// is ready below Config.MinVersion, which needs fewer voters; see VersionPoll.

// Interval and timeout for polling the voters' ledger versions.
const (
	buildsEvery   = 3 * time.Second
	buildsTimeout = 2 * time.Second
)

// upgrade polls the voters' ledger versions in the background, if this build supports
// a newer version than the active one.
func (p *proposer) upgrade(ctx context.Context) {
	if p.version() >= wallet.Version || time.Since(p.term.buildsAskedAt) < buildsEvery {
		return
	}
	p.term.buildsAskedAt = time.Now()
	p.group.wg.Go(func() {
		version, _ := p.askBuilds(ctx)
		select {
		case p.term.builds <- version:
		default:
		}
	})
}

// askBuilds returns the result of a [VersionPoll], or 0 if there is no way to ask.
func (p *proposer) askBuilds(ctx context.Context) (allowed uint8, older string) {
	if p.cfg.LedgerVersion == nil {
		return 0, ""
	}
	ctx, cancel := context.WithTimeout(ctx, buildsTimeout)
	defer cancel()
	voters := p.group.Voters()
	return VersionPoll{
		Members: voters, Voters: voters, Floor: p.cfg.MinVersion, Newest: wallet.Version,
		Ask: func(ctx context.Context, voter string) (uint8, error) {
			if voter == p.cfg.Node {
				return wallet.Version, nil
			}
			return p.cfg.LedgerVersion(ctx, voter)
		},
	}.Run(ctx)
}

// reachFloor activates at least Config.MinVersion before a new leader is ready. If a voter has an
// older build, it gets the leadership instead, because it can still serve the shard.
func (p *proposer) reachFloor(ctx context.Context, term uint64) error {
	if p.version() >= p.cfg.MinVersion {
		return nil
	}
	version, older := p.askBuilds(ctx)
	if version != 0 {
		return p.enter(term, []wallet.Op{p.activation(version)}, 0)
	}
	var transfer error
	if older != "" {
		transfer = p.handOver(older)
	}
	refusal := BelowFloor(older)
	p.cfg.Logger.Warn("leader not ready", "shard", p.cfg.Shard, "term", term, "error", errors.Join(refusal, transfer))
	return refusal
}

// activate raises the shard's active ledger version.
func (p *proposer) activate(version uint8) {
	before := p.version()
	if version <= before || !p.group.Leads() {
		return
	}
	a, err := p.propose([]wallet.Op{p.activation(version)}, time.Since(p.term.anchoredAt))
	if err == nil {
		if refusal := a.results[0].Refusal(); refusal != nil {
			err = refusal
		}
	}
	if err != nil {
		p.cfg.Logger.Warn("ledger version not activated", "shard", p.cfg.Shard, "ledger_version", version, "error", err)
		return
	}
	p.logActivation(before)
}

func (p *proposer) logActivation(before uint8) {
	if version := p.version(); version > before {
		p.cfg.Logger.Info("ledger version activated", "shard", p.cfg.Shard, "ledger_version", version, "before", before)
	}
}

func (p *proposer) activation(version uint8) wallet.Op {
	reason := "all voters know it"
	if version == p.cfg.MinVersion {
		reason = "a majority of the voters know it"
	}
	return &wallet.Activate{Meta: wallet.Meta{Actor: p.cfg.Node, Reason: reason}, Version: version}
}

// version returns the active ledger version. While this replica leads, only the
// proposer's own entries can raise it.
func (p *proposer) version() (version uint8) {
	p.group.View(func(s *wallet.Shard) { version = s.Head().Version })
	return version
}
