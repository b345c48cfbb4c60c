package node

import (
	"github.com/edgereel/edgereel/node/leader"
	"github.com/edgereel/edgereel/node/seamless"
	"github.com/edgereel/edgereel/wallet"
)

// startSeamless connects to the wallets of seamless operators.
func (n *Node) startSeamless() error {
	n.casinos = &seamless.Set{Transport: n.opts.CasinoTransport, Metrics: n.tel.Metrics, Tracer: n.tel.Tracer, Now: n.now, Log: n.log}
	n.casinos.Configure(n.cfg.SeamlessWallets)
	n.onClose("seamless wallets", n.casinos.Close)
	return nil
}

func (n *Node) casinoWallet(operator string) leader.CasinoWallet {
	if link := n.casinos.Get(operator); link != nil {
		return link
	}
	return nil
}

func (n *Node) isSeamless(operator string) bool {
	return n.registry.State().Operator(operator).Seamless()
}

// isCopy reports whether a local shard belongs to a test copy.
func (n *Node) isCopy() (copied bool) {
	for _, r := range n.servingReplicas() {
		r.Group.View(func(sh *wallet.Shard) { copied = copied || sh.IsCopy() })
	}
	return copied
}
