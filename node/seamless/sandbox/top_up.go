package sandbox

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
)

const (
	// topUpPath is not a part of the protocol, so no real wallet has it.
	topUpPath = "/top-ups"
	// typeTopUp marks a top-up in the journal. The transaction file has only the games' transactions.
	typeTopUp = "TOP_UP"
	// maxBalanceMinor leaves room for wins within 64 bits.
	maxBalanceMinor = 1_000_000_000_000_000
)

// ErrRefused means that a top-up was not booked. After any other error, it may have been.
var ErrRefused = errors.New("the sandbox wallet refused the deposit")

// TopUp adds play money to a player's account. Repeating it adds nothing.
type TopUp struct {
	TransactionID, Player, Currency string
	AmountMinor                     int64
}

// Send books the top-up at the [Stored] wallet that serves url, and returns the balance. repeat is
// true if it was booked before.
func (t TopUp) Send(ctx context.Context, url, key string) (balanceMinor int64, repeat bool, err error) {
	body, err := json.Marshal(t)
	if err != nil {
		return 0, false, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url+topUpPath, bytes.NewReader(body))
	if err != nil {
		return 0, false, err
	}
	req.Header.Set("Authorization", "Bearer "+key)
	res, err := http.DefaultClient.Do(req)
	if err == nil {
		body, err = io.ReadAll(io.LimitReader(res.Body, maxRequestBytes))
		err = errors.Join(err, res.Body.Close())
	}
	if err != nil {
		return 0, false, fmt.Errorf("the sandbox wallet did not respond, so repeat the command: %w", err)
	}
	if balanceMinor, err = strconv.ParseInt(string(body), 10, 64); err != nil {
		return 0, false, fmt.Errorf("%w: %s", ErrRefused, bytes.TrimSpace(body))
	}
	return balanceMinor, res.StatusCode != http.StatusCreated, nil
}

func (s *Stored) serveTopUp(out http.ResponseWriter, r *http.Request) {
	var t TopUp
	if !hasKey(r, s.wallet.key) {
		http.Error(out, "the key is wrong", http.StatusUnauthorized)
		return
	}
	if err := json.NewDecoder(http.MaxBytesReader(out, r.Body, maxRequestBytes)).Decode(&t); err != nil {
		http.Error(out, "the body is not a top-up", http.StatusBadRequest)
		return
	}
	// Holding both locks puts the top-up into the journal before any bet that spends it.
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wallet.mu.Lock()
	defer s.wallet.mu.Unlock()
	a := s.wallet.accounts[Token(t.Player, t.Currency)]
	switch earlier, repeat := s.wallet.topUps[t.TransactionID]; {
	case repeat && earlier != t:
		http.Error(out, "another deposit has that transaction id", http.StatusConflict)
	case repeat:
		fmt.Fprint(out, a.balanceMinor) //nolint:gosec // it is a number
	case a == nil:
		http.Error(out, "the player has no account in that currency", http.StatusNotFound)
	case t.AmountMinor < 1 || t.AmountMinor > maxBalanceMinor-a.balanceMinor:
		http.Error(out, "the amount must be positive, and keep the balance within "+a.currency.Text(maxBalanceMinor), http.StatusBadRequest)
	default:
		entry := Entry{Type: typeTopUp, TransactionID: t.TransactionID, Player: t.Player, Currency: a.currency, AmountMinor: t.AmountMinor}
		if s.record(entry); s.failed != nil {
			http.Error(out, s.failed.Error(), http.StatusInternalServerError)
			return
		}
		s.wallet.topUp(a, entry)
		out.WriteHeader(http.StatusCreated)
		fmt.Fprint(out, a.balanceMinor) //nolint:gosec // it is a number
	}
}

// topUp books an entry of the type typeTopUp. The caller holds w.mu.
func (w *Wallet) topUp(a *session, e Entry) {
	a.balanceMinor += e.AmountMinor
	w.topUps[e.TransactionID] = TopUp{e.TransactionID, e.Player, e.Currency.Code, e.AmountMinor}
}
