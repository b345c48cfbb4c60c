package traffic

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/node/config"
)

// maxBlocks limits each list of blocks, and with it the log lines. Further offenders are
// still rate limited.
const maxBlocks = 4096

// Block is a timed block.
type Block struct {
	// Target is a network in CIDR notation, or a wallet ID, which unlike a player's name may
	// be logged.
	Target  string
	Cause   string
	Expires time.Time
	Calls   uint64 // the calls that arrived during the block
}

// blockList holds the blocks with one cause. Limiter.mu guards it.
type blockList struct {
	cause    string
	duration time.Duration
	strikes  buckets
	active   map[string]*Block
	swept    time.Time
}

func newBlockList(cause string) blockList {
	return blockList{cause: cause, active: map[string]*Block{}}
}

func (b *blockList) configure(cfg config.Traffic) {
	b.duration = time.Duration(cfg.BlockSeconds) * time.Second
	b.strikes = buckets{perSecond: float64(cfg.BlockAfterRefusals) / 60, burst: float64(cfg.BlockAfterRefusals)}
	if cfg.BlockAfterRefusals == 0 {
		clear(b.active)
	}
}

// blocks reports whether target is blocked, and if so counts the call.
func (b *blockList) blocks(target string, now time.Time) bool {
	block := b.active[target]
	if block == nil || !now.Before(block.Expires) {
		return false
	}
	block.Calls++
	return true
}

// strike counts a refusal. If that starts a block, it returns a copy of the block.
func (b *blockList) strike(target string, now time.Time) *Block {
	if b.strikes.take(hash(target), 1, now) == 0 {
		return nil
	}
	if now.Sub(b.swept).Abs() >= time.Second {
		b.sweep(now)
	}
	if len(b.active) >= maxBlocks {
		return nil
	}
	b.strikes.Delete(hash(target))
	block := Block{Target: target, Cause: b.cause, Expires: now.Add(b.duration)}
	b.active[target] = new(block)
	return &block
}

func (b *blockList) sweep(now time.Time) {
	b.swept = now
	maps.DeleteFunc(b.active, func(_ string, block *Block) bool { return !now.Before(block.Expires) })
}

func (l *Limiter) logBlock(block *Block) {
	if block != nil {
		l.log.Warn("blocked a client after repeated abuse", "target", block.Target, "cause", block.Cause, "expires", block.Expires)
	}
}

// Blocks returns the current blocks, sorted by target.
func (l *Limiter) Blocks() []Block {
	var all []Block
	l.mu.Lock()
	for _, list := range []*blockList{&l.addressBlocks, &l.walletBlocks} {
		list.sweep(l.now())
		for _, block := range list.active {
			all = append(all, *block)
		}
	}
	l.mu.Unlock()
	slices.SortFunc(all, func(a, b Block) int { return strings.Compare(a.Target, b.Target) })
	return all
}

// Lift removes and returns the block on a target or an IP address. If target is empty, it
// removes all blocks.
func (l *Limiter) Lift(target string) []Block {
	if addr, err := netip.ParseAddr(target); err == nil {
		target = Network(addr).String()
	}
	lifted := slices.DeleteFunc(l.Blocks(), func(b Block) bool { return target != "" && b.Target != target })
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, block := range lifted {
		delete(l.addressBlocks.active, block.Target)
		delete(l.walletBlocks.active, block.Target)
		if network, err := netip.ParsePrefix(block.Target); err == nil {
			l.failures.Delete(hash(network))
		}
	}
	return lifted
}
