package consensus

import (
	"context"
	"time"

	"github.com/edgereel/edgereel/wallet"
)

// A shard's behaviour changes only at a committed Activate operation (PROTOCOL 3). The
// leader proposes one after every current voter has reported that its build supports
// the version, so an unreachable or older voter delays the upgrade. Safety does not
// depend on those reports. A voter that is downgraded afterwards stops at the first
// entry or snapshot of the newer version.
//
// A new shard activates its version in the entry that creates it; see proposer.opening.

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
		select {
		case p.term.builds <- p.askBuilds(ctx):
		default:
		}
	})
}

// askBuilds returns the newest version that all voters support, or 0 if any of them
// does not respond or there is no way to ask.
func (p *proposer) askBuilds(ctx context.Context) uint8 {
	if p.cfg.LedgerVersion == nil {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, buildsTimeout)
	defer cancel()
	voters := p.group.Voters()
	answers := make(chan uint8, len(voters))
	asked := 0
	for _, v := range voters {
		if v == p.cfg.Node {
			continue
		}
		asked++
		p.group.wg.Go(func() {
			version, err := p.cfg.LedgerVersion(ctx, v)
			if err != nil {
				version = 0
			}
			answers <- version
		})
	}
	known := wallet.Version
	for range asked {
		known = min(known, <-answers)
	}
	return known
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
	return &wallet.Activate{Meta: wallet.Meta{Actor: p.cfg.Node, Reason: "all voters know it"}, Version: version}
}

// version returns the active ledger version. While this replica leads, only the
// proposer's own entries can raise it.
func (p *proposer) version() (version uint8) {
	p.group.View(func(s *wallet.Shard) { version = s.Head().Version })
	return version
}
