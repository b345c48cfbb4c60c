package config

import (
	"cmp"
	"time"
)

// ReleaseChecks configures how a voter checks pushed and live games.
type ReleaseChecks struct {
	// BudgetCPUSeconds is the CPU time after which a check stops, and its release needs
	// review. A check that has played the rounds it needs stops earlier. The default is
	// 43200, which is 12 hours. The setting of the voter that receives a push applies.
	BudgetCPUSeconds int64 `koanf:"budget_cpu_seconds" yaml:"budget_cpu_seconds,omitempty"`
	// Workers is the number of cores that a check may use. The default is all cores, up to
	// 32. Under a container's CPU limit it is half of that limit, which the check shares
	// with the node.
	Workers int `koanf:"workers" yaml:"workers,omitempty"`
	// SuspendOverpaying has no effect, because a mode that overpays is always suspended. It
	// is accepted so that stored files load.
	SuspendOverpaying bool `koanf:"suspend_overpaying" yaml:"suspend_overpaying,omitempty"`
}

// Budget returns the CPU time that a check may take.
func (c ReleaseChecks) Budget() time.Duration {
	return cmp.Or(time.Duration(c.BudgetCPUSeconds)*time.Second, 12*time.Hour)
}

func (c ReleaseChecks) validate(v *checks) {
	const yearSeconds, maxWorkers = 365 * 24 * 3600, 1024
	v.want(c.BudgetCPUSeconds >= 0 && c.BudgetCPUSeconds <= yearSeconds, "checks.budget_cpu_seconds", "is %d; it must be between 1 and %d", c.BudgetCPUSeconds, yearSeconds)
	v.want(c.Workers >= 0 && c.Workers <= maxWorkers, "checks.workers", "is %d; it must be between 1 and %d", c.Workers, maxWorkers)
}
