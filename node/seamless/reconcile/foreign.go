package reconcile

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/edgereel/edgereel/wallet"
)

// findOwnRounds returns Edgereel's rounds in a file that also has other providers' rows. Their round
// ids can look the same, so the id column decides if it has any of Edgereel's ids.
func findOwnRounds(text []byte, format Format) (map[string]bool, error) {
	records, h, err := findHeader(text, format.Columns)
	if err != nil {
		return nil, err
	}
	byID, byRound := map[string]bool{}, map[string]bool{}
	for {
		cells, err := records.Read()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		if id, err := wallet.ParseItemID(strings.ToLower(h.cell(cells, roleID))); err == nil {
			byID[id.Bet.String()] = true
		} else if id, err := h.itemID(cells); err == nil {
			byRound[id.Bet.String()] = true
		}
	}
	if len(byID) == 0 {
		return byRound, nil
	}
	return byID, nil
}

// skipForeign fails if a row may have moved money in one of Edgereel's rounds, as a reversal does.
func (f *File) skipForeign(h *header, cells []string, format Format) error {
	for _, round := range roundID.FindAllString(strings.ToLower(h.cell(cells, roleID)+" "+h.cell(cells, roleRound)), -1) {
		if !f.ownRounds[round] {
			continue
		}
		if booked, err := format.isBooked(h, cells); booked || err != nil {
			return fmt.Errorf("it belongs to Edgereel's round %s, but is not its bet, win or cancellation: ask the casino what it has booked; "+
				"if such rows change no balance, remove them, or pass --column round= to go by the id alone", round)
		}
	}
	f.Skipped.Foreign++
	return nil
}
