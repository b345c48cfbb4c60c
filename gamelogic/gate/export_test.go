package gate

import "context"

// CheckBriefly is like Check, but replays and fuzzes fewer steps.
func CheckBriefly(ctx context.Context, cfg Config) (*Report, error) {
	c, err := newChecker(cfg)
	if err != nil {
		return nil, err
	}
	c.brief = true
	return c.run(ctx)
}
