package gamelogic

import (
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/hex"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
)

// selfTestGame applies every numeric instruction to many live values, and shows all of them in its
// presentation. It also has a case of each known fault of the engine. TestSelfTest_Game generates it.
//
//go:embed selftest.wasm
var selfTestGame []byte

const (
	selfTestSteps = 16
	// selfTestDigest covers everything that those steps return, including their fuel.
	selfTestDigest = "e25dad72819b9516764447a896ab4ac7d383f36af10dec691076d20e0d755d06"
)

// The self-test of each engine runs at most once in a process.
var (
	selfTestCompiler    = sync.OnceValues(func() (bool, error) { return selfTest(false) })
	selfTestInterpreter = sync.OnceValues(func() (bool, error) { return selfTest(true) })
)

// selfTest plays the known steps, and reports whether they were interpreted. It uses no
// caller's context, because its result outlives the caller.
func selfTest(interpreter bool) (interpreted bool, err error) {
	digest, interpreted, err := playKnownSteps(context.Background(), interpreter)
	if err == nil && digest != selfTestDigest {
		err = fmt.Errorf("the outcomes have the digest %s, want %s", digest, selfTestDigest)
	}
	if err != nil {
		// The cause is not wrapped, or callers would take it for a fault of their own module.
		return false, fmt.Errorf("%w, so it evaluates no games; use another machine or release (%s/%s: %s)", ErrSelfTest, runtime.GOOS, runtime.GOARCH, err.Error())
	}
	return interpreted, nil
}

func playKnownSteps(ctx context.Context, interpreter bool) (digest string, interpreted bool, err error) {
	h, err := newHost(ctx, HostConfig{Allow: [][32]byte{sha256.Sum256(selfTestGame)}, Interpreter: interpreter, MaxPerModule: 1})
	if err != nil {
		return "", false, err
	}
	defer func() { err = errors.Join(err, h.Close()) }()
	m, err := h.Load(ctx, selfTestGame)
	if err != nil {
		return "", false, err
	}
	outcomes, stream := sha256.New(), NewStream([32]byte{}, m.digest, 0)
	for range selfTestSteps {
		out, err := m.Play(ctx, Step{Mode: "base", Action: "spin", StakeMinor: 100, Draws: stream.Step()})
		kind := IncidentKind(err)
		if err != nil && kind == "" {
			return "", false, err
		}
		fmt.Fprintf(outcomes, "%q %d %x %x %d\n", kind, out.WinMinor, out.Presentation, out.DrawsDigest, out.Fuel)
	}
	in, err := m.acquire(ctx)
	if err != nil {
		return "", false, err
	}
	defer m.release(ctx, in, true)
	// wazero has no call that tells which engine it chose.
	return hex.EncodeToString(outcomes.Sum(nil)), strings.HasPrefix(fmt.Sprintf("%T", in.play), "*interpreter."), nil
}
