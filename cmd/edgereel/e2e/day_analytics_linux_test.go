package e2e

import (
	"os"
	"syscall"
)

// dayDatabaseEnv holds the URL of PostgreSQL. The server starts outside the day's
// namespace, in which root may be the only user.
const dayDatabaseEnv = "EDGEREEL_DAY_DATABASE"

// startAnalytics starts the service on empty sinks. It must first catch up with the
// history so far.
func (d *day) startAnalytics() {
	d.sinks = newFeedSinks(d.hosts, os.Getenv(dayDatabaseEnv), "withdraw", "reverse", "chargeback", "resolve", "open_session")
	d.sinks.configure()
	d.analytics = d.sinks.startService()
}

func (d *day) killAnalytics() {
	d.restartAnalytics(syscall.SIGKILL)
}

// restartAnalytics gives the service the current cluster file and a new token.
func (d *day) restartAnalytics(signal syscall.Signal) {
	if d.analytics.ended() {
		d.t.Fatalf("%s: the analytics service exited by itself\n%s", d.act, &d.analytics.stderr)
	}
	d.analytics.end(d.t, signal)
	d.sinks.configure()
	d.analytics = d.sinks.startService()
}

// checkSinks compares the sinks, if the day has any, with a verified ledger.
func (d *day) checkSinks(v verdict) {
	if d.done.has("analytics") {
		d.sinks.awaitLedger(v, d.analytics)
		if d.done.has("jackpots") {
			d.closeJackpots()
		}
	}
}
