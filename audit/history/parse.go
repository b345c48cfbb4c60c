package history

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"runtime"
	"strings"
	"sync"
)

// parseLines parses one record per line, dividing the lines among the CPUs.
func parseLines(text string) ([]Record, error) {
	records := make([]Record, strings.Count(text, "\n"))
	if text != "" && !strings.HasSuffix(text, "\n") {
		return nil, fmt.Errorf("line %d is truncated", len(records)+1)
	}
	var work sync.WaitGroup
	errs := make([]error, runtime.GOMAXPROCS(0))
	share, first := len(text)/len(errs)+1, 0
	for i := 0; text != ""; i++ {
		end := min(share, len(text))
		end += strings.IndexByte(text[end-1:], '\n')
		piece, from := text[:end], first
		first += strings.Count(piece, "\n")
		into := records[from:first]
		work.Go(func() { errs[i] = parseInto(into, piece, from+1) })
		text = text[end:]
	}
	work.Wait()
	return records, cmp.Or(errs...)
}

// parseInto parses one line into each record. The last argument is the line number of
// the first line, for error messages.
func parseInto(records []Record, lines string, number int) error {
	for i := range records {
		end := strings.IndexByte(lines, '\n') + 1
		if err := records[i].parse(lines[:end]); err != nil {
			return fmt.Errorf("line %d: %w", number+i, err)
		}
		lines = lines[end:]
	}
	return nil
}

// parse parses one line. A one-hour run has a million lines, so those in the Writer's
// exact format take a fast path. All others go through encoding/json.
func (r *Record) parse(line string) error {
	if plain(line, r) {
		return r.check()
	}
	*r = Record{}
	decoder := json.NewDecoder(strings.NewReader(line))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(r); err != nil {
		return err
	}
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		return errors.New("more than one value")
	}
	return r.check()
}

// plain is the fast path of parse. It accepts an ASCII object of known fields without
// whitespace or escapes, and returns false for any other input. The record's strings
// share memory with line.
func plain(line string, r *Record) bool {
	rest, ok := strings.CutPrefix(strings.TrimSuffix(line, "\n"), "{")
	for ok {
		var key, value string
		if key, rest, ok = quoted(rest); !ok {
			return false
		}
		if rest, ok = strings.CutPrefix(rest, ":"); !ok {
			return false
		}
		if text := r.text(key); text != nil {
			*text, rest, ok = quoted(rest)
		} else {
			end := strings.IndexAny(rest, ",}")
			if end < 0 {
				return false
			}
			value, rest = rest[:end], rest[end:]
			ok = r.number(key, value)
		}
		if !ok || rest == "" {
			return false
		}
		if rest == "}" {
			return true
		}
		rest, ok = strings.CutPrefix(rest, ",")
	}
	return false
}

// quoted consumes a leading quoted string of printable ASCII without backslashes.
func quoted(s string) (text, rest string, ok bool) {
	if s == "" || s[0] != '"' {
		return "", s, false
	}
	for i := 1; i < len(s); i++ {
		switch c := s[i]; {
		case c == '"':
			return s[1:i], s[i+1:], true
		case c < ' ' || c > '~' || c == '\\':
			return "", s, false
		}
	}
	return "", s, false
}

// text returns the string field with the given JSON name, or nil.
func (r *Record) text(name string) *string {
	switch name {
	case "player":
		return &r.Player
	case "wallet":
		return &r.Wallet
	case "kind":
		return &r.Kind
	case "key":
		return &r.Key
	case "effect":
		return &r.Effect
	case "code":
		return &r.Code
	case "shard_hash":
		return &r.ShardHash
	case "game":
		return &r.Game
	case "mode":
		return &r.Mode
	case "session":
		return &r.Session
	case "round":
		return &r.Round
	case "module_digest":
		return &r.ModuleDigest
	case "draws_digest":
		return &r.DrawsDigest
	case "casino_round":
		return &r.CasinoRound
	case "incident":
		return &r.Incident
	case "node":
		return &r.Node
	}
	return nil
}

// number sets the numeric or boolean field with the given JSON name and reports
// success.
func (r *Record) number(name, value string) bool {
	if name == "round_open" {
		r.RoundOpen = value == "true"
		return r.RoundOpen || value == "false"
	}
	if name == "has_balance" {
		r.HasBalance = value == "true"
		return r.HasBalance || value == "false"
	}
	if name == "draws_withheld" {
		r.DrawsWithheld = value == "true"
		return r.DrawsWithheld || value == "false"
	}
	v, ok := whole(value)
	if !ok {
		return false
	}
	switch name {
	case "schema":
		r.Schema = int(v)
	case "call_ns":
		r.CallNS = v
	case "return_ns":
		r.ReturnNS = v
	case "stake_minor":
		r.StakeMinor = v
	case "amount_minor":
		r.AmountMinor = v
	case "cost_minor":
		r.CostMinor = v
	case "win_minor":
		r.WinMinor = v
	case "round_win_minor":
		r.RoundWinMinor = v
	case "balance_minor":
		r.BalanceMinor = v
	case "carry_fraction":
		r.CarryFraction = v
	case "shortfall_minor":
		r.ShortfallMinor = v
	case "prize_minor":
		r.PrizeMinor = v
	case "attempts":
		r.Attempts = int(v)
	default:
		return v >= 0 && r.count(name, uint64(v))
	}
	return true
}

// count sets the unsigned field with the given JSON name and reports success.
func (r *Record) count(name string, v uint64) bool {
	switch name {
	case "wallet_seq":
		r.WalletSeq = v
	case "shard":
		r.Shard = uint32(v)
		return uint64(r.Shard) == v
	case "epoch":
		r.Epoch = uint32(v)
		return uint64(r.Epoch) == v
	case "shard_seq":
		r.ShardSeq = v
	case "step":
		r.Step = v
	default:
		return false
	}
	return true
}

// whole parses a JSON integer.
func whole(s string) (int64, bool) {
	digits, negative := strings.CutPrefix(s, "-")
	if digits == "" || len(digits) > 19 || digits[0] == '0' && (len(digits) > 1 || negative) {
		return 0, false
	}
	var v uint64 // 19 digits fit
	for _, c := range []byte(digits) {
		if c < '0' || c > '9' {
			return 0, false
		}
		v = 10*v + uint64(c-'0')
	}
	if v > math.MaxInt64 {
		return 0, false
	}
	if negative {
		return -int64(v), true
	}
	return int64(v), true
}
