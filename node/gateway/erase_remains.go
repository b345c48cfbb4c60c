package gateway

import (
	"context"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// Retention tells an erasure how long history is kept.
type Retention interface {
	// Expiry returns when the wallets' operations so far will be due for pruning, or 0 if there is no date.
	Expiry(wallets []wallet.ID) (atMS int64)
	// CheckErasure returns a refusal if a legal hold covers one of an operator's wallets.
	CheckErasure(ctx context.Context, operator string, wallets []wallet.ID) error
}

// remains lists what is left of a player who has just been erased.
func (g *Gateway) remains(wallets []wallet.ID, hadBlocks bool) []*edgereelv1.Remainder {
	list := []*edgereelv1.Remainder{
		{Kind: "ledger", Description: "Payments, rounds and limits stay under the wallet ids for as long as the journal is kept, including its archive and backup."},
		{Kind: "free_text", Description: "Those records keep their reasons, client seeds, and ids of transactions, grants and blocks. They identify the player if such text does."},
	}
	if g.cfg.Retention != nil {
		if atMS := g.cfg.Retention.Expiry(wallets); atMS != 0 {
			list[0].UntilMs, list[1].UntilMs = atMS, atMS
			list[0].Description = "Payments, rounds and limits stay under the wallet ids until the retention term has passed. A legal hold, the backup's retention, or newer records in the same pack can keep them longer. The closed wallets themselves stay."
		}
	}
	if hadBlocks {
		list = append(list, &edgereelv1.Remainder{
			Kind:        "blocks",
			Description: "Blocks stay under a keyed digest of the player id, without their reasons, even after their terms. Their ids and times also appear in the wallets' old records.",
		})
	}
	list = append(list, &edgereelv1.Remainder{
		Kind:        "snapshots",
		Description: "A voter's disk holds the encrypted link until the voter has taken two more snapshots of each shard and truncated its log. That can take weeks on an idle shard.",
	})
	if g.cfg.BackupExpiry != 0 {
		list = append(list, &edgereelv1.Remainder{
			Kind: "backup", UntilMs: g.cfg.Now().Add(g.cfg.BackupExpiry).UnixMilli(),
			Description: "The backup holds the encrypted link until its older snapshots and entries expire, provided that it keeps running. A restore applies the erasure again.",
		})
	}
	return append(list, &edgereelv1.Remainder{
		Kind:        "copies",
		Description: "The cluster cannot reach test copies, other clusters' backups, old versions in a bucket, copied disks or consumers of the feed. Erase the player there yourself.",
	})
}
