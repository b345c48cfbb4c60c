package gate

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
)

// CheckBriefly is like Check, but replays and fuzzes fewer steps.
func CheckBriefly(ctx context.Context, cfg Config) (*Report, error) {
	c, err := newChecker(cfg)
	if err != nil {
		return nil, err
	}
	c.brief = true
	return c.runStages(ctx, (*checker).stages)
}

// CheckMiscompiled is like CheckBriefly, as if the compiler had turned the module source into cfg.Wasm.
func CheckMiscompiled(ctx context.Context, cfg Config, source []byte) (*Report, error) {
	c, err := newChecker(cfg)
	if err != nil {
		return nil, err
	}
	c.brief = true
	c.cfg.Progress = func(s Stage, _, _ uint64) {
		if s == StageFigures { // only the interpreter loads the module after this
			c.cfg.Wasm, c.digest = source, sha256.Sum256(source)
		}
	}
	return c.runStages(ctx, (*checker).stages)
}

// WithoutPaths returns a checkpoint as v0.7.0 would have saved it.
func WithoutPaths(cfg Config, state []byte) ([]byte, error) {
	c, err := newChecker(cfg)
	if err != nil {
		return nil, err
	}
	var fields map[string]json.RawMessage
	if err := errors.Join(c.decode(context.Background()), c.host.Close(), json.Unmarshal(state[sha256.Size:], &fields)); err != nil {
		return nil, err
	}
	delete(fields, "Paths")
	delete(fields, "Unrecorded")
	raw, err := json.Marshal(fields)
	return append(c.checksum(raw), raw...), err
}
