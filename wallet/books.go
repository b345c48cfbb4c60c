package wallet

import "fmt"

// houseKind identifies one of an operator's own accounts, the house accounts.
type houseKind uint8

const (
	// houseCash is the counterpart of deposits and withdrawals.
	houseCash houseKind = 1
	// houseGame takes stakes and pays wins.
	houseGame houseKind = 2
	// houseEscrow holds stakes and wins of open rounds.
	houseEscrow houseKind = 3
	// housePromotion pays the stakes of free rounds.
	housePromotion houseKind = 4
)

type houseAccount struct {
	operator string
	currency string
	kind     houseKind
}

// brand is an operator in one currency.
type brand struct{ operator, currency string }

// books holds the house accounts of one operator in one
// currency. Every posting to one of that operator's wallets is balanced by postings to
// these accounts.
type books struct {
	accounts [housePromotion + 1]houseBalance
	// winnable is the most that the brand's open rounds can still win. It is derived
	// from the wallets and is not part of a snapshot.
	winnable wide
}

// houseBalance is the balance of one house account. booked is false until the first
// posting, and until then the account is left out of snapshots and sums.
type houseBalance struct {
	minor  int64
	booked bool
}

func (b *books) of(kind houseKind) *houseBalance { return &b.accounts[kind] }

// booksOf returns the house accounts for the wallet's operator and currency. It
// creates them if necessary, and caches them in a.books.
func (s *Shard) booksOf(a *account) *books {
	if a.books == nil {
		a.books = s.booksFor(brand{a.operator, a.currency.Code})
	}
	return a.books
}

// readBooks returns the house accounts for the wallet's operator and currency, for
// reading only. Unlike booksOf, it creates and caches nothing when called outside
// Apply, because several goroutines may then be reading the shard. If the accounts do
// not exist yet, their balances are zero.
func (s *Shard) readBooks(a *account) *books {
	if s.applying {
		return s.booksOf(a)
	}
	if b := s.books[brand{a.operator, a.currency.Code}]; b != nil {
		return b
	}
	return &books{}
}

func (s *Shard) booksFor(of brand) *books {
	b := s.books[of]
	if b == nil {
		b = &books{}
		s.books[of] = b
	}
	return b
}

// house returns the balances of all house accounts that have had a posting.
func (s *Shard) house() map[houseAccount]int64 {
	balances := make(map[houseAccount]int64, len(s.books)*int(housePromotion))
	for of, b := range s.books {
		for kind, account := range b.accounts {
			if account.booked {
				balances[houseAccount{of.operator, of.currency, houseKind(kind)}] = account.minor
			}
		}
	}
	return balances
}

// posting moves an amount on one account: a wallet's balance or a house account.
type posting struct {
	account *account
	house   *houseBalance
	delta   int64
}

// post applies all of the postings or none. They must sum to zero. Any other sum is a
// bug, and the returned error stops the replica. The operator's cash account takes the
// postings of a seamless wallet.
func (s *Shard) post(postings ...posting) error {
	var sum int64
	var buf [5]int64
	after := buf[:len(postings)]
	for i, p := range postings {
		if p.account != nil && p.account.seamless() {
			p = posting{house: s.booksOf(p.account).of(houseCash), delta: p.delta}
			postings[i] = p
		}
		total, err := Add(sum, p.delta)
		if err != nil {
			return refuse(CodeOverflow, "the postings overflow 64 bits")
		}
		sum = total
		var before int64
		if p.account != nil {
			before = p.account.balance
		} else {
			before = p.house.minor
		}
		if after[i], err = Add(before, p.delta); err != nil {
			return refuse(CodeOverflow, "an account would overflow 64 bits")
		}
		if p.account != nil && after[i] < 0 {
			return refuse(CodeInsufficientFunds, "the balance is %s", p.account.currency.Text(p.account.balance))
		}
	}
	if sum != 0 {
		return fmt.Errorf("postings sum to %d instead of zero", sum)
	}
	for i, p := range postings {
		if p.account != nil {
			p.account.balance = after[i]
			continue
		}
		*p.house = houseBalance{minor: after[i], booked: true}
	}
	return nil
}

// payOut settles a round. It releases held from escrow, credits pay to the wallet, and
// posts the difference to the game account. If the wallet has a debt, the credit
// repays it first. freeStake moves from the promotion account to the game account.
func (s *Shard) payOut(a *account, held, pay, freeStake int64) error {
	moved, owed := a.credit(pay)
	b := s.booksOf(a)
	postings := append(make([]posting, 0, 5),
		posting{house: b.of(houseEscrow), delta: -held},
		posting{account: a, delta: moved},
		posting{house: b.of(houseGame), delta: held - pay + freeStake})
	if owed != 0 {
		postings = append(postings, posting{house: b.of(houseCash), delta: owed})
	}
	if freeStake != 0 {
		postings = append(postings, posting{house: b.of(housePromotion), delta: -freeStake})
	}
	if err := s.post(postings...); err != nil {
		return err
	}
	a.debt -= owed
	return nil
}
