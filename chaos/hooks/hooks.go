// Package hooks gives faults to nodes that were built for it, and keeps them as
// long as somebody wants them: a fault of a dead caller heals by itself (package
// api/faults has the calls).
//
// # Concurrency
//
// A Caller is safe for concurrent use. Hold starts a goroutine, which its heal
// ends.
package hooks

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api/faults"
)

// Caller speaks to admin addresses.
type Caller struct {
	// Token has the role chaos.
	Token string
	HTTP  *http.Client
}

// callTime bounds one call: a node that hangs must not hold up the others.
const callTime = 2 * time.Second

// ErrNoHooks means that a node takes no faults: it was built or configured
// without them.
var ErrNoHooks = errors.New("the node takes no faults; it needs a build with `-tags faults` and faults.enabled in its configuration")

// Put makes a fault at the node with that admin address, or renews it.
func (c Caller) Put(ctx context.Context, admin string, f faults.Fault) error {
	body, err := json.Marshal(faults.Fault{With: f.With})
	if err != nil {
		return fmt.Errorf("inject %s: %w", f.Name, err)
	}
	return c.call(ctx, http.MethodPut, admin, f.Name, body)
}

// Heal ends a fault; one that is not there is no error.
func (c Caller) Heal(ctx context.Context, admin, name string) error {
	return c.call(ctx, http.MethodDelete, admin, name, nil)
}

// Ask says whether a node takes faults from this caller.
func (c Caller) Ask(ctx context.Context, admin string) error {
	return c.call(ctx, http.MethodGet, admin, "", nil)
}

func (c Caller) call(ctx context.Context, method, admin, name string, body []byte) error {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, "http://"+admin+faults.Path+name, bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("call %s: %w", admin, err)
	}
	request.Header.Set("Authorization", "Bearer "+c.Token)
	response, err := c.HTTP.Do(request)
	if err != nil {
		return fmt.Errorf("call %s: %w", admin, err)
	}
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode == http.StatusOK {
		return nil
	}
	if response.StatusCode == http.StatusNotFound {
		return fmt.Errorf("%s at %s: %w", name, admin, ErrNoHooks)
	}
	text, _ := io.ReadAll(io.LimitReader(response.Body, 1<<10)) // what there is of the reason
	return fmt.Errorf("%s at %s: %s: %s", name, admin, response.Status, strings.TrimSpace(string(text)))
}

// Hold makes a fault at several nodes and renews it until heal is called. On an
// error nothing is left of it.
func (c Caller) Hold(ctx context.Context, admins []string, f faults.Fault) (heal func(context.Context) error, err error) {
	for _, admin := range admins {
		if err = errors.Join(err, c.Put(ctx, admin, f)); err != nil {
			break
		}
	}
	holding, stop := context.WithCancel(context.WithoutCancel(ctx))
	var work sync.WaitGroup
	if err == nil {
		work.Go(func() { c.renew(holding, admins, f) })
	}
	heal = func(ctx context.Context) error {
		stop()
		work.Wait()
		for _, admin := range admins {
			// A node that does not answer has ended, or heals by itself.
			_ = c.Heal(ctx, admin, f.Name)
		}
		return nil
	}
	if err != nil {
		return nil, errors.Join(err, heal(ctx))
	}
	return heal, nil
}

func (c Caller) renew(ctx context.Context, admins []string, f faults.Fault) {
	tick := time.NewTicker(faults.Lease / 4)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			for _, admin := range admins {
				if ctx.Err() != nil {
					return
				}
				// One that failed is tried again well before the lease is over. The heal waits
				// for the answer: a node could carry out an abandoned renewal after it.
				_ = c.Put(context.WithoutCancel(ctx), admin, f)
			}
		}
	}
}
