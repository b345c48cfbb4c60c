package audit

import (
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// revealer adds seeds to the journal entries of one call. A session that a new epoch ended has
// no closing record, but its opening holds the encrypted seed (PROTOCOL 47).
type revealer struct {
	service *Service
	state   State
	// allowed caches the shard's decision about epoch.
	epoch   uint32
	allowed bool
}

// reveal sets e.Seed if e opens a session whose seed may be revealed, and returns e. A seed whose
// key was lost stays sealed.
func (r *revealer) reveal(e *edgereelv1.JournalEntry) *edgereelv1.JournalEntry {
	if len(e.GetInput()) == 0 || wallet.Kind(e.GetInput()[0]) != wallet.KindOpenSession || !r.allows(e.GetEpoch()) {
		return e
	}
	op, _ := wallet.DecodeOp(e.GetInput()) // the caller detects a corrupt record
	if o, ok := op.(*wallet.OpenSession); ok {
		if seed, err := r.service.Seeds.Open(o.Sealed, o.KeyID, o.Wallet, o.Session, e.GetEpoch()); err == nil {
			e.Seed = seed[:]
		}
	}
	return e
}

func (r *revealer) allows(epoch uint32) bool {
	if epoch != r.epoch {
		r.state.View(func(sh *wallet.Shard) {
			nowMS := sh.Head().TimeMS
			if r.service.Now != nil {
				nowMS = r.service.Now().UnixMilli()
			}
			r.epoch, r.allowed = epoch, sh.RevealsSeeds(epoch, nowMS)
		})
	}
	return r.allowed && (r.service.WithholdSeeds == nil || !r.service.WithholdSeeds())
}
