package load

import (
	"fmt"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/client"
)

// Recorder converts finished calls into history records, one per operation. Retries
// after an unknown outcome are merged into one record. Use its Observe method as
// client.Config.Observe. It is safe for concurrent use.
type Recorder struct {
	write func(history.Record)
	// origin is the base of all timestamps; see FromCall.
	origin time.Time

	mu sync.Mutex
	// open holds the operations whose outcome is still unknown, keyed by wallet, kind
	// and idempotency key. It is guarded by mu.
	open map[string]history.Record
}

// NewRecorder returns a Recorder that passes each history record to the given
// function. The function may be called concurrently.
func NewRecorder(write func(history.Record)) *Recorder {
	return &Recorder{write: write, origin: time.Now(), open: map[string]history.Record{}}
}

// Observe records a finished call. It ignores calls that do not concern a wallet.
func (r *Recorder) Observe(call client.Call) {
	record, ok := FromCall(call, r.origin)
	if !ok {
		return
	}
	name := record.Wallet + " " + record.Kind + " " + record.Key
	r.mu.Lock()
	if earlier, found := r.open[name]; found {
		record.CallNS, record.Attempts = earlier.CallNS, record.Attempts+earlier.Attempts
		// An earlier call with this idempotency key had an unknown outcome. That call
		// may still commit even though this retry was rejected, so the outcome stays
		// unknown. The exception is an error code for which api.Final is true, which
		// rules out a later commit.
		if record.Effect == history.NotAppliedRetryable || record.Effect == history.NotApplied && !api.Final(record.Code) {
			record.Effect = history.Unknown
		}
		delete(r.open, name)
	}
	unknown := record.Effect == history.Unknown
	if unknown {
		r.open[name] = record
	}
	r.mu.Unlock()
	if !unknown {
		r.write(record)
	}
}

// Flush writes the operations whose outcome is still unknown. Observe must not be
// called afterwards.
func (r *Recorder) Flush() {
	r.mu.Lock()
	left := r.open
	r.open = map[string]history.Record{}
	r.mu.Unlock()
	for _, record := range left {
		r.write(record)
	}
}

// FromCall converts a call into a history record. It returns false if the call does
// not concern a wallet's money.
//
// Each timestamp t is computed as origin + t.Sub(origin), which uses the monotonic
// clock. The wall clock part of t is not reliable enough, because time.Now reads the
// two clocks separately and can be preempted in between. A response could then get too
// early a timestamp, and the checker would report a false ordering violation.
func FromCall(call client.Call, origin time.Time) (history.Record, bool) {
	at := func(t time.Time) int64 { return origin.UnixNano() + t.Sub(origin).Nanoseconds() }
	r := history.Record{
		Schema: history.Schema, Kind: call.Kind, Effect: history.Applied, Node: call.Node, Attempts: call.Attempts,
		CallNS: at(call.Began), ReturnNS: at(call.Ended),
	}
	if call.Err != nil {
		r.Effect, r.Code = string(call.Err.Effect), call.Err.Code
	}
	if !request(&r, call) {
		return r, false
	}
	if call.Err == nil && !response(&r, call) {
		return r, false
	}
	return r, true
}

// request copies the fields of the call's request into r.
func request(r *history.Record, call client.Call) bool {
	switch q := call.Request.(type) {
	case *edgereelv1.PlayRequest:
		r.Wallet, r.Key = q.GetWallet(), fmt.Sprintf("%s/%d", q.GetSession(), q.GetStep())
		r.StakeMinor, r.Mode, r.Session, r.Step = q.GetStakeMinor(), q.GetMode(), q.GetSession(), q.GetStep()
	case *edgereelv1.OpenSessionRequest:
		r.Wallet, r.Key, r.Game = q.GetWallet(), q.GetKey(), q.GetGame()
	case *edgereelv1.CloseSessionRequest:
		r.Wallet, r.Key, r.Session = q.GetWallet(), q.GetSession(), q.GetSession()
	case *edgereelv1.GetWalletRequest:
		r.Wallet = q.GetWallet()
		return !q.GetStale()
	case *edgereelv1.OperatorGetWalletRequest:
		r.Wallet = q.GetWallet()
		return !q.GetStale()
	case *edgereelv1.DepositRequest:
		r.Wallet, r.Key, r.AmountMinor = q.GetWallet(), q.GetTransactionId(), q.GetAmountMinor()
	case *edgereelv1.WithdrawRequest:
		r.Wallet, r.Key, r.AmountMinor = q.GetWallet(), q.GetTransactionId(), q.GetAmountMinor()
	case *edgereelv1.ReverseRequest:
		r.Wallet, r.Key = q.GetWallet(), q.GetTransactionId()
	case *edgereelv1.CorrectRequest:
		r.Wallet, r.Key, r.AmountMinor = q.GetWallet(), q.GetTransactionId(), q.GetAmountMinor()
	case *edgereelv1.ChargebackRequest:
		r.Wallet, r.Key, r.AmountMinor = q.GetWallet(), q.GetTransactionId(), q.GetAmountMinor()
	case *edgereelv1.GrantFreeRoundsRequest:
		r.Wallet, r.Key = q.GetWallet(), q.GetGrantId()
		return r.Wallet != "" || call.Err == nil // if it names a player, only the response has the wallet
	case *edgereelv1.CancelFreeRoundsRequest:
		r.Wallet, r.Key = q.GetWallet(), q.GetGrantId()
		return r.Wallet != "" || call.Err == nil
	case *edgereelv1.SetLimitsRequest:
		r.Wallet, r.Key = q.GetWallet(), q.GetKey()
	default:
		return false
	}
	return true
}

// response copies the fields of the call's response into r.
func response(r *history.Record, call client.Call) bool {
	switch a := call.Response.(type) {
	case *edgereelv1.PlayResponse:
		r.CostMinor, r.WinMinor, r.RoundWinMinor, r.RoundOpen = a.GetCostMinor(), a.GetWinMinor(), a.GetRoundWinMinor(), a.GetRoundOpen()
		r.BalanceMinor, r.Round, r.Step, r.CarryFraction = a.GetBalanceMinor(), a.GetRound(), a.GetStep(), a.GetCarryFraction()
		if r.CasinoRound = a.GetCasinoRound(); r.CasinoRound != "" {
			r.BalanceMinor = 0
		}
		r.PrizeMinor = a.GetJackpot().GetPrizeMinor()
		r.ModuleDigest, r.DrawsDigest, r.Incident = a.GetModuleDigest(), a.GetDrawsDigest(), a.GetIncident()
		r.DrawsWithheld = r.RoundOpen && r.ModuleDigest != "" && r.DrawsDigest == ""
		place(r, a.GetPosition())
	case *edgereelv1.OpenSessionResponse:
		r.Session = a.GetSession().GetSession()
		place(r, a.GetPosition())
	case *edgereelv1.CloseSessionResponse:
		place(r, a.GetPosition())
	case *edgereelv1.GrantFreeRoundsResponse:
		r.Wallet = a.GetWallet()
		place(r, a.GetPosition())
	case *edgereelv1.CancelFreeRoundsResponse:
		r.Wallet = a.GetWallet()
		place(r, a.GetPosition())
	case *edgereelv1.SetLimitsResponse:
		place(r, a.GetPosition())
	case *edgereelv1.CashResponse:
		if r.Kind == history.KindWithdraw {
			r.ShortfallMinor = a.GetShortfallMinor()
		}
		r.BalanceMinor = a.GetBalanceMinor()
		place(r, a.GetPosition())
	case *edgereelv1.GetWalletResponse:
		place(r, a.GetPosition())
		r.BalanceMinor, r.WalletSeq = ledgerBalance(a.GetWallet()), a.GetWallet().GetWalletSeq()
		return !a.GetStale()
	case *edgereelv1.OperatorGetWalletResponse:
		place(r, a.GetPosition())
		r.BalanceMinor, r.WalletSeq = ledgerBalance(a.GetWallet()), a.GetWallet().GetWalletSeq()
		return !a.GetStale()
	default:
		return false
	}
	return true
}

func place(r *history.Record, p *edgereelv1.Position) {
	r.Shard, r.Epoch, r.ShardSeq, r.ShardHash, r.WalletSeq = p.GetShard(), p.GetEpoch(), p.GetShardSeq(), p.GetShardHash(), p.GetWalletSeq()
	if p.GetNode() != "" {
		r.Node = p.GetNode()
	}
}

// ledgerBalance returns the balance that the ledger holds, which is 0 if the casino keeps it.
func ledgerBalance(w *edgereelv1.Wallet) int64 {
	if w.GetSeamless() {
		return 0
	}
	return w.GetBalanceMinor()
}
