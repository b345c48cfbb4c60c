package gamelogic

import (
	"context"
	"encoding/binary"
	"fmt"
)

// guestContext is the context of every call into a guest. The engine passes it
// unchanged to host functions, which use it to find the instance. It is never
// canceled, because the engine does not check for cancellation during a call.
type guestContext struct {
	context.Context
	in *instance
}

// Value returns nil, which disables all the optional features that the engine looks up
// in the context.
func (*guestContext) Value(any) any { return nil }

func instanceOf(ctx context.Context) *instance { return ctx.(*guestContext).in }

// hostDraw implements edgereel.draw(bound), which returns a uniform value in [0,
// bound).
func hostDraw(ctx context.Context, stack []uint64) {
	stack[0] = uint64(instanceOf(ctx).take(uint32(stack[0])))
}

// hostDrawMany implements edgereel.draw_many(bounds, values, n), which makes n draws
// in order. Both pointers refer to arrays of u32, and are bounds-checked before the
// first draw.
func hostDrawMany(ctx context.Context, stack []uint64) {
	in := instanceOf(ctx)
	n := uint32(stack[2])
	if n > MaxDraws {
		in.stop(KindTooManyDraws, fmt.Sprintf("draw_many of %d", n), nil)
	}
	bounds, ok := in.mem.Read(uint32(stack[0]), 4*n)
	values, ok2 := in.mem.Writable(uint32(stack[1]), 4*n)
	if !ok || !ok2 {
		in.stop(KindBadDraw, "draw_many outside the memory", nil)
	}
	batched := in.draws != nil && in.draws.stream != nil && len(in.draws.log)+int(n) <= in.limit
	for ; len(bounds) > 0; bounds, values = bounds[4:], values[4:] {
		if batched {
			taken := 4 * in.draws.takeMany(bounds, values)
			if taken == len(bounds) {
				return
			}
			bounds, values = bounds[taken:], values[taken:]
		}
		binary.LittleEndian.PutUint32(values, in.take(binary.LittleEndian.Uint32(bounds)))
	}
}

func (in *instance) take(bound uint32) uint32 {
	d := in.draws
	if d == nil || bound == 0 || len(d.log) >= in.limit {
		in.refuseDraw(bound)
	}
	// The common case of Draws.take, inlined: many games make dozens of single draws.
	if s := d.stream; s != nil && s.at < uint(len(s.words)) {
		if v, ok := scale(uint64(s.words[s.at]), uint64(bound), 32); ok {
			s.at++
			d.log = append(d.log, Draw{Index: uint32(len(d.log)), Bound: bound, Value: v})
			return v
		}
	}
	v, err := d.take(bound)
	if err != nil {
		in.stop(KindBadDraw, "", err)
	}
	return v
}

// refuseDraw aborts the guest's call with the reason why the draw is not allowed.
func (in *instance) refuseDraw(bound uint32) {
	switch {
	case in.draws == nil:
		in.stop(KindBadDraw, "a draw outside a step", nil)
	case bound == 0:
		in.stop(KindBadDraw, "bound 0", nil)
	default:
		in.stop(KindTooManyDraws, fmt.Sprintf("more than the declared %d", in.limit), nil)
	}
}

// stop aborts the call into the module by panicking. The WebAssembly engine recovers
// the panic and adds a stack trace to the error, so stop also saves the plain error in
// in.fault for Module.fault to return.
func (in *instance) stop(kind TrapKind, detail string, err error) {
	in.fault = &TrapError{Kind: kind, Detail: detail, Err: err}
	panic(in.fault)
}
