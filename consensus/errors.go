package consensus

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/wallet"
)

// Codes of errors that come from a shard's Raft group instead of its ledger. In
// general nothing was applied and a retry may succeed. There are two exceptions: the
// outcome is always unknown after CodeUnresolved, and may be unknown after
// CodeDeadline.
const (
	// CodeNotLeader: another node leads, or this one stopped leading before the request
	// was in the log.
	CodeNotLeader wallet.Code = "not_leader"
	// CodeOverloaded: too many requests are queued for the shard or for this wallet.
	CodeOverloaded wallet.Code = "overloaded"
	// CodeDraining: the replica is shutting down or transferring leadership.
	CodeDraining wallet.Code = "draining"
	// CodeNotReady: a new leader has not yet committed the entries that it needs
	// before serving requests, such as the voters' clock readings.
	CodeNotReady wallet.Code = "not_ready"
	// CodeNotActivated: the group follows rules below the floor; see [BelowFloor].
	CodeNotActivated wallet.Code = "not_activated"
	// CodeUnresolved: the request was in the log when leadership, the disk or this
	// replica was lost. Its effect is unknown.
	CodeUnresolved wallet.Code = "unresolved"
	// CodeDeadline: the caller's context ended. If the request was still queued,
	// nothing was applied. If the proposer had taken it, its effect is unknown.
	CodeDeadline wallet.Code = "deadline"
	// CodeUnavailable: this replica has stopped; ask another.
	CodeUnavailable wallet.Code = "unavailable"
	// CodeNoMajority: the membership change would leave the group without a live
	// quorum.
	CodeNoMajority wallet.Code = "no_majority"
	// CodeInternal: an internal error occurred while the request was prepared.
	CodeInternal wallet.Code = "internal"
)

// Error reports why a group returned no result. Effect is "not applied" only if the
// entry definitely never reached the log.
type Error struct {
	Effect wallet.Effect
	Code   wallet.Code
	// Leader is the node to retry on, if known.
	Leader string
	// RetryAfter is the suggested backoff if the shard was overloaded, and otherwise
	// 0.
	RetryAfter time.Duration
	Err        error
}

func (e *Error) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("%s: %s", e.Effect, e.Code)
	}
	return fmt.Sprintf("%s: %s: %v", e.Effect, e.Code, e.Err)
}

func (e *Error) Unwrap() error { return e.Err }

// ProposalError classifies an error from Raft's Apply. The effect is unknown if the
// entry may have been appended to any log. In raft v1.8.0 three errors rule that out:
// ErrNotLeader and ErrLeadershipTransferInProgress are returned instead of appending,
// and ErrEnqueueTimeout before the entry is handed over. ErrRaftShutdown does not,
// because it is also returned for committed entries.
func ProposalError(err error, leader string) *Error {
	e := &Error{Effect: wallet.Unknown, Code: CodeUnresolved, Leader: leader, Err: err}
	switch {
	case errors.Is(err, raft.ErrNotLeader):
		e.Effect, e.Code = wallet.NotAppliedRetryable, CodeNotLeader
	case errors.Is(err, raft.ErrLeadershipTransferInProgress):
		e.Effect, e.Code = wallet.NotAppliedRetryable, CodeDraining
	case errors.Is(err, raft.ErrEnqueueTimeout):
		e.Effect, e.Code = wallet.NotAppliedRetryable, CodeOverloaded
	}
	return e
}

// attemptError marks an error from Task.Prepare as not applied, since nothing was
// proposed.
func attemptError(err error) error {
	var refusal *wallet.Refusal
	var own *Error
	if errors.As(err, &refusal) || errors.As(err, &own) {
		return err
	}
	code := CodeInternal
	if errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled) {
		code = CodeDeadline
	}
	return &Error{Effect: wallet.NotAppliedRetryable, Code: code, Err: err}
}

// mayPassOnRetry reports whether a rejected operation might succeed if it is prepared
// again on newer state. The shard's clock advances only when an entry is applied, so
// the first attempt may have seen an outdated time. The operation may also have
// conflicted with another one in the same entry.
func mayPassOnRetry(err error) bool {
	var refusal *wallet.Refusal
	return errors.As(err, &refusal) && refusal.Effect == wallet.NotAppliedRetryable
}
