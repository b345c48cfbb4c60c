package e2e

import "syscall"

// reviewRelease pushes a game that cannot be proved within the budget. Its check outlives the
// push and a crash of its voter, and an approver then accepts what is open.
func (d *day) reviewRelease() {
	restart := func(node string, signal syscall.Signal) {
		d.stopNode(node, signal)
		d.startNode(node, unprovable("20")...)
		d.awaitHealthy()
	}
	for _, node := range d.voters {
		restart(node, syscall.SIGTERM)
	}
	// The token from releaseGame was signed by a key that has since been rotated.
	d.ok(d.runAny("cluster", "login", d.ok(d.run("cluster", "token", "developer", "--studio", "edgereel", "--role", "studio", "--login")), "--name", "reviewed"))
	push := d.pushAndDetach("--cluster", "reviewed", "--studio", "edgereel", "--key", "studio.key")
	node := d.showReviewed().Check.Node
	d.awaitCheckpoint(node)
	restart(node, syscall.SIGKILL)

	accept := []string{"approve", reviewedRelease, "--person", "sre", "--accept", d.awaitReview(push).Report, "--reason", reviewReason}
	d.studio(accept...)
	d.refusedStudio("wrong_state", accept...)
	d.checkAccepted()
}
