package config

import "github.com/edgereel/edgereel/storage/objectstore"

// Target is a place for backups or archived segments.
type Target = objectstore.Target

func (v *checks) target(t Target, key string) {
	t.Check(func(ok bool, field, problem string) { v.want(ok, key+"."+field, "%s", problem) })
}
