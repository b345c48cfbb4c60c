package outboxlist

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
	"github.com/edgereel/edgereel/wallet/jackpot"
)

const (
	defaultItems = 100
	maxItems     = 1000
)

var (
	settlements = []string{wallet.SettleRemove: "remove", wallet.SettleCancel: "cancel"}
	statuses    = []wallet.ItemStatus{wallet.ItemPending, wallet.ItemUnmatched, wallet.ItemRefused, wallet.ItemInDoubt, wallet.ItemHeld}
)

// ParseSettlement accepts "remove" and "cancel".
func ParseSettlement(text string) (wallet.Settlement, error) {
	if i := slices.Index(settlements, text); i > 0 {
		return wallet.Settlement(i), nil
	}
	return 0, errors.New(`the settlement must be "remove" or "cancel"`)
}

// Page collects the oldest items after a request's cursor, and the totals of all items.
type Page struct {
	limit  int
	status string
	after  *edgereelv1.OutboxItem
	items  []*edgereelv1.OutboxItem
	more   bool
	totals Totals
}

// NewPage validates a request. It ignores the operator.
func NewPage(req *edgereelv1.ListOutboxRequest) (*Page, error) {
	p := &Page{limit: int(cmp.Or(req.GetLimit(), defaultItems)), status: req.GetStatus()}
	switch {
	case p.limit > maxItems:
		return nil, fmt.Errorf("limit is %d; it must be 1 to %d", p.limit, maxItems)
	case p.status != "" && !slices.Contains(statuses, wallet.ItemStatus(p.status)):
		return nil, fmt.Errorf("status must be one of %q", statuses)
	case req.GetCursor() == "":
		return p, nil
	}
	created, id, _ := strings.Cut(req.GetCursor(), "/")
	createdMS, err := strconv.ParseInt(created, 10, 64)
	if err != nil {
		return nil, errors.New("the cursor is invalid: use next_cursor from the previous page")
	}
	p.after = &edgereelv1.OutboxItem{CreatedAtMs: createdMS, TransactionId: id}
	return p, nil
}

// AddOutbox adds the items of one wallet.
func (p *Page) AddOutbox(box *wallet.Outbox) {
	p.totals.AddOutbox(box)
	for i := range box.Items {
		p.add(Item(box, &box.Items[i]))
	}
}

// Item converts one of an outbox's items to its API message.
func Item(box *wallet.Outbox, item *wallet.OutboxItem) *edgereelv1.OutboxItem {
	m := &edgereelv1.OutboxItem{
		TransactionId: item.String(), CasinoRound: item.Bet.String(), Kind: item.Kind.String(),
		Status: string(box.Status(item)), Operator: box.Operator, Wallet: box.Wallet.String(), Game: item.Game,
		Currency: box.Currency.Code, Exponent: uint32(box.Currency.Exponent), AmountMinor: item.AmountMinor,
		CreatedAtMs: item.TimeMS, Refusal: item.Refusal, Approver: item.Approver,
		Settlement: settlements[item.Settlement], Jackpot: jackpot.PrizeMessage(item.Jackpot),
	}
	if item.Round != 0 {
		m.Round = wallet.Ref{Wallet: box.Wallet, Number: item.Round}.String()
	}
	return m
}

// Merge adds one shard's response to the same request, and takes ownership of it.
func (p *Page) Merge(shard *edgereelv1.ListOutboxResponse) {
	p.more = p.more || shard.GetNextCursor() != ""
	for _, total := range shard.GetTotals() {
		p.totals.add(total)
	}
	for _, item := range shard.GetItems() {
		p.add(item)
	}
}

func (p *Page) add(item *edgereelv1.OutboxItem) {
	if p.status != "" && item.GetStatus() != p.status || p.after != nil && compareItems(item, p.after) <= 0 {
		return
	}
	at, _ := slices.BinarySearchFunc(p.items, item, compareItems)
	if p.items = slices.Insert(p.items, at, item); len(p.items) > p.limit {
		p.items, p.more = p.items[:p.limit], true
	}
}

func compareItems(a, b *edgereelv1.OutboxItem) int {
	return cmp.Or(cmp.Compare(a.GetCreatedAtMs(), b.GetCreatedAtMs()), cmp.Compare(a.GetTransactionId(), b.GetTransactionId()))
}

// Response returns the page.
func (p *Page) Response() *edgereelv1.ListOutboxResponse {
	res := &edgereelv1.ListOutboxResponse{Items: p.items, Totals: p.totals.List()}
	if p.more {
		last := p.items[len(p.items)-1]
		res.NextCursor = fmt.Sprintf("%d/%s", last.GetCreatedAtMs(), last.GetTransactionId())
	}
	return res
}
