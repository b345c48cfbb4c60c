//go:build !unix

package bench

import (
	"context"
	"errors"
	"os"
)

func freezing(func(os.Signal) func(context.Context, string) error) (injection, error) {
	return injection{}, errors.New("this system cannot suspend a process; use kill, cut or drain")
}
