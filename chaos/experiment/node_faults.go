package experiment

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/edgereel/edgereel/chaos/faults"
	"github.com/edgereel/edgereel/chaos/scenario"
)

func (in *spawned) admins(nodes []string) ([]string, error) {
	var admins []string
	for _, name := range nodes {
		admin, err := in.cluster.Admin(name)
		if err != nil {
			return nil, err
		}
		admins = append(admins, admin)
	}
	return admins, nil
}

// injectHooked injects a fault through the nodes' fault API. Such a fault expires by
// itself, so injectHooked keeps renewing it until it is healed.
func injectHooked(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	admins, err := in.admins(nodes)
	if err != nil {
		return effect{}, err
	}
	f := faults.Fault{Name: i.Fault.Name, With: i.With}
	if i.Fault.Lasts {
		heal, err := in.hooks.Hold(ctx, admins, f)
		return effect{heal: heal}, err
	}
	for _, admin := range admins {
		err = errors.Join(err, in.hooks.Put(ctx, admin, f))
	}
	return effect{}, err
}

// injectHungDisk blocks the nodes' disks until the fault is healed. It then restarts the
// nodes that have reached their disk timeout. The others must recover by themselves.
func injectHungDisk(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	held, err := injectHooked(in, ctx, i, nodes)
	if err != nil {
		return held, err
	}
	return effect{heal: func(ctx context.Context) error {
		errs := []error{held.heal(ctx)}
		// A node that has just reached its timeout needs its disk to finish exiting.
		exiting, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		for _, name := range nodes {
			p, err := in.cluster.Node(name)
			if err == nil {
				_ = p.Wait(exiting) // it fails if the node keeps running
				if ended, _ := p.Ended(); ended {
					err = in.cluster.Start(name)
				}
			}
			errs = append(errs, err)
		}
		return errors.Join(errs...)
	}}, nil
}

// endLimit is how long a node may keep running after its disk has failed.
const endLimit = 10 * time.Second

// injectFatal injects a fault that must make the nodes exit, and waits until they
// have. It is an error if a node keeps running.
func injectFatal(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
	admins, err := in.admins(nodes)
	if err != nil {
		return effect{}, err
	}
	made := effect{heal: func(ctx context.Context) error {
		var errs []error
		for n, name := range nodes {
			p, err := in.cluster.Node(name)
			if err != nil {
				return err
			}
			if ended, _ := p.Ended(); ended {
				errs = append(errs, in.cluster.Start(name))
				continue
			}
			errs = append(errs, in.hooks.Heal(ctx, admins[n], i.Fault.Name))
		}
		return errors.Join(errs...)
	}}
	ctx, cancel := context.WithTimeout(ctx, endLimit)
	defer cancel()
	for n, name := range nodes {
		p, err := in.cluster.Node(name)
		if err != nil {
			return made, err
		}
		err = in.hooks.Put(ctx, admins[n], faults.Fault{Name: i.Fault.Name, With: i.With})
		// A connection error may mean that the fault worked: the node may have exited
		// before responding, and the runner sees the exit only slightly later.
		_, silent := errors.AsType[*url.Error](err)
		if err != nil && (!silent || p.Wait(ctx) != nil) {
			return made, err
		}
	}
	for _, name := range nodes {
		p, err := in.cluster.Node(name)
		if err == nil {
			err = p.Wait(ctx)
		}
		if err != nil {
			return made, fmt.Errorf("%s is still running after its disk failed: %w", name, err)
		}
	}
	return made, nil
}
