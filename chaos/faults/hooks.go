package faults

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
)

// This file injects faults into nodes built with -tags faults, using the HTTP API
// in package chaos/faults. Faults are leased, so they heal by themselves if the caller
// dies.
//
// # Concurrency
//
// A Caller is safe for concurrent use. Hold starts a goroutine that runs until the
// returned heal function is called.

// Caller is a client for the fault API on the nodes' admin addresses.
type Caller struct {
	// Token is an access token with the "chaos" role.
	Token string
	HTTP  *http.Client
}

// callTime is the timeout of one call, so that a hung node does not delay the others.
const callTime = 2 * time.Second

// ErrNoHooks means that the node was built or configured without fault injection.
var ErrNoHooks = errors.New("the node does not support fault injection; it needs a build with `-tags faults` and faults.enabled in its configuration")

// Put injects a fault into the node at the admin address, or renews its lease.
func (c Caller) Put(ctx context.Context, admin string, f Fault) error {
	body, err := json.Marshal(Fault{With: f.With})
	if err != nil {
		return fmt.Errorf("inject %s: %w", f.Name, err)
	}
	return c.call(ctx, http.MethodPut, admin, f.Name, body, nil)
}

// Heal removes a fault. It is not an error if the fault is not active.
func (c Caller) Heal(ctx context.Context, admin, name string) error {
	return c.call(ctx, http.MethodDelete, admin, name, nil, nil)
}

// Ask returns nil if the node accepts faults from this caller.
func (c Caller) Ask(ctx context.Context, admin string) error {
	return c.call(ctx, http.MethodGet, admin, "", nil, nil)
}

// List returns the node's active faults.
func (c Caller) List(ctx context.Context, admin string) (active []Fault, err error) {
	err = c.call(ctx, http.MethodGet, admin, "", nil, &active)
	return active, err
}

func (c Caller) call(ctx context.Context, method, admin, name string, body []byte, result any) error {
	ctx, cancel := context.WithTimeout(ctx, callTime)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, "http://"+admin+Path+name, bytes.NewReader(body))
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
		if result == nil {
			return nil
		}
		return json.NewDecoder(response.Body).Decode(result)
	}
	if response.StatusCode == http.StatusNotFound {
		return fmt.Errorf("%s at %s: %w", name, admin, ErrNoHooks)
	}
	text, _ := io.ReadAll(io.LimitReader(response.Body, 1<<10)) // best effort, for the error message
	return fmt.Errorf("%s at %s: %s: %s", name, admin, response.Status, strings.TrimSpace(string(text)))
}

// Hold injects a fault into several nodes and renews it until heal is called. If it
// returns an error, it has removed the fault again.
func (c Caller) Hold(ctx context.Context, admins []string, f Fault) (heal func(context.Context) error, err error) {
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
			// The error can be ignored. A node that does not respond has either exited
			// or will remove the fault itself, now that the fault is no longer
			// renewed.
			_ = c.Heal(ctx, admin, f.Name)
		}
		return nil
	}
	if err != nil {
		return nil, errors.Join(err, heal(ctx))
	}
	return heal, nil
}

func (c Caller) renew(ctx context.Context, admins []string, f Fault) {
	tick := time.NewTicker(Lease / 4)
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
				// The error can be ignored, because the next tick retries well before
				// the fault expires.
				//
				// The call must not be canceled. A canceled request could still reach
				// the node after the fault was healed, and inject the fault again.
				_ = c.Put(context.WithoutCancel(ctx), admin, f)
			}
		}
	}
}
