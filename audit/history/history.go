// Package history records what clients requested and observed, as one JSON line per
// operation. All timestamps come from one process's clock. The checkers need this
// evidence because ledger totals are not enough: a double spend still balances.
//
// If Writer.Close returns nil, every record was written completely. Read rejects any
// line that it cannot fully parse. Package check evaluates the records.
//
// # Concurrency
//
// A Writer is safe for concurrent use. One background goroutine does the writing.
package history

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
)

// Schema is the version of the line format.
const Schema = 1

// Kinds of operations in a history.
const (
	KindRead         = "read"
	KindOpenWallet   = "open_wallet"
	KindDeposit      = "deposit"
	KindWithdraw     = "withdraw"
	KindReverse      = "reverse"
	KindOpenSession  = "open_session"
	KindPlay         = "play"
	KindCloseSession = "close_session"

	KindChargeback       = "chargeback"
	KindGrantFreeRounds  = "grant_free_rounds"
	KindCancelFreeRounds = "cancel_free_rounds"
	KindSetLimits        = "set_limits"
	KindCorrection       = "correction"
)

// Effects of an operation.
const (
	Applied             = "applied"
	NotApplied          = "not_applied"
	NotAppliedRetryable = "not_applied_retryable"
	Unknown             = "unknown"
)

// Record is one operation with all of its attempts. Amounts are minor units.
type Record struct {
	Schema int `json:"schema"`
	// CallNS and ReturnNS are Unix nanoseconds on a clock that is monotonic within a
	// history. If the effect is unknown, ReturnNS is when the client gave up, and the
	// operation may take effect later.
	CallNS   int64  `json:"call_ns"`
	ReturnNS int64  `json:"return_ns"`
	Player   string `json:"player,omitempty"`
	Wallet   string `json:"wallet"`
	// Kind: read, open_wallet, deposit, withdraw, reverse, open_session, play or close_session.
	Kind string `json:"kind"`
	// Key is the idempotency key: "<session>/<step>" for a step, the transaction ID
	// for a cash operation, and the session for close_session.
	Key    string `json:"key,omitempty"`
	Effect string `json:"effect"`         // applied, not_applied, not_applied_retryable or unknown
	Code   string `json:"code,omitempty"` // the error code

	StakeMinor  int64 `json:"stake_minor"`
	AmountMinor int64 `json:"amount_minor"` // the amount deposited or withdrawn
	CostMinor   int64 `json:"cost_minor"`   // the amount that the step debited
	WinMinor    int64 `json:"win_minor"`
	// RoundWinMinor is the round's win so far; it is paid when RoundOpen is
	// false.
	RoundWinMinor int64 `json:"round_win_minor"`
	RoundOpen     bool  `json:"round_open"`
	BalanceMinor  int64 `json:"balance_minor"` // after the operation; not set for session operations

	WalletSeq uint64 `json:"wallet_seq"`
	Shard     uint32 `json:"shard"`
	Epoch     uint32 `json:"epoch"`
	ShardSeq  uint64 `json:"shard_seq"`            // the operation's position in the shard's ledger
	ShardHash string `json:"shard_hash,omitempty"` // the chain hash at that position

	Game         string `json:"game,omitempty"`
	Mode         string `json:"mode,omitempty"`
	Session      string `json:"session,omitempty"`
	Round        string `json:"round,omitempty"`
	Step         uint64 `json:"step,omitempty"`
	ModuleDigest string `json:"module_digest,omitempty"`
	DrawsDigest  string `json:"draws_digest,omitempty"`
	Incident     string `json:"incident,omitempty"`

	Node     string `json:"node,omitempty"` // the node that responded
	Attempts int    `json:"attempts"`       // how many times the request was sent

	// HasBalance is true if BalanceMinor is set although the API's response to this kind omits it.
	HasBalance     bool  `json:"has_balance,omitempty"`
	CarryFraction  int64 `json:"carry_fraction,omitempty"`  // the wallet's carry after a step
	ShortfallMinor int64 `json:"shortfall_minor,omitempty"` // the part of a withdrawal that became a debt
	// CasinoRound is set for a step of a seamless wallet. BalanceMinor is then the ledger's, which is 0.
	CasinoRound string `json:"casino_round,omitempty"`
	// PrizeMinor is the part of RoundWinMinor that a jackpot pays.
	PrizeMinor int64 `json:"prize_minor,omitempty"`
	// DrawsWithheld is set if the response had no DrawsDigest because the round was open.
	DrawsWithheld bool `json:"draws_withheld,omitempty"`
}

// Mutating reports whether the operation can change the ledger.
func (r *Record) Mutating() bool { return r.Kind != KindRead }

func (r *Record) check() error {
	switch {
	case r.Schema != Schema:
		return fmt.Errorf("schema %d, want %d", r.Schema, Schema)
	case r.Wallet == "":
		return errors.New("no wallet")
	case r.Mutating() && r.Key == "":
		return fmt.Errorf("a %s needs a key", r.Kind)
	case r.ReturnNS < r.CallNS:
		return errors.New("returned before it was called")
	}
	switch r.Kind {
	case KindRead, KindOpenWallet, KindDeposit, KindWithdraw, KindReverse, KindOpenSession, KindPlay, KindCloseSession:
	case KindChargeback, KindGrantFreeRounds, KindCancelFreeRounds, KindSetLimits, KindCorrection:
	default:
		return fmt.Errorf("kind %q is not known", r.Kind)
	}
	switch r.Effect {
	case Applied, NotApplied, NotAppliedRetryable, Unknown:
		return nil
	}
	return fmt.Errorf("effect %q is not known", r.Effect)
}

// Writer appends records to a file, in the order Write was called.
type Writer struct {
	records chan Record
	done    chan struct{}
	once    sync.Once
	err     error // set by the goroutine before done is closed
}

// NewWriter returns a Writer that writes to out. Closing the Writer does not close
// out.
func NewWriter(out io.Writer) *Writer {
	w := &Writer{records: make(chan Record, 1024), done: make(chan struct{})}
	go w.run(out)
	return w
}

// Write queues a record. Close reports any error. Write must not be called during or
// after Close.
func (w *Writer) Write(r Record) {
	r.Schema = Schema
	w.records <- r
}

// run writes the queued records. It flushes whenever the queue is empty, so a killed
// process loses only its most recent operations.
func (w *Writer) run(out io.Writer) {
	defer close(w.done)
	buffer := bufio.NewWriterSize(out, 64<<10)
	encoder := json.NewEncoder(buffer)
	var err error
	for r := range w.records {
		if err != nil {
			continue
		}
		if err = r.check(); err == nil {
			err = encoder.Encode(r)
		}
		if err == nil && len(w.records) == 0 {
			err = buffer.Flush()
		}
	}
	if err == nil {
		err = buffer.Flush()
	}
	w.err = err
}

// Close writes the remaining records and returns the first error.
func (w *Writer) Close() error {
	w.once.Do(func() { close(w.records) })
	<-w.done
	if w.err != nil {
		return fmt.Errorf("write history: %w", w.err)
	}
	return nil
}

// Read reads a complete history. It never skips a bad line, because checking a partial
// history would be meaningless. If a line is truncated or has an unknown field or
// kind, Read returns an error with the line number.
func Read(in io.Reader) ([]Record, error) {
	var text strings.Builder
	if f, ok := in.(*os.File); ok {
		if info, err := f.Stat(); err == nil {
			text.Grow(int(info.Size()))
		}
	}
	if _, err := io.Copy(&text, in); err != nil {
		return nil, fmt.Errorf("read history: %w", err)
	}
	records, err := parseLines(text.String())
	if err != nil {
		return nil, fmt.Errorf("read history: %w", err)
	}
	return records, nil
}
