package e2e

import "syscall"

// reviewRelease pushes a game that cannot be proved within the budget. Its check outlives the
// push and a crash of its voter, and an approver then accepts what is open.
func (d *day) reviewRelease() {
	for _, node := range d.voters {
		d.restartNode(node, syscall.SIGTERM, unprovable("20")...)
	}
	push := d.pushAndDetach("--cluster", d.loginStudio(), "--studio", "edgereel", "--key", "studio.key")
	node := d.showReviewed().Check.Node
	d.awaitCheckpoint(node)
	d.restartNode(node, syscall.SIGKILL, unprovable("20")...)

	accept := []string{"approve", reviewedRelease, "--person", "sre", "--accept", d.awaitReview(push).Report, "--reason", reviewReason}
	d.studio(accept...)
	d.refusedStudio("wrong_state", accept...)
	for _, node := range d.voters {
		d.restartNode(node, syscall.SIGTERM) // later releases get the usual margin
	}
	d.checkAccepted()
}
