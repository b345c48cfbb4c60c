package sim

import (
	"path/filepath"

	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/trust/provision"
)

func (w *areaWorld) firstVoter() healthyVoter {
	return healthyVoter{w.connect("eu-west", w.members[0].Name), w.members[0].Name, w.operatorToken}
}

// openArea plans the restore of an area. The survivors are stopped members.
func (w *areaWorld) openArea(area int, survivors ...int) (_ *restore.AreaJob, done func(), _ error) {
	job, closeAll, err := w.planRestore(w.ctx, w.firstVoter(), area, survivors...)
	return job, func() { w.must(closeAll()) }, err
}

// restoreArea restores an area whose members are down, and returns the directory of its new voters.
func (w *areaWorld) restoreArea(area int, survivors ...int) (*restore.Result, provision.Folder) {
	w.t.Helper()
	dir := filepath.Join(w.t.TempDir(), "area")
	result, err := w.restoreInto(w.ctx, dir, w.firstVoter(), area, survivors...)
	w.must(err)
	return result, provision.Folder(dir)
}

// startRestored starts an area's members from their new directories, and waits until they are admitted.
func (w *areaWorld) startRestored(area int, dir provision.Folder) {
	w.t.Helper()
	w.must(w.startFrom(w.ctx, string(dir), w.firstVoter(), area))
}

// restartWithTarget restarts an area's members together, with another backup target.
func (w *areaWorld) restartWithTarget(area int, path string) {
	w.t.Helper()
	w.Kill(0, membersOf(area)...)
	for _, i := range membersOf(area) {
		w.members[i].config.Backup.Target.URL = path
		w.must(w.Start(w.ctx, i))
	}
}
