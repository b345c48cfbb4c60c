package admin

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
	"github.com/edgereel/edgereel/node/shards/voters"
)

// stepEvery is the pause before an unfinished step is repeated.
const stepEvery = 500 * time.Millisecond

var errNoMember = errors.New("no node in the cluster file is still a member: run `edgereel cluster login` with a new token")

// Ask retries a call on one node after another until it succeeds, it is rejected,
// or ctx expires.
func Ask[Req, Res any](ctx context.Context, c *Client, call func(*client.NodeCaller, context.Context, Req) (Res, error), req Req) (res Res, err error) {
	err = c.Until(ctx, func(n *client.NodeCaller) (bool, error) {
		res, err = call(n, ctx, req)
		return err == nil, err
	})
	return res, err
}

// order returns the node names with the unresponsive nodes last. Otherwise a dead node
// would delay every step by a full call timeout.
func (c *Client) order() (names []string) {
	for _, n := range c.Nodes {
		if n.Callable() && !n.Edge && !slices.Contains(c.silent, n.Name) {
			names = append(names, n.Name)
		}
	}
	return append(names, c.silent...)
}

// rejected reports whether a call failed in a way that no retry and no other node can change.
func rejected(err error) bool {
	call, ok := errors.AsType[*client.Error](err)
	return ok && call.Effect == client.NotApplied && call.Code != client.CodeNoNode
}

// Step tries a request on each node in turn. It stops when the request succeeds or
// fails with a non-retryable error.
func (c *Client) Step(ctx context.Context, do func(n *client.NodeCaller) error) error {
	return c.step(ctx, nil, do)
}

// step is Step after an earlier step that failed, or nil.
func (c *Client) step(ctx context.Context, earlier error, do func(n *client.NodeCaller) error) error {
	var last error
	for _, node := range c.order() {
		caller, err := c.Node(node, c.Token)
		if err == nil {
			err = do(caller)
		}
		if err == nil || rejected(err) {
			return err
		}
		if ctx.Err() != nil {
			return interrupted(ctx, err, cmp.Or(last, earlier))
		}
		// If the node did not respond or cannot serve the request, move it to the end
		// of the order for later requests. Also prefer the previous node's error, if
		// there is one, because it is likely to be more informative.
		if code := client.CodeOf(err); code == client.CodeNoAnswer || code == "not_here" {
			c.silent = append(slices.DeleteFunc(c.silent, func(name string) bool { return name == node }), node)
			err = cmp.Or(last, err)
		}
		last = err
	}
	return &retry{cmp.Or(last, errNoMember)}
}

// interrupted returns the error of an attempt that the end of ctx cut short. The attempt decides
// the effect, so the earlier failure, which usually names the cause, is added only as text.
func interrupted(ctx context.Context, err, earlier error) error {
	if !errors.Is(err, ctx.Err()) {
		err = errors.Join(err, ctx.Err())
	}
	if call, ok := errors.AsType[*client.Error](earlier); ok && IsRejection(call) && !IsRejection(err) {
		return fmt.Errorf("%w; an earlier attempt failed: %s", err, strings.TrimPrefix(call.Error(), fmt.Sprint(call.Effect, ": ")))
	}
	return err
}

// retry is the error of a step that failed on every node and can be retried.
type retry struct{ err error }

func (r *retry) Error() string { return r.err.Error() }
func (r *retry) Unwrap() error { return r.err }

// TimeoutError is the error of a wait that ran out of time. Last is the last step's error, or nil.
type TimeoutError struct{ Last error }

func (t *TimeoutError) Error() string {
	const text = "timed out; run the command again to continue"
	if t.Last == nil {
		return text
	}
	return text + ": " + t.Last.Error()
}

func (t *TimeoutError) Unwrap() error { return errors.Join(t.Last, context.DeadlineExceeded) }

// Until calls c.Step repeatedly. It stops when the callback reports completion, a
// non-retryable error occurs, or ctx expires.
func (c *Client) Until(ctx context.Context, do func(n *client.NodeCaller) (done bool, err error)) error {
	var err error
	for {
		done := false
		err = c.step(ctx, err, func(n *client.NodeCaller) (err error) {
			done, err = do(n)
			return err
		})
		if done && err == nil {
			return nil
		}
		if err := c.pause(ctx, err); err != nil {
			return err
		}
	}
}

// pause waits before an unfinished step is repeated. It returns an error if the step's error
// cannot be retried or ctx expires.
func (c *Client) pause(ctx context.Context, err error) error {
	var again *retry
	switch {
	case errors.Is(err, voters.ErrCatchingUp):
		err = nil // AddVoter has printed the progress
	case errors.As(err, &again):
		hint := ""
		if call, ok := errors.AsType[*client.Error](err); ok && call.Code == "not_activated" { // waiting alone may never help
			hint = "\n  " + call.Hint
		}
		c.Tell("waiting: %v%s", err, hint)
	case err != nil:
		return err
	}
	if !wait.For(ctx, stepEvery) {
		return &TimeoutError{err}
	}
	return nil
}
