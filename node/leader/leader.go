// Package leader handles calls on the leader of a wallet shard. For each call it
// checks the wallet's owner, looks up the idempotency key, evaluates the request,
// submits an operation and builds the response.
//
// An idempotency key is executed at most once and always returns the same result, and
// every error states its effect. The package trusts the gateway, on this or another
// node, to have verified the token and chosen the shard.
//
// # Concurrency
//
// A Service is safe for concurrent use. The steps of different wallets may be evaluated
// concurrently. Other operations are built on the group's proposer goroutine.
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
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/node/rounds/previewdraws"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/wallet"
)

// Group is the local replica of the service's shard.
type Group interface {
	// Submit prepares and commits a task. See consensus.Group.
	Submit(ctx context.Context, task consensus.Task) (consensus.Answer, error)
	// View reads this replica's present state.
	View(fn func(*wallet.Shard))
}

// Seeds encrypts and decrypts session seeds.
type Seeds interface {
	// Seal encrypts a seed and binds it to its session. keyID identifies the key that
	// Open needs.
	Seal(seed [32]byte, wallet [16]byte, session uint64, epoch uint32) (sealed []byte, keyID string, err error)
	// Open decrypts a seed. It fails if this node lacks the key.
	Open(sealed []byte, keyID string, wallet [16]byte, session uint64, epoch uint32) ([32]byte, error)
}

// Directory pseudonymizes players, so that the ledger holds no plaintext player IDs.
type Directory interface {
	// Lookup returns a keyed digest of the operator, player and currency.
	Lookup(operator, player, currency string) [32]byte
	// SealIdentity encrypts a player's id under a fresh key of its own.
	SealIdentity(wallet [16]byte, player string) (identity, wrappedKey []byte, err error)
}

// Journal reads the shard's operations.
type Journal interface {
	// Get returns one record, or journal.ErrNotFound.
	Get(seq uint64) (journal.Record, error)
	// Scan calls fn for the records of a range in order.
	Scan(from, to uint64, fn func(journal.Record) error) error
}

// Metrics receives the leader's game metrics.
type Metrics interface {
	// Step is called for every settled step and Incident for every failed one.
	// Evaluated receives the time that a step spent in its module.
	Step(game, mode, currency string, opened bool, stakeMinor, winMinor int64)
	Incident(game string)
	Evaluated(game string, took time.Duration)
}

// Config configures a Service. Fetch and the fields after it are optional.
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
	// Fetch requests a module that a round needs and this node lacks. The proposer
	// waits for it, so it must not block.
	Fetch func(digest wallet.Hash)
	// GiveAway requests a leadership transfer to a node that has the modules or keys
	// listed by Service.Overdue. The proposer waits for it, so it must not block.
	GiveAway func()
	// ModuleWait is how long a module or key may be missing before GiveAway is first
	// called. Further calls back off. The default is 5 s.
	ModuleWait time.Duration
	// FindKeys completes a check with what the key files hold. It is needed once the shard has any.
	FindKeys func(files []wallet.KeyFile, check *wallet.KeyCheck) error
	// Freeze returns an immutable view of all wallets. If nil, ListOpenRounds is not
	// supported.
	Freeze func() *wallet.Frozen
	// ClusterNow dates the bets that are sent to a casino, and ages outbox items and claims. It defaults to Now.
	ClusterNow func() time.Time
	// ConfirmClocks makes the shard accept the voters' clocks. If nil, that call is
	// not supported.
	ConfirmClocks func(ctx context.Context, from wallet.Meta) (wallet.Result, error)
	// Tokens verifies approvals. If it is nil, they are ignored.
	Tokens Tokens
	// ByToken reports whether the cluster requires approvals by token. It cannot lift that
	// requirement from a shard that has recorded it. It must not block.
	ByToken func() bool
	// DrawAlgorithm returns the cluster's algorithm for new seeds, or 0 if it is not known yet. If it
	// is nil, they get algorithm 2. It must not block.
	DrawAlgorithm func() gamelogic.Algorithm
	// Registered returns an operator's profile in the registry, or nil. Only that copy has the
	// display names of jackpot tiers. Registered may be nil, and must not block.
	Registered func(operator string) *wallet.Operator
	// Times records evaluation latency per module.
	Times *Times
	// Owns reports whether a slot (a partition of the wallet IDs) belongs to this
	// shard. If Owns is nil, all slots do.
	Owns func(slot int) bool
	// OwnsDirectory is like Owns for the slots of the player directory. The default is Owns.
	OwnsDirectory func(slot int) bool
	// CallWallet sends a call to the leader of the shard of any wallet.
	CallWallet func(ctx context.Context, id wallet.ID, call Call, res proto.Message) error
	// FarthestRTT returns the round trip to the farthest connected voter. It may be nil.
	FarthestRTT func() time.Duration
	// Admit reports whether there is enough disk space for a request. If there is not, a
	// retry of a committed operation still gets its stored result, and any other call fails
	// with CodeDiskFull. If Admit is nil, all requests are admitted.
	Admit func(request proto.Message) bool
	// Suspended reports whether a mode takes no new rounds, or fails if that is not known yet.
	// The proposer waits for it, so it must not block.
	Suspended func(game string, module wallet.Hash, mode string) (bool, error)
	// HidesDraws reports whether a module's draws must stay secret while a round is open. If it is
	// nil, that holds for every module.
	HidesDraws func(module wallet.Hash) bool
	// RunsAdapter reports whether a module's front end was made for Stake Engine. It may be nil.
	RunsAdapter func(game string, module wallet.Hash) (bool, error)
	// ReplacedBy returns the cluster that has taken over from this one, or "". It must not block.
	ReplacedBy func() string
	// Fenced returns the refusal of all writes while the cluster is or may be behind its backup, or
	// nil. It must not block. AwaitFence waits briefly for that to be decided.
	Fenced     func() error
	AwaitFence func(context.Context)
	// Backlogged reports whether the shard's queue is long enough for priorities to matter.
	Backlogged func() bool
	// MaxWait returns how long a low-priority call may wait in that queue, or 0 for no limit.
	MaxWait func() time.Duration
	// CasinoWallet returns the wallet server of a seamless operator, or nil if this node has no
	// settings for it. It must not block. OpenIdentity reverses Directory.SealIdentity.
	CasinoWallet func(operator string) CasinoWallet
	OpenIdentity func(wallet [16]byte, identity, wrappedKey []byte) (string, error)
	// Pots is needed only by [Service.PayJackpots].
	Pots Pots
	// OnJackpotStep is described in node.Options.
	OnJackpotStep func(ctx context.Context, step string, shard uint32)
	// PreviewDraws is nil except in `edgereel studio preview --repeat` (PROTOCOL 13).
	PreviewDraws *previewdraws.Dealer
}

// Service handles the calls for one shard.
type Service struct {
	cfg Config

	// started is when the service was created. If a wallet has not played on this
	// node, checkCycle assumes that its last round began at this time.
	started time.Time
	cycles  cycles
	lacking lacking
	// searching is a lock that allows one expensive search at a time.
	searching chan struct{}
	links     linkCache
	flights   flights
	players   playerIndexes
	sender    sender
	payer     payer
}

// New makes the service of one shard.
func New(cfg Config) *Service {
	if cfg.ModuleWait <= 0 {
		cfg.ModuleWait = defaultModuleWait
	}
	if cfg.ClusterNow == nil {
		cfg.ClusterNow = cfg.Now
	}
	s := &Service{cfg: cfg, started: cfg.Now(), cycles: cycles{until: map[wallet.ID]time.Time{}}, searching: make(chan struct{}, 1)}
	s.players = playerIndexes{lock: make(chan struct{}, 1), byOperator: map[string]*playerIndex{}}
	s.flights.byWallet = map[wallet.ID]*flight{}
	s.sender.service, s.sender.deliveries, s.sender.sentAt = s, map[wallet.ID]*delivery{}, map[wallet.ID]map[wallet.ItemID]time.Time{}
	s.sender.lastErrors = map[wallet.ItemID]itemError{}
	s.payer.wakeUp = make(chan struct{}, 1)
	return s
}

// Call is an authenticated request. Principal identifies the caller.
type Call struct {
	Principal *edgereelv1.Principal
	Request   proto.Message
	// UnlessDecided, if not empty, is an error code that forbids the call to start a
	// new operation. A retry of a committed operation still gets its stored result.
	// Every other call fails with this code.
	UnlessDecided string
	// Credentials lets a voter verify the caller if an edge forwards the call.
	Credentials *edgereelv1.Credentials

	// ended is true if the caller's token was revoked because the player was blocked.
	// Like an expired token, such a token can still retrieve committed results.
	//
	// decided is true if the call's idempotency key is known to be committed.
	//
	// urgent is true once a casino has taken part, so that overload no longer sheds the call.
	ended, decided, urgent bool
}

// Serve handles one call. An error states whether the call may have been applied; see
// package api.
func (s *Service) Serve(ctx context.Context, call Call) (proto.Message, error) {
	if call.UnlessDecided == "" && s.cfg.Admit != nil && !s.cfg.Admit(call.Request) {
		call.UnlessDecided = string(CodeDiskFull)
	}
	res, err := s.serve(ctx, &call)
	if err == nil {
		return res, nil
	}
	answer := api.WithBlock(APIError(err), s.blockBehind(&call, err))
	if s.waitsForWin(&call, err) {
		answer = api.WithOwed(answer)
	}
	if code := api.DetailOf(answer).GetCode(); code == "" || code == string(consensus.CodeInternal) {
		// Log the cause. It is hidden from the caller because it may be sensitive.
		s.cfg.Logger.ErrorContext(ctx, "a call failed", "shard", s.cfg.Shard, "request", call.Request.ProtoReflect().Descriptor().Name(), "error", err)
	}
	return nil, answer
}

// Ended reports whether a player's access token was revoked because the player was
// blocked or signed out.
func Ended(p *edgereelv1.Principal, v *wallet.View) bool {
	return p.GetWallet() != "" && p.GetTokenGeneration() < v.Tokens
}

func endedToken() error {
	return refuse(CodeTokenRevoked, "the operator has revoked this token")
}

// mayRepeat reports whether the call has hit the rate limit or a full disk. Both are
// temporary, so the client may retry the call later.
func (c *Call) mayRepeat() bool {
	return c.UnlessDecided == string(CodeRateLimited) || c.UnlessDecided == string(CodeDiskFull)
}

// gated returns a refusal with the error code in c.UnlessDecided. It is used when the
// call turns out not to be a retry of a committed operation.
func (c *Call) gated() error {
	r := &wallet.Refusal{Effect: wallet.NotApplied, Code: wallet.Code(c.UnlessDecided), Detail: "the call is not allowed, and it is not a retry of a committed request"}
	if c.mayRepeat() {
		r.Effect = wallet.NotAppliedRetryable
	}
	return r
}
