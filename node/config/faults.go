package config

// TakesFaults is true if this build supports fault injection. The command sets it, because a
// constant would make that build compile every package of the node again.
var TakesFaults bool

// Faults configures remote fault injection. It is available only in builds with the
// `faults` tag; other builds refuse to start if it is enabled.
type Faults struct {
	// Enabled serves /faults on the admin address. Callers need a token with the chaos
	// role.
	Enabled bool `koanf:"enabled" yaml:"enabled,omitempty"`
}

func (c Config) validateFaults(v *checks) {
	v.want(!c.Faults.Enabled || TakesFaults, "faults.enabled", "this build does not support fault injection; remove the section, or make a test build with `go build -tags faults`")
}
