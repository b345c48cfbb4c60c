package backup

import "strings"

// Behind describes a cluster that lacks an end of its backup.
type Behind struct {
	// Areas lists the areas that are stopped. It is empty if the whole cluster is.
	Areas []string
	// Growing is true if the backup of the stopped shards has been seen to grow since.
	Growing bool
}

// Subject names what is stopped, in the singular.
func (b Behind) Subject() string {
	switch len(b.Areas) {
	case 0:
		return "this cluster"
	case 1:
		return "area " + b.Areas[0]
	}
	return "each of the areas " + strings.Join(b.Areas, ", ")
}

// Advice says what to do.
func (b Behind) Advice() string {
	switch {
	case b.Growing && len(b.Areas) == 0:
		return "the backup is still growing, so the real cluster runs elsewhere: stop these copies of its nodes, and do not restore, because a takeover would stop it"
	case b.Growing:
		return "the backup of those shards is still growing, so their real voters run elsewhere: stop these copies, and do not restore, because a takeover would stop the real ones"
	case len(b.Areas) == 0:
		return "if these nodes are copies of a cluster that runs elsewhere, or have the wrong disks, stop them; " +
			"only if the data is lost, keep the backup, stop the nodes, and run `edgereel backup restore --as takeover`"
	}
	return "stop the voters of " + b.Subject() + ", and start them with the right disks; " +
		"only if their data is lost, keep the backup, and run `edgereel backup restore --as takeover --area " + b.Areas[0] + "`"
}
