// Package outboxlist turns seamless wallets' outboxes into the pages and totals of OutboxService.
// Each shard's leader fills a page, and the gateway merges them.
package outboxlist

import (
	"maps"
	"math"
	"slices"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/wallet"
)

// Totals sums items by operator, currency, kind and status. The zero value is empty.
type Totals struct {
	byKey map[[4]string]*edgereelv1.OutboxTotal
}

// AddOutbox adds the items of one wallet.
func (t *Totals) AddOutbox(box *wallet.Outbox) {
	for i := range box.Items {
		item := &box.Items[i]
		t.add(&edgereelv1.OutboxTotal{
			Operator: box.Operator, Currency: box.Currency.Code, Exponent: uint32(box.Currency.Exponent), Kind: item.Kind.String(),
			Status: string(box.Status(item)), Items: 1, AmountMinor: item.AmountMinor, OldestCreatedAtMs: item.TimeMS,
		})
	}
}

// add takes ownership of more. A sum beyond 64 bits stays at the maximum.
func (t *Totals) add(more *edgereelv1.OutboxTotal) {
	key := [4]string{more.GetOperator(), more.GetCurrency(), more.GetKind(), more.GetStatus()}
	sum := t.byKey[key]
	if sum == nil {
		if t.byKey == nil {
			t.byKey = map[[4]string]*edgereelv1.OutboxTotal{}
		}
		t.byKey[key] = more
		return
	}
	sum.Items += more.GetItems()
	sum.AmountMinor += min(more.GetAmountMinor(), math.MaxInt64-sum.GetAmountMinor())
	sum.OldestCreatedAtMs = min(sum.GetOldestCreatedAtMs(), more.GetOldestCreatedAtMs())
}

// List returns the totals in a fixed order.
func (t *Totals) List() (list []*edgereelv1.OutboxTotal) {
	for _, key := range slices.SortedFunc(maps.Keys(t.byKey), func(a, b [4]string) int { return slices.Compare(a[:], b[:]) }) {
		list = append(list, t.byKey[key])
	}
	return list
}
