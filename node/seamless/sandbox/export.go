package sandbox

import (
	"io"

	"github.com/edgereel/edgereel/internal/csvtext"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

// WriteCSV writes a transaction file as a casino exports it, for `edgereel operator reconcile`.
func WriteCSV(out io.Writer, entries []Entry) error {
	header := []string{"time", "transaction_id", "round_id", "type", "player", "game", "currency", "amount"}
	return csvtext.NewWriter(out).WriteAll(append([][]string{header}, csvRows(entries)...))
}

func csvRows(entries []Entry) [][]string {
	rows := make([][]string, len(entries))
	for i, e := range entries {
		rows[i] = []string{
			e.Time.UTC().Format("2006-01-02T15:04:05.000Z"), csvtext.Escape(e.TransactionID), csvtext.Escape(e.RoundID), e.Type,
			csvtext.Escape(e.Player), csvtext.Escape(e.Game), e.Currency.Code, string(moneytext.Decimal(e.AmountMinor, e.Currency.Exponent)),
		}
	}
	return rows
}
