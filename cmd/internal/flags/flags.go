// Package flags holds the conventions that the command lines of both binaries share.
package flags

import (
	"fmt"
	"reflect"
	"strconv"
	"time"

	"github.com/alecthomas/kong"

	"github.com/edgereel/edgereel/internal/timetext"
)

// Durations makes every duration flag accept what [timetext.Duration] does, such as 30d.
func Durations() kong.Option {
	return kong.TypeMapper(reflect.TypeFor[time.Duration](), kong.MapperFunc(func(ctx *kong.DecodeContext, target reflect.Value) error {
		var text string
		if err := ctx.Scan.PopValueInto("duration", &text); err != nil {
			return err
		}
		d, err := timetext.Duration(text)
		target.SetInt(int64(d))
		return err
	}))
}

// Integers makes every integer decimal, also in a slice, a map or a pointer. Kong would read a
// padded amount such as 0250 as octal.
func Integers() kong.Option {
	return kong.OptionFunc(func(k *kong.Kong) error {
		for kind := reflect.Int; kind <= reflect.Uint64; kind++ {
			if err := kong.KindMapper(kind, kong.MapperFunc(decodeDecimal)).Apply(k); err != nil {
				return err
			}
		}
		return nil
	})
}

func decodeDecimal(ctx *kong.DecodeContext, target reflect.Value) error {
	var text string
	if err := ctx.Scan.PopValueInto("integer", &text); err != nil {
		return err
	}
	if target.CanInt() {
		if n, err := strconv.ParseInt(text, 10, target.Type().Bits()); err == nil {
			target.SetInt(n)
			return nil
		}
	} else if n, err := strconv.ParseUint(text, 10, target.Type().Bits()); err == nil {
		target.SetUint(n)
		return nil
	}
	return fmt.Errorf("%q is not a whole decimal number, or is out of range", text)
}
