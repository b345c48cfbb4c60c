package doctor

import (
	"fmt"
)

// outside reports what a node cannot use outside the cluster. None of it stops play.
func (c *cluster) outside() {
	const lookAtLog = "check the program or disk that takes its standard output, such as the container's log driver or journald; play is not affected"
	findings := map[string]struct{ check, says, do string }{
		"log":       {"log", "its output is blocked or closed, so log lines are delayed and then dropped", lookAtLog},
		"traces":    {"traces", "the trace collector does not take them", "check the collector that the node logged at its start; play is not affected"},
		"scraper":   {"metrics", "a scraper did not read its last response", "check Prometheus and its route to addresses.admin; play is not affected"},
		"analytics": {"reports", "the analytics service did not respond to its last call", "run `edgereel analytics status`, check analytics.url, and request a report again; play is not affected"},
		"cleartext": {"reports", "it serves none, because analytics.url would send the secret to another host over plain HTTP", "set tls in analytics.yaml, change the URL to https, and restart the node; play is not affected"},
		"systemd":   {"supervisor", "systemd does not take its notifications, so it cannot see that the node is ready or alive", "check systemd on its host; play is not affected"},
	}
	for _, n := range c.nodes {
		for _, what := range n.Metrics.raised("edgereel_outside_failing", "what") {
			f, known := findings[what]
			if !known {
				f.check, f.says, f.do = what, "it hangs or fails", "read the node's log"
			}
			c.warn(f.check+" of "+n.Name, f.says, f.do)
		}
		if dropped := n.Metrics.grown("edgereel_log_dropped_lines_total", "")[""]; dropped > 0 {
			c.warn("log of "+n.Name, fmt.Sprintf("it dropped %.0f lines during this check", dropped), lookAtLog)
		}
	}
}

// files reports the files that a running node could not load again.
func (c *cluster) files() {
	for _, n := range c.nodes {
		if n.Metrics == nil {
			continue
		}
		for _, m := range n.Metrics.after["edgereel_file_unusable"].GetMetric() {
			check := labelOf(m, "setting") + " of " + n.Name
			says, do := "a file is missing or invalid", "correct the file; the node's log has the error"
			if labelOf(m, "cause") == "hangs" {
				says, do = "a file does not respond", "repair the mount that holds it"
			}
			if labelOf(m, "stops_start") == "true" {
				c.fail(check, says+": the node is running, but depends on it at its next start", "do not restart the node; "+do)
			} else {
				c.warn(check, says+": the node would start, but without the feature that needs it", do)
			}
		}
	}
}
