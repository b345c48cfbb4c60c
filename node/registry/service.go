package registry

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/internal/person"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/mesh/meshcall"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/wallet"
)

// Methods of the calls between nodes.
const (
	MethodCommand = "registry-command"
	MethodState   = "registry-state"
)

// messageVersion is the format version of messages between nodes.
const messageVersion = 1

// Timeouts and intervals of the service.
const (
	submitTimeout = 15 * time.Second // used if the caller's context has no deadline
	tryTimeout    = 3 * time.Second  // one attempt at one node
	retryPause    = 100 * time.Millisecond
	leaderPoll    = 20 * time.Millisecond
	learnEvery    = time.Second
	learnTimeout  = 5 * time.Second
	// catchUp is how long Submit waits for a committed operation to appear in the
	// local state.
	catchUp = 3 * time.Second
	// readTimeout limits each of the two steps of CatchUp.
	readTimeout = time.Second
)

// Group commits operations. [plain.Group] implements it. Its errors are
// *consensus.Error.
type Group interface {
	Submit(ctx context.Context, command []byte) ([]byte, error)
	Leads() bool
	AwaitLead(ctx context.Context) error
	Leader() string
	Voters() []string
	ResignTo(voters ...string) error
}

// Caller calls other nodes. [transport.RPC] implements it.
type Caller interface {
	Call(ctx context.Context, node, method string, body []byte) ([]byte, error)
}

// Config configures a Service.
type Config struct {
	Node string
	// Voters are the nodes that bootstrapped the registry. The list does not include
	// voters that were added later. To find out whether this node has a replica, check
	// Group != nil.
	Voters []string
	// Presumed returns the likely current voters. If it is nil or returns none, Voters
	// is used.
	Presumed func() []string
	// Group is nil on a non-voter, which polls the voters for the state instead.
	Group   Group
	Machine *Machine
	Mesh    Caller
	// Now is the wall clock that the leader stamps operations with.
	Now func() time.Time
	// AwaitTime waits until Now is reliable. It may be nil.
	AwaitTime func(context.Context) error
	// Members returns the nodes that apply the log, and Rules the newest rules that one of them, which
	// may be this node, allows. Anything up to the active rules keeps those. A node with a Group needs both.
	Members func() []string
	Rules   func(ctx context.Context, member string) (uint32, error)
	// CheckFloor, if set, returns an error while this node must not submit operations, because the
	// leader may have a build that is too old for them.
	CheckFloor func() error
	// OnJackpotStep may be nil. See node.Options.
	OnJackpotStep func(ctx context.Context, step string, shard uint32)
	// Rand generates operation IDs.
	Rand   io.Reader
	Logger *slog.Logger
}

// Service provides access to the registry on one node. On a non-voter it runs a
// goroutine that polls the voters. mu guards hint.
type Service struct {
	cfg    Config
	cancel context.CancelFunc
	wg     sync.WaitGroup

	mu sync.Mutex
	// hint is the last known leader.
	hint string

	// transfer is nil unless a copy of the registry is unfinished.
	transfer atomic.Pointer[transfer]
}

// Error reports that Submit could not obtain a result.
type Error struct {
	// Effect states whether the operation may still take effect.
	Effect wallet.Effect
	Err    error
}

func (e *Error) Error() string { return fmt.Sprintf("registry: %s: %v", e.Effect, e.Err) }

func (e *Error) Unwrap() error { return e.Err }

// New starts a Service. The caller remains responsible for closing cfg.Group.
func New(cfg Config) (*Service, error) {
	switch {
	case cfg.Node == "" || len(cfg.Voters) == 0 || cfg.Machine == nil || cfg.Mesh == nil:
		return nil, errors.New("open registry: Node, Voters, Machine and Mesh must be set")
	case cfg.Now == nil || cfg.Rand == nil || cfg.Logger == nil:
		return nil, errors.New("open registry: a clock, randomness and a logger must be set")
	case cfg.Group == nil && slices.Contains(cfg.Voters, cfg.Node):
		return nil, fmt.Errorf("open registry: node %s is one of the voters %v without a group", cfg.Node, cfg.Voters)
	}
	ctx, cancel := context.WithCancel(context.Background())
	s := &Service{cfg: cfg, cancel: cancel}
	if cfg.Group == nil {
		s.wg.Go(func() { s.learn(ctx) })
	} else {
		s.wg.Go(func() { s.raise(ctx) })
	}
	return s, nil
}

// Close stops the background goroutine and waits for it.
func (s *Service) Close() error {
	s.cancel()
	s.wg.Wait()
	return nil
}

// State returns this node's copy of the registry, which may lag behind the leader.
func (s *Service) State() *State { return s.cfg.Machine.State() }

// Changed returns the current state and a channel that is closed when the state
// changes.
func (s *Service) Changed() (*State, <-chan struct{}) { return s.cfg.Machine.Changed() }

// Leads reports whether this node is the registry's ready leader (PROTOCOL 20).
func (s *Service) Leads() bool { return s.cfg.Group != nil && s.cfg.Group.Leads() }

// AwaitLead is like [Service.Leads], but waits up to a second on a node that has just been elected.
// It returns an error if that node is still not ready, because no other node can answer in its place.
func (s *Service) AwaitLead(ctx context.Context) (leads bool, _ error) {
	if s.cfg.Group == nil {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	err := s.cfg.Group.AwaitLead(ctx)
	if own, ok := errors.AsType[*consensus.Error](err); ok && own.Code == consensus.CodeNotReady {
		return false, err
	}
	return err == nil, nil
}

// Leader returns the last known leader, or "" if there is none. It is only for routing and display.
func (s *Service) Leader() string {
	if s.cfg.Group != nil {
		return s.cfg.Group.Leader()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.hint
}

// Presumed returns the nodes to try if no leader is known. The list is never empty.
func (s *Service) Presumed() []string {
	if s.cfg.Presumed != nil {
		if voters := s.cfg.Presumed(); len(voters) > 0 {
			return voters
		}
	}
	return s.cfg.Voters
}

// NewID returns a random operation ID.
func (s *Service) NewID() (string, error) {
	var id [16]byte
	if _, err := io.ReadFull(s.cfg.Rand, id[:]); err != nil {
		return "", fmt.Errorf("generate an operation id: %w", err)
	}
	return hex.EncodeToString(id[:]), nil
}

// Submit commits an operation, forwarding it to the leader if necessary. If op.ID is
// empty, Submit generates one so that its internal retries are applied once. A caller
// that wants to retry after an error must set the ID itself.
//
// The error is a *Refusal or an *Error. On success, Submit also waits up to three
// seconds, or until ctx is done, for this node's State to include the operation.
func (s *Service) Submit(ctx context.Context, op Op) (Result, error) {
	if op.ID == "" {
		id, err := s.NewID()
		if err != nil {
			return Result{}, &Error{Effect: wallet.NotAppliedRetryable, Err: err}
		}
		op.ID = id
	}
	op.Person = person.Tidy(op.Person)
	if r := checkNew(&op); r != nil {
		return Result{}, r
	}
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, submitTimeout)
		defer cancel()
	}
	if s.cfg.CheckFloor != nil {
		if err := s.cfg.CheckFloor(); err != nil {
			return Result{}, &Error{Effect: wallet.NotAppliedRetryable, Err: err}
		}
	}
	res, err := s.decide(ctx, &op)
	if err != nil {
		return Result{}, err
	}
	if res.Refusal != nil {
		return res, res.Refusal
	}
	if op.Note == nil { // the call that it records may have removed this node's replica
		s.await(ctx, res.Seq)
	}
	return res, nil
}

// CatchUp waits until the local state includes every operation that any node
// acknowledged before the call. It waits a second for the leader, and another for the operations.
func (s *Service) CatchUp(ctx context.Context) {
	if leads, err := s.AwaitLead(ctx); leads || err != nil {
		return
	}
	ask := s.Presumed() // if the leader is unknown, ask every voter
	if leader := s.Leader(); leader != "" {
		ask = []string{leader}
	}
	asking, stop := context.WithTimeout(ctx, readTimeout)
	defer stop()
	known := make([]uint64, len(ask))
	var calls sync.WaitGroup
	for i, node := range ask {
		calls.Go(func() {
			// Only the sequence number is needed. Claim to be at sequence MaxUint64
			// already, so that the other node leaves its state out of the reply.
			var reply edgereelv1.RegistryStateReply
			if err := meshcall.Ask(asking, s.cfg.Mesh, node, MethodState, &edgereelv1.RegistryStateRequest{Version: messageVersion, RegistrySeq: math.MaxUint64}, &reply); err != nil {
				s.cfg.Logger.Debug("a registry read may be stale", "asked", node, "error", err)
			}
			known[i] = reply.GetRegistrySeq()
		})
	}
	calls.Wait()
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	s.await(ctx, slices.Max(known))
}

// decide retries op until a leader responds or ctx is done. Retrying is always safe,
// because the state deduplicates operations by ID.
func (s *Service) decide(ctx context.Context, op *Op) (Result, error) {
	effect := wallet.NotAppliedRetryable
	for try := 0; ; try++ {
		node := s.target(try)
		res, leader, err := s.ask(ctx, node, op)
		if err == nil {
			s.setHint(node)
			return res, nil
		}
		if unknown(err) {
			effect = wallet.Unknown
		}
		s.setHint(leader)
		s.cfg.Logger.Debug("registry operation failed; retrying", "asked", node, "leader", leader, "error", err)
		pause := retryPause
		if known := s.Leader(); s.HasReplica() && known != "" && known != node {
			pause = leaderPoll
		}
		if !wait.For(ctx, pause) {
			return Result{}, &Error{Effect: effect, Err: errors.Join(ctx.Err(), err)}
		}
	}
}

// unknown reports whether a failed attempt may still take effect.
func unknown(err error) bool {
	var own *consensus.Error
	var call *transport.CallError
	switch {
	case errors.As(err, &own):
		return own.Effect == wallet.Unknown
	case errors.As(err, &call):
		return call.Sent && !call.Refused
	}
	return true
}

// target returns the node for the given attempt. A replica asks its leader. Other attempts
// alternate between the last known leader and each voter in turn.
func (s *Service) target(try int) string {
	if leader := s.Leader(); leader != "" && (s.HasReplica() || try%2 == 0) {
		return leader
	}
	voters := s.Presumed()
	return voters[(try/2)%len(voters)]
}

func (s *Service) setHint(node string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.hint = node
}

// ask submits op to one node, without retrying.
func (s *Service) ask(ctx context.Context, node string, op *Op) (Result, string, error) {
	ctx, cancel := context.WithTimeout(ctx, tryTimeout)
	defer cancel()
	if node == s.cfg.Node {
		return s.lead(ctx, op)
	}
	encoded, err := op.Encode()
	if err != nil {
		return Result{}, "", err
	}
	if s.HasReplica() {
		var watching sync.WaitGroup
		defer func() { cancel(); watching.Wait() }()
		watching.Go(func() { s.awaitOtherLeader(ctx, node); cancel() })
	}
	var reply edgereelv1.RegistryReply
	if err := meshcall.Ask(ctx, s.cfg.Mesh, node, MethodCommand, &edgereelv1.RegistryCommand{Version: messageVersion, Op: encoded}, &reply); err != nil {
		return Result{}, "", err
	}
	if len(reply.GetResult()) == 0 {
		effect := wallet.Unknown
		if reply.GetRefusal().GetEffect() != edgereelv1.Effect_EFFECT_UNKNOWN {
			effect = wallet.NotAppliedRetryable
		}
		return Result{}, reply.GetLeader(), &consensus.Error{Effect: effect, Code: wallet.Code(reply.GetRefusal().GetCode()), Err: errors.New(reply.GetMessage())}
	}
	res, err := DecodeResult(reply.GetResult())
	return res, "", err
}

// awaitOtherLeader returns when ctx is done or this node's replica follows another leader than node.
// A call to a failed leader then ends with the election instead of its timeout.
func (s *Service) awaitOtherLeader(ctx context.Context, node string) {
	for wait.For(ctx, leaderPoll) {
		if leader := s.Leader(); leader != "" && leader != node {
			return
		}
	}
}

// lead commits an operation if this node is the leader. Otherwise it returns the leader's name.
func (s *Service) lead(ctx context.Context, op *Op) (Result, string, error) {
	if s.cfg.Group == nil {
		return Result{}, "", &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeNotLeader, Err: errors.New("this node has no vote in the registry")}
	}
	if err := s.cfg.Group.AwaitLead(ctx); err != nil {
		return Result{}, leaderIn(err), err
	}
	return s.commit(ctx, op, s.State().rules)
}

func leaderIn(err error) string {
	if own, ok := errors.AsType[*consensus.Error](err); ok {
		return own.Leader
	}
	return ""
}

// commit sets the operation's timestamp and rules version, and submits it to this node's Raft
// group. The node must have applied its log.
func (s *Service) commit(ctx context.Context, op *Op, rules int) (Result, string, error) {
	if err := s.awaitTime(ctx); err != nil {
		return Result{}, "", &consensus.Error{Effect: wallet.NotAppliedRetryable, Code: consensus.CodeUnavailable, Err: err}
	}
	stamped := *op
	stamped.AtMS, stamped.Version, stamped.Person = s.cfg.Now().UnixMilli(), rules, person.Tidy(op.Person)
	// Check the name again, because the node that forwarded it may have other Unicode tables.
	if r := checkPerson(stamped.Person); r != nil {
		return Result{Seq: s.State().Seq(), Refusal: r}, "", nil //nolint:nilerr // the refusal is part of the result
	}
	stamped.Person = s.State().asRecorded(&stamped)
	command, err := stamped.Encode()
	if err != nil {
		return Result{}, "", err
	}
	s.awardStep(ctx, "awarding", op)
	answer, err := s.cfg.Group.Submit(ctx, command)
	if err != nil {
		return Result{}, leaderIn(err), err
	}
	s.awardStep(ctx, "recorded", op)
	res, err := DecodeResult(answer)
	return res, "", err
}

func (s *Service) awaitTime(ctx context.Context) error {
	if s.cfg.AwaitTime == nil {
		return nil
	}
	return s.cfg.AwaitTime(ctx)
}

// await waits for this node's copy of the registry to reach the given sequence number.
// It gives up silently after a timeout, because the operation is committed even if
// this node has not seen it yet.
func (s *Service) await(ctx context.Context, seq uint64) {
	limit := time.NewTimer(catchUp)
	defer limit.Stop()
	for {
		state, changed := s.Changed()
		if state.Seq() >= seq {
			return
		}
		if s.cfg.Group == nil && s.transfer.Load() == nil {
			s.learnOnce(ctx)
			if s.State().Seq() >= seq {
				return
			}
		}
		select {
		case <-changed:
		case <-time.After(retryPause):
		case <-limit.C:
			return
		case <-ctx.Done():
			return
		}
	}
}

// ServeCommand handles a [MethodCommand] call from another node.
func (s *Service) ServeCommand(ctx context.Context, body []byte) ([]byte, error) {
	var req edgereelv1.RegistryCommand
	if err := proto.Unmarshal(body, &req); err != nil {
		return nil, fmt.Errorf("read registry command: %w", err)
	}
	op, err := DecodeOp(req.GetOp())
	if err != nil {
		return nil, err
	}
	reply := &edgereelv1.RegistryReply{Version: messageVersion}
	res, leader, err := s.lead(ctx, op)
	if err == nil {
		reply.Result, err = res.Encode()
	}
	if err != nil {
		effect := edgereelv1.Effect_EFFECT_NOT_APPLIED_RETRYABLE
		if unknown(err) {
			effect = edgereelv1.Effect_EFFECT_UNKNOWN
		}
		code := string(consensus.CodeInternal)
		var own *consensus.Error
		if errors.As(err, &own) {
			code = string(own.Code)
		}
		reply.Leader, reply.Message, reply.Refusal = leader, err.Error(), &edgereelv1.ErrorDetail{Effect: effect, Code: code}
	}
	reply.RegistrySeq = s.State().Seq()
	return proto.Marshal(reply) //nolint:wrapcheck // a message of this program
}
