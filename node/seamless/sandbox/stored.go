package sandbox

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/edgereel/edgereel/internal/csvtext"
	"github.com/edgereel/edgereel/node/seamless/pam"
)

// TransactionFile is the name of the CSV file that a [Stored] keeps up to date. It is never read
// back, so users may edit it.
const TransactionFile = "transactions.csv"

const journalFile = "journal.jsonl"

// Stored serves a wallet whose books survive the end of the process. It is safe for concurrent use.
type Stored struct {
	wallet *Wallet

	mu              sync.Mutex
	journal, export *os.File
	// saved counts the wallet's entries that the files have. After a failure, no more are written.
	saved  int
	failed error
}

// Store books the transactions that dir has from earlier runs. The wallet must have the same
// accounts and deposits as then, and no transactions.
func Store(w *Wallet, dir string) (*Stored, error) {
	path := filepath.Join(dir, journalFile)
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	text = text[:bytes.LastIndexByte(text, '\n')+1] // a torn line was never acknowledged
	if err := w.replay(text); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	entries := w.Entries()
	s := &Stored{wallet: w, saved: len(entries)}
	if s.journal, err = os.OpenFile(path, os.O_CREATE|os.O_WRONLY|os.O_APPEND, 0o600); err != nil {
		return nil, err
	}
	if s.export, err = os.OpenFile(filepath.Join(dir, TransactionFile), os.O_CREATE|os.O_WRONLY|os.O_APPEND|os.O_TRUNC, 0o600); err != nil {
		return nil, errors.Join(err, s.journal.Close())
	}
	if err := errors.Join(s.journal.Truncate(int64(len(text))), WriteCSV(s.export, entries)); err != nil {
		return nil, errors.Join(err, s.Close())
	}
	return s, nil
}

func (w *Wallet) replay(journal []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for line := range bytes.Lines(journal) {
		var e Entry
		if err := json.Unmarshal(line, &e); err != nil {
			return err
		}
		req := &pam.Request{Type: e.Type, TransactionID: e.TransactionID, RoundID: e.RoundID, GameID: e.Game, Currency: e.Currency.Code, Time: e.Time}
		if a := w.accounts[Token(e.Player, e.Currency.Code)]; a != nil && e.Type == typeTopUp {
			w.topUp(a, e)
		} else if a == nil || w.book(a, req, e.AmountMinor, e.Prize) != "" {
			return fmt.Errorf("transaction %q cannot be booked again", e.TransactionID)
		}
	}
	return nil
}

// ServeHTTP responds only after the files have the transaction.
func (s *Stored) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodPost && r.URL.Path == topUpPath {
		s.serveTopUp(out, r)
		return
	}
	held := httptest.NewRecorder()
	s.wallet.ServeHTTP(held, r)
	if err := s.save(); err != nil {
		http.Error(out, err.Error(), http.StatusInternalServerError)
		return
	}
	maps.Copy(out.Header(), held.Header())
	out.WriteHeader(held.Code)
	_, _ = held.Body.WriteTo(out)
}

func (s *Stored) save() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.wallet.mu.Lock()
	entries := slices.Clone(s.wallet.entries[s.saved:])
	s.wallet.mu.Unlock()
	s.saved += len(entries)
	for _, e := range entries {
		s.record(e)
	}
	if s.failed == nil {
		s.failed = csvtext.NewWriter(s.export).WriteAll(csvRows(entries))
	}
	return s.failed
}

// record appends to the journal. The caller holds s.mu.
func (s *Stored) record(e Entry) {
	if s.failed == nil {
		s.failed = json.NewEncoder(s.journal).Encode(e)
	}
}

// Close closes the files. Later transactions fail.
func (s *Stored) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return errors.Join(s.journal.Close(), s.export.Close())
}
