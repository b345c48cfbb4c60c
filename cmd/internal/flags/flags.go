// Package flags holds the conventions that the command lines of both binaries share.
package flags

import (
	"reflect"
	"time"

	"github.com/alecthomas/kong"

	"github.com/edgereel/edgereel/internal/util/timetext"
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
