package reconcile

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/internal/csvtext"
)

// UndonePayment is a row of undone-cash.csv.
type UndonePayment struct {
	Line                                                              int
	Operator, Kind, TransactionID, Wallet, Currency, Reverses, Reason string
	// AmountMinor is negative for a debit.
	AmountMinor int64

	epoch, seq int64
}

var (
	undoneColumns = []string{"operator", "kind", "transaction_id", "wallet", "currency", "amount_minor", "reverses", "epoch", "sequence", "reason"}
	undoneKinds   = []string{"deposit", "withdraw", "reverse", "chargeback", "correction"}
	// wholeNumber allows the separators and the zero decimals of a formatted cell.
	wholeNumber = regexp.MustCompile(`^([-−]?)(\d+|\d{1,3}(?:[,.'’\pZ]\d{3})+)(?:[.,]00?)?$`)
	// undoneRow matches the wallet and the currency of a row that another row's cell has swallowed.
	undoneRow = regexp.MustCompile(`\n.*[0-9a-f]{32}"?[,;\t|]"?[A-Z][A-Z0-9]`)
)

// ReadUndone reads undone-cash.csv, also after a spreadsheet has sorted and saved it. It returns
// each wallet's payments in their original order.
func ReadUndone(in io.Reader) (payments []UndonePayment, _ error) {
	const maxUndoneBytes = 256 << 20 // about a million payments
	text, err := readText(in, maxUndoneBytes, "split it, and keep each wallet's rows in one file")
	if err != nil {
		return nil, err
	}
	wanted := map[string][]string{}
	for _, column := range undoneColumns {
		wanted[column] = []string{normalize(column)}
	}
	records, h := scanForHeader(text, wanted, func(h *header) bool { return len(h.columns) > 1 })
	if h == nil {
		return nil, errors.New("no line has the headings of undone-cash.csv: keep that file's first line")
	}
	if missing := slices.DeleteFunc(slices.Clone(undoneColumns), h.has); len(missing) > 0 {
		return nil, fmt.Errorf("the header lacks %s: keep all columns of undone-cash.csv", strings.Join(missing, ", "))
	}
	records.TrimLeadingSpace = false // an id may begin with a space
	for {
		cells, err := records.Read()
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return nil, err
		}
		if line := strings.TrimSpace(strings.Join(cells, " ")); line == "" || h.isRepeatedBy(cells) || footer.MatchString(line) && !roundID.MatchString(line) {
			continue
		}
		p, err := readUndoneRow(h, cells)
		if p.Line, _ = records.FieldPos(0); err != nil {
			return nil, fmt.Errorf("line %d: %w", p.Line, err)
		}
		payments = append(payments, p)
	}
	slices.SortStableFunc(payments, func(a, b UndonePayment) int { return cmp.Or(cmp.Compare(a.epoch, b.epoch), cmp.Compare(a.seq, b.seq)) })
	return payments, nil
}

func readUndoneRow(h *header, cells []string) (p UndonePayment, failed error) {
	if err := h.checkText(cells, undoneColumns...); err != nil {
		return p, err
	}
	const advice = "a spreadsheet may have changed it, so import the columns as text"
	text := func(column string) string {
		if i := h.columns[column]; i < len(cells) {
			return csvtext.Unescape(cells[i])
		}
		return ""
	}
	word := func(column string) string { return strings.TrimSpace(text(column)) }
	number := func(column string) int64 {
		if parts := wholeNumber.FindStringSubmatch(word(column)); parts != nil {
			if n, err := strconv.ParseInt(strings.ReplaceAll(parts[1], "−", "-")+normalize(parts[2]), 10, 64); err == nil {
				return n
			}
		}
		failed = cmp.Or(failed, fmt.Errorf("%s %.40q is not a whole number: %s", column, word(column), advice))
		return 0
	}
	p = UndonePayment{
		Operator: word("operator"), Kind: strings.ToLower(word("kind")), TransactionID: text("transaction_id"), Wallet: strings.ToLower(word("wallet")),
		Currency: word("currency"), Reverses: text("reverses"), Reason: text("reason"), AmountMinor: number("amount_minor"), epoch: number("epoch"), seq: number("sequence"),
	}
	switch {
	case slices.ContainsFunc(cells, undoneRow.MatchString):
		return p, errors.New("a quotation mark is not closed")
	case !slices.Contains(undoneKinds, p.Kind):
		return p, fmt.Errorf("the kind %.40q is not one of %s", p.Kind, strings.Join(undoneKinds, ", "))
	case p.Operator == "" || p.TransactionID == "" || p.Wallet == "":
		return p, errors.New("operator, transaction_id and wallet must not be empty")
	case roundID.FindString(p.Wallet) != p.Wallet:
		return p, fmt.Errorf("%.40q is not a wallet id: %s", p.Wallet, advice)
	}
	return p, failed
}
