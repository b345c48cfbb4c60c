// Package leader is what the leader of a wallet shard does with a call: it
// checks the owner, looks the key up, evaluates, submits one operation and
// turns what it came to into the answer.
//
// It promises that one key is executed at most once and always answers the
// same, and that every error says its effect. It trusts its caller, the
// gateway of this or another node, to have verified the token; it does not
// choose the shard.
//
// # Concurrency
//
// A Service is safe for concurrent use. Evaluation happens on the group's
// proposer goroutine.
package leader

import (
	"context"
	"io"
	"log/slog"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// Group is the replica of the shard this service speaks for.
type Group interface {
	// Submit brings a task through the log; see consensus.Group.
	Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error)
	// View reads this replica's present state.
	View(fn func(*wallet.Shard))
}

// Seeds seals and opens session seeds and the identities behind wallets.
type Seeds interface {
	// Seal binds a seed to its session; the key id tells what opens it again.
	Seal(seed [32]byte, wallet [16]byte, session uint64, epoch uint32) (sealed []byte, keyID string, err error)
	// Open gives the seed back, or an error where this node lacks the key.
	Open(sealed []byte, keyID string, wallet [16]byte, session uint64, epoch uint32) ([32]byte, error)
}

// Directory hides who a wallet belongs to.
type Directory interface {
	// Lookup is a keyed digest of a player's place at an operator.
	Lookup(operator, player, currency string) [32]byte
	// SealIdentity encrypts a player's id under a fresh key of its own.
	SealIdentity(wallet [16]byte, player string) (identity, wrappedKey []byte, err error)
}

// Journal reads the shard's operations.
type Journal interface {
	// Get gives one record; storage.ErrNotFound where it is not there.
	Get(seq uint64) (storage.Record, error)
	// Scan calls fn for the records of a range in order.
	Scan(from, to uint64, fn func(storage.Record) error) error
	// Last gives the last sequence and the chain hash after it.
	Last() (seq uint64, hash [32]byte)
}

// Metrics counts what a leader decides.
type Metrics interface {
	// Step is told of every settled step, Incident of every failed one, and
	// Evaluated of the time a step spent in its module.
	Step(game, mode, currency string, opened bool, stakeMinor, winMinor int64)
	Incident(game string)
	Evaluated(game string, took time.Duration)
}

// Config is what a service is made of; all fields but the last five are
// required.
type Config struct {
	Node      string
	Shard     uint32
	Group     Group
	Journal   Journal
	Modules   rounds.Modules
	Seeds     Seeds
	Directory Directory
	Metrics   Metrics
	Now       func() time.Time
	Rand      io.Reader
	Logger    *slog.Logger
	// MaxStakeMinor bounds the stakes of games enabled here.
	MaxStakeMinor int64
	// Fetch asks for a module that a round needs and this node lacks. GiveAway is
	// called where something is missing for longer than ModuleWait, 0 for 5 s, and
	// less often the longer it lasts: Overdue tells what another leader should
	// have. Both return at once, and are called from the proposer's goroutine.
	Fetch      func(digest wallet.Hash)
	GiveAway   func()
	ModuleWait time.Duration
	// Freeze gives the present state for reading all wallets; nil lists no open rounds.
	Freeze func() *wallet.Frozen
	// ConfirmClocks has the shard take the voters' clocks for right, for a reason; nil
	// answers that this shard does not.
	ConfirmClocks func(ctx context.Context, reason string) (wallet.Result, error)
	// Times takes how long evaluations take, per module.
	Times *Times
	// Owns says whether the slot map gives a slot to this shard; nil gives it all.
	Owns func(slot int) bool
	// Admit reports whether there is enough disk space for a request. If there is not, a
	// retry of a committed operation still gets its stored result, and any other call fails
	// with CodeDiskFull. If Admit is nil, all requests are admitted.
	Admit func(request proto.Message) bool
}

// Service answers the calls of one shard.
type Service struct {
	cfg Config

	// started counts as the last round of every wallet after a restart.
	started time.Time
	cycles  cycles
	lacking lacking
	// searching is held by the one search of the journal that may run.
	searching chan struct{}
}

// New makes the service of one shard.
func New(cfg Config) *Service {
	if cfg.ModuleWait <= 0 {
		cfg.ModuleWait = defaultModuleWait
	}
	return &Service{cfg: cfg, started: cfg.Now(), cycles: cycles{until: map[wallet.ID]time.Time{}}, searching: make(chan struct{}, 1)}
}

// Call is an authenticated request. Principal says who asks.
type Call struct {
	Principal *edgereelv1.Principal
	Request   proto.Message
	// UnlessDecided, when set, is the code to refuse with unless the key is
	// decided already.
	UnlessDecided string

	// ended says that an operator's block ended the caller's token. As an expired one it
	// refuses only what is not decided; decided says that the key is.
	ended, decided bool
}

// Serve answers one call. The error carries its effect (package api).
func (s *Service) Serve(ctx context.Context, call Call) (proto.Message, error) {
	if call.UnlessDecided == "" && s.cfg.Admit != nil && !s.cfg.Admit(call.Request) {
		call.UnlessDecided = string(CodeDiskFull)
	}
	res, err := s.serve(ctx, &call)
	if err == nil {
		return res, nil
	}
	answer := APIError(err)
	if code := api.DetailOf(answer).GetCode(); code == "" || code == string(consensus.CodeInternal) {
		// The caller is not told the cause, which may hold anything.
		s.cfg.Logger.ErrorContext(ctx, "a call failed", "shard", s.cfg.Shard, "request", call.Request.ProtoReflect().Descriptor().Name(), "error", err)
	}
	return nil, answer
}

// own checks that the caller may touch a wallet, on the state a task meets.
func (c *Call) own(sh *wallet.Shard, id wallet.ID) error {
	v, ok := sh.View(id)
	if !ok {
		return refuse(wallet.CodeUnknownWallet, "no wallet %s", id)
	}
	if v.Operator != c.Principal.GetOperator() {
		return refuse(wallet.CodeWrongOperator, "the wallet belongs to another operator")
	}
	c.ended = Ended(c.Principal, &v)
	return nil
}

// Ended says whether a block has ended a player's token.
func Ended(p *edgereelv1.Principal, v *wallet.View) bool {
	return p.GetWallet() != "" && p.GetTokenGeneration() < v.Tokens
}

func endedToken() error {
	return refuse(CodeTokenRevoked, "the operator has ended this token")
}

// mayRepeat says that the call is gated by something that passes.
func (c *Call) mayRepeat() bool {
	return c.UnlessDecided == string(CodeRateLimited) || c.UnlessDecided == string(CodeDiskFull)
}

// gated is the refusal of a call whose key turned out to be undecided.
func (c *Call) gated() error {
	r := &wallet.Refusal{Effect: wallet.NotApplied, Code: wallet.Code(c.UnlessDecided), Detail: "the key of this call is not decided, and the call is not allowed"}
	if c.mayRepeat() {
		r.Effect = wallet.NotAppliedRetryable
	}
	return r
}
