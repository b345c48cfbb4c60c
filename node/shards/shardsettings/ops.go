package shardsettings

import (
	"fmt"

	"github.com/edgereel/edgereel/wallet"
)

// firstExchanged is the ledger version of the first release whose nodes exchanged settings.
const firstExchanged = 6

// Ops returns the operations that would create the settings in an empty shard. Nodes exchange
// settings in this form, because every release that supports s.Version can decode it.
func (s Settings) Ops(meta wallet.Meta) ([]wallet.Op, error) {
	empty, err := shardWith(max(s.Version, firstExchanged), nil)
	if err != nil {
		return nil, err
	}
	return Missing(empty, s, meta)
}

// FromOps is the inverse of [Settings.Ops]. The result has no Version.
func FromOps(ops []wallet.Op) (Settings, error) {
	sh, err := shardWith(wallet.Version, ops)
	if err != nil {
		return Settings{}, err
	}
	s := Of(sh)
	s.Version = 0
	s.Players, err = sh.PlayerBlocks()
	return s, err
}

// shardWith applies operations to a temporary shard, so that the ledger interprets them.
func shardWith(version uint8, ops []wallet.Op) (*wallet.Shard, error) {
	sh := wallet.New()
	first := []wallet.Op{&wallet.Genesis{Cluster: "settings", Epoch: 1}, &wallet.Activate{Version: version}}
	for _, op := range append(first, ops...) {
		entry := wallet.Entry{Version: max(sh.Head().Version, 1), Ops: []wallet.Op{op}}
		out, err := sh.Apply(entry.Encode())
		if err == nil && out.Results[0].Refusal() != nil {
			err = out.Results[0].Refusal()
		}
		if err != nil {
			return nil, fmt.Errorf("read a %s setting: %w", op.Kind(), err)
		}
	}
	return sh, nil
}
