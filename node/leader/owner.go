package leader

import (
	"sync"

	"github.com/edgereel/edgereel/wallet"
)

var inspectors = sync.Pool{New: func() any { return new(wallet.Inspector) }}

// own checks that a wallet belongs to the caller's operator, and that the caller may play
// the game. It also records in c.ended whether the caller's access token has been revoked.
func (c *Call) own(sh *wallet.Shard, id wallet.ID) error {
	in := inspectors.Get().(*wallet.Inspector)
	defer inspectors.Put(in)
	return c.loadOwn(in, sh, id)
}

// loadOwn is like own, and leaves the wallet loaded in the inspector.
func (c *Call) loadOwn(in *wallet.Inspector, sh *wallet.Shard, id wallet.ID) error {
	if !in.Load(sh, id) {
		return refuse(wallet.CodeUnknownWallet, "no wallet %s", id)
	}
	if in.Operator() != c.Principal.GetOperator() {
		return refuse(wallet.CodeWrongOperator, "the wallet belongs to another operator")
	}
	c.ended = Ended(c.Principal, &wallet.View{Tokens: in.Tokens()})
	return c.checkRequestedGame(in)
}
