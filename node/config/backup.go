package config

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"time"

	"filippo.io/age"
)

// DefaultRetentionHours is the default of backup.retention_hours.
const DefaultRetentionHours = 168

// DefaultIntervalSeconds is the default of backup.interval_seconds.
const DefaultIntervalSeconds = 3

const (
	// maxIntervalSeconds keeps a failover within the five minutes after which a backup is stale.
	maxIntervalSeconds = 60
	maxRetentionHours  = 1_000_000
	maxRecipients      = 20
)

// Backup configures the continuous backup, which is off unless a target is set. Give
// all voters the same settings. Edges ignore them, and environment variables cannot
// override them.
type Backup struct {
	// Target receives the backup, under the cluster's ID.
	Target Target `koanf:"target" yaml:"target,omitempty"`
	// Recipients are the age public keys to which everything is encrypted. Any one of
	// their private keys restores the backup. Changing the list starts a new, complete
	// backup.
	Recipients []string `koanf:"recipients" yaml:"recipients,omitempty"`
	// RetentionHours is how far back a restore can go. Older snapshots and Raft entries
	// are deleted. Journal segments and game modules are kept.
	RetentionHours float64 `koanf:"retention_hours" yaml:"retention_hours,omitempty"`
	// IntervalSeconds is the time between two uploads under play, from 1 to 60. The default
	// is 3. A longer interval needs fewer requests, and puts more operations at risk.
	IntervalSeconds float64 `koanf:"interval_seconds" yaml:"interval_seconds,omitempty"`
}

// Enabled reports whether a target is set.
func (b Backup) Enabled() bool { return b.Target.URL != "" }

// Retention returns RetentionHours as a duration.
func (b Backup) Retention() time.Duration {
	return time.Duration(b.RetentionHours * float64(time.Hour))
}

// Interval returns IntervalSeconds or its default as a duration. The default is not stored
// in the field, so a file that is written back does not gain the key.
func (b Backup) Interval() time.Duration {
	return time.Duration(cmp.Or(b.IntervalSeconds, DefaultIntervalSeconds) * float64(time.Second))
}

func (b Backup) validate(v *checks) {
	if b.Target == (Target{}) && len(b.Recipients) == 0 && b.RetentionHours == 0 && b.IntervalSeconds == 0 {
		return
	}
	v.target(b.Target, "backup.target")
	v.want(b.RetentionHours >= 0 && b.RetentionHours <= maxRetentionHours, "backup.retention_hours", "%v hours: use a positive number up to %d", b.RetentionHours, maxRetentionHours)
	v.want(b.IntervalSeconds == 0 || b.IntervalSeconds >= 1 && b.IntervalSeconds <= maxIntervalSeconds, "backup.interval_seconds", "%v seconds: use 1 to %d", b.IntervalSeconds, maxIntervalSeconds)
	v.want(len(b.Recipients) > 0 && len(b.Recipients) <= maxRecipients, "backup.recipients", "must list 1 to %d age public keys; `edgereel backup keygen` creates one", maxRecipients)
	var all []age.Recipient
	for i, text := range b.Recipients {
		// The message does not quote the value, which may be a private key by mistake.
		parsed, err := age.ParseRecipients(strings.NewReader(text))
		v.want(err == nil && len(parsed) == 1, fmt.Sprintf("backup.recipients[%d]", i), "is not an age public key; use the value that begins with age1, and keep the private key off the nodes")
		all = append(all, parsed...)
	}
	if len(all) > 0 {
		_, err := age.Encrypt(io.Discard, all...)
		v.want(err == nil, "backup.recipients", "%v", err)
	}
}
