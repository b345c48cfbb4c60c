package feed

import (
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// maxOpenModes limits the open rounds that a stream remembers.
const maxOpenModes = 8192

// addMode gives a closing event its round's mode, which only the opening record must have.
func (r *reader) addMode(e *edgereelv1.FeedEvent, res *wallet.Result) {
	round := wallet.Ref{Wallet: res.Wallet, Number: res.Round}
	switch opens, closes := e.GetOpensRound(), e.GetClosesRound(); {
	case opens && !closes:
		if r.openModes == nil || len(r.openModes) >= maxOpenModes {
			r.openModes = map[wallet.Ref]string{}
		}
		r.openModes[round] = e.GetMode()
	case closes && !opens:
		if e.Mode = r.openModes[round]; e.GetMode() == "" {
			e.Mode = r.replica.modeOf(res)
		}
		delete(r.openModes, round)
	}
}

// modeOf follows a wallet's links from a record of a round back to its opening. It returns "" if
// they do not lead there, so that an old record that is unavailable does not stop the feed.
func (r *Replica) modeOf(from *wallet.Result) string {
	// A step of this round or a later one cannot precede the opening.
	isLater := func(res *wallet.Result) bool { return res.Kind == wallet.KindPlay && res.Round >= from.Round }
	for at := from; at.Back != 0; {
		var input []byte
		var earlier *wallet.Result
		if at.BackFar != 0 {
			input, earlier = r.read(at.Seq - at.BackFar)
		}
		if earlier == nil || !isLater(earlier) {
			input, earlier = r.read(at.Seq - at.Back)
		}
		if at = earlier; at == nil {
			break
		}
		if at.Round != from.Round {
			continue
		}
		op, _ := wallet.DecodeOp(input) // a record that cannot be decoded names no mode
		if play, ok := op.(*wallet.Play); ok && (play.Mode != "" || play.StakeMinor != 0) {
			return play.Mode
		}
	}
	return ""
}

// read returns a record's input and result, or nil if it is unavailable.
func (r *Replica) read(seq uint64) ([]byte, *wallet.Result) {
	rec, err := r.Journal.Get(seq)
	if err != nil {
		return nil, nil
	}
	res, _ := wallet.DecodeResult(rec.Result) // it returns nil with an error
	return rec.Input, res
}
