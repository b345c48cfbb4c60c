package dev

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// order runs the callback on Run's goroutine, which owns the node processes, and waits
// for the result.
func (c *cluster) order(ctx context.Context, do func() error) error {
	done := make(chan error, 1)
	select {
	case c.orders <- func() { done <- do() }:
		return <-done
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// running lists the nodes that have a process.
func (c *cluster) running(ctx context.Context) ([]string, error) {
	names := []string{}
	err := c.order(ctx, func() error {
		for i, s := range sites {
			if c.nodes[i].running {
				names = append(names, s.node)
			}
		}
		return nil
	})
	return names, err
}

// setRunning kills a node, or starts it again.
func (c *cluster) setRunning(ctx context.Context, node string, running bool) error {
	i := slices.IndexFunc(sites[:], func(s site) bool { return s.node == node })
	if i < 0 {
		return fmt.Errorf("there is no node %q", node)
	}
	return c.order(ctx, func() error {
		switch {
		case running == c.nodes[i].running:
		case running:
			c.restart(i, time.Now())
		default:
			return c.nodes[i].process.Kill()
		}
		return nil
	})
}
