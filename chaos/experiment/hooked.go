package experiment

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"github.com/edgereel/edgereel/api/faults"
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

// makeHooked has the nodes make a fault themselves, and renews it.
func makeHooked(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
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

// endLimit is how long a node may go on with a disk that it must not trust.
const endLimit = 10 * time.Second

// makeFatal makes a fault that a node must not survive, and waits for its end. A
// node that goes on is a fault of its own.
func makeFatal(in *spawned, ctx context.Context, i scenario.Injection, nodes []string) (effect, error) {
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
		// A node may die of the fault before it answers, and its end is known a moment later.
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
			return made, fmt.Errorf("%s goes on with a disk it must not trust: %w", name, err)
		}
	}
	return made, nil
}
