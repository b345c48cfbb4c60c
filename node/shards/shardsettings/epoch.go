package shardsettings

import "github.com/edgereel/edgereel/wallet"

// HighestEpoch returns the highest epoch that a shard has been in or has heard of. A restored area's
// epoch reaches the other areas in the numbers of blocks and limits, and in operators' profiles.
func HighestEpoch(sh *wallet.Shard) (uint32, error) {
	epoch, number := sh.Head().Epoch, uint64(0)
	for _, profile := range sh.OperatorProfiles() {
		if profile.Settings != nil {
			epoch = max(epoch, profile.Settings.SeamlessEpoch)
		}
	}
	players, err := sh.PlayerBlocks()
	if err != nil {
		return 0, err
	}
	for _, blocks := range players {
		number = max(number, blocks.Number)
	}
	err = sh.ScanWallets(func(id wallet.ID) error {
		blocks, _ := sh.WalletBlock(id)
		number = max(number, blocks.Number)
		_, siblings := sh.SharedLimits(id)
		for _, sibling := range siblings {
			number = max(number, sibling.Number)
		}
		return nil
	})
	return max(epoch, uint32(number/wallet.OrderNumber(1, 0))), err
}
