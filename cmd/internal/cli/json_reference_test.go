package cli

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/reference"
)

const (
	jsonPage = "../../../docs/cli-json.md"
	jsonHead = `# JSON output and exit codes

With ` + "`--json`" + `, a command prints one line of JSON on standard output, unless its section says otherwise. Progress and errors go to standard error. Every object has ` + "`\"schema\": 1`" + `. Within a schema version, fields may be added, but no field is removed or changes its meaning. This page is generated from the code (` + "`go test ./cmd/internal/cli -run JSON -update`" + `), and ` + "`cmd/edgereel/testdata/json`" + ` has examples.

Amounts (` + "`…_minor`" + `) are integers in the minor unit of the wallet's currency: 12345 is 123.45 EUR. Use a parser that preserves 64-bit integers. Identifiers and hashes are lower-case hexadecimal. Timestamps (` + "`…_ms`" + `) are milliseconds since the Unix epoch.

Each heading names a command or a format. The fields of a nested object are indented, and ` + "`[]`" + ` marks a list of objects. Self-explanatory fields have no description, and related fields may share one.

| exit code | meaning |
|---|---|
| 0 | Success. |
| 1 | Failure. Standard error states the effect, then the cause, then what to do. |
| 2 | Usage error. Nothing was done. |
| 10 | A check ran and its result is negative, for example when ` + "`ok`" + ` is false. Or a protection is stored, but has not reached everybody. |
| 11 | ` + "`studio check`, `round verify`, `ledger verify`, `ledger watch`" + `: the check found no error, but is inconclusive. |
| 12 | ` + "`round verify`, `studio replay`" + `: the round cannot be verified yet, because its seed is still sealed. |

The effect is one of ` + "`not_applied`, `not_applied_retryable` and `unknown`" + `; the [casino guide](casino/guide.md#what-to-do-when-a-call-fails) explains how to handle each. If a command fails after it has changed the cluster or a node's files (for example, a deposit that cannot print its result), the effect is ` + "`unknown`" + `. A session that ` + "`play`" + ` opened but never played does not count as a change.
`
)

// jsonOutput is one format: its verb or name, what else there is to say, and the type that
// it is made of, as folder and name. Without a type the text says everything.
type jsonOutput struct{ name, text, folder, kind string }

func jsonOutputs() []jsonOutput {
	const cli, studio, bench = "cmd/internal/cli", "cmd/internal/studio", "cmd/internal/bench"
	return []jsonOutput{
		{"play", "Printed once, at the end. The exit code is 1 if `unknown` is not 0 or a round was not played.", cli, "playReport"},
		{"history", "`edgereel play --history FILE` writes one line for each operation, covering all its retries.", "audit/history", "Record"},
		{"wallet show", "", cli, "walletReport"},
		{"wallet-reverse", "`edgereel wallet reverse`, `deposit`, `withdraw`, `chargeback` and `correct` with `--json`.", cli, "cashReport"},
		{"wallet rebook", "", cli, "rebookReport"},
		{"wallet transaction", "The exit code is 10 if the transaction was never seen.", cli, "transactionReport"},
		{"wallet statement", "", cli, "statementReport"},
		{"wallet free-rounds grant", "`cancel` prints the same. The exit code is 10 if `failed` or `not_sent` is not 0.", cli, "campaignReport"},
		{"wallet free-rounds list", "", cli, "grantsReport"},
		{"player launch", "", cli, "launchReport"},
		{"player block", "`player unblock` prints the same.", cli, "playerReport"},
		{"player erase", "", cli, "eraseReport"},
		{"player sign-out", "", cli, "signOutReport"},
		{"player blocks", "", cli, "blocksReport"},
		{"player import-exclusions", "", cli, "exclusionReport"},
		{"wallet limits", "", cli, "playerLimitsReport"},
		{"cluster confirm-clocks", "", cli, "clocksReport"},
		{"cluster throttled", "The exit code is 1 if `failed` is not empty, and 10 if the target of `--lift` is not blocked.", cli, "trafficBlocksReport"},
		{"games", "An array.", cli, "gameReport"},
		{"node check", "", cli, "nodeCheckReport"},
		{"node wrap", "", cli, "wrapReport"},
		{"node reload", "", cli, "reloadReport"},
		{"cluster init", "", cli, "initReport"},
		{"cluster certificate", "", cli, "certificateReport"},
		{"cluster invite", "", cli, "inviteReport"},
		{"cluster rebalance", "", cli, "rebalanceReport"},
		{"node join", "", cli, "nodeJoinReport"},
		{"cluster login", "", cli, "loginReport"},
		{"cluster use", "", cli, "useReport"},
		{"cluster trust", "", cli, "trustReport"},
		{"cluster rotate", "", cli, "rotateReport"},
		{"cluster revoke", "", cli, "revokeReport"},
		{"cluster tokens", "", cli, "tokensReport"},
		{"cluster approvals", "", cli, "approvalsReport"},
		{"cluster audit-log", "", cli, "auditLogReport"},
		{"wallet approve", "", cli, "approvalReport"},
		{"cluster seed-key", "", cli, "seedKeyReport"},
		{"cluster-upgrade", "`edgereel cluster upgrade` and `activate` with `--json`.", cli, "upgradeReport"},
		{"cluster issue-token", "", cli, "tokenReport"},
		{"cluster status", "", cli, "statusReport"},
		{"doctor", "", cli, "doctorReport"},
		{"support-bundle", "", cli, "bundleReport"},
		{"cluster-members", "`edgereel cluster join` and `decommission` with `--json`.", cli, "membersReport"},
		{"cluster drain", "", cli, "drainReport"},
		{"backup keygen", "", cli, "backupKeyReport"},
		{"backup status", "`backup now` prints the same.", cli, "backupStatusReport"},
		{"backup list", "", cli, "backupListReport"},
		{"cluster keep-copy", "", cli, "keepCopyReport"},
		{"cluster recover", "", cli, "recoverReport"},
		{"backup verify", "The exit code is 10 when `ok` is false.", "node/backup/restore", "Verification"},
		{"backup declare", "", cli, "declareReport"},
		{"backup history", "", "node/backup/restore", "History"},
		{"backup restore", "", cli, "restoreReport"},
		{"backup drill", "The exit code is 10 when `ok` is false.", "cmd/internal/drill", "Report"},
		{"operator set", "`operator create`, `operator catalogue set` and `operator catalogue remove` print the same.", cli, "operatorReport"},
		{"operator list", "`operator show` prints the same, with one operator.", cli, "brandsReport"},
		{"operator catalogue show", "`operator catalogue set` accepts this output.", "node/brands/brandfile", "Catalogue"},
		{"operator jackpots list", "", cli, "potsReport"},
		{"operator jackpots adjust", "", cli, "potAdjustmentReport"},
		{"operator access", "", cli, "accessReport"},
		{"operator outbox", "", cli, "outboxReport"},
		{"operator settle", "", cli, "settleReport"},
		{"operator test-wallet", "The exit code is 10 when `ok` is false.", cli, "walletCheckReport"},
		{"operator reconcile", "The exit code is 10 if there are differences, or else 11 if `incomplete` is not empty.", "node/seamless/reconcile", "Report"},
		{"round list", "", cli, "roundListReport"},
		{"round freeze", "", cli, "freezeReport"},
		{"round reveal", "", cli, "revealReport"},
		{"round resolve", "", cli, "resolveReport"},
		{"ledger watch", "The exit code is 10 if a shard's status is `rewritten`, or else 11 when `ok` is false.", "audit/watch", "Report"},
		{"round-proof", "`edgereel ledger export-round --proof` prints it, and the play page saves it; see [Proofs](data/proofs.md).", "audit/roundproof", "File"},
		{"ledger follow", "One line for each event, with or without `--json`.", cli, "followLine"},
		{"analytics status", "The exit code is 10 when `ok` is false.", "analytics", "Status"},
		{"analytics webhooks", "The exit code is 10 when `ok` is false.", cli, "webhooksReport"},
		{"analytics deliveries", "", cli, "deliveriesReport"},
		{"analytics redeliver", "", cli, "redeliverReport"},
		{"analytics replay", "One line for each shard that moves.", cli, "webhookReplayReport"},
		{"analytics resume", "", cli, "resumeReport"},
		{"report", "Each `edgereel report` command prints [its response](data/reports.md#the-reports) with all fields, and with integers as numbers. `transactions` and `round` print a line for each page. With `--final`, the exit code is 11 if the report is provisional or incomplete.", "", ""},
		{"ledger retention show", "", cli, "retentionReport"},
		{"ledger retention set", "`ledger retention release` prints the same.", cli, "approvalOutcome"},
		{"ledger retention hold", "", cli, "placedHoldReport"},
		{"ledger write-off", "", cli, "writeOffReport"},
		{"ledger verify", "Without `--history`, the fields that depend on it are 0.", "audit/verify", "Report"},
		{"ledger export-round", "One round as recorded in the journal, for `round verify`. The exit code is 10 when no journal has it.", "gamelogic/record", "Round"},
		{"studio init", "", studio, "InitReport"},
		{"studio build", "The exit code is 10 when `admitted` is false. If the build fails, no JSON is printed.", studio, "BuildReport"},
		{"studio tune", "The exit code is 10 when `missed` is not empty.", studio, "TuneReport"},
		{"studio inspect", "The exit code is 10 when `admitted` is false.", studio, "InspectReport"},
		{"studio try", "A line for each step. The exit code is 10, and nothing is printed, when `--until` found no round.", studio, "TryReport"},
		{"studio simulate", "", studio, "SimulateReport"},
		{"failed round", "`studio simulate` and `studio exact` print this instead of their report if a round fails. The exit code is 1.", studio, "FailedRoundReport"},
		{"studio exact", "The exit code is 10 when `countable` is false.", studio, "ExactReport"},
		{"studio check", "The exit code is 10 when `verdict` is `fail`, 11 when it is `unproved`. `edgereel studio report GAME@VERSION --json` prints what a push stored. The report contains no timestamp or host name, so the same module, PAR sheet and flags produce the same bytes.", "gamelogic/gate", "Report"},
		{"studio import stake-engine", "", studio, "ImportReport"},
		{"studio replay", "The exit code is 11 when `seed_discarded` is true, or else 12 when `sealed` is true, or else 10 when `same` is false. `edgereel round verify` prints the same, but its exit code follows the [`verdict`](data/proofs.md#verdicts).", studio, "ReplayReport"},
		{"studio push", "Printed when the checks finish. The exit code is 10 if they failed. `approve`, `canary`, `promote`, `rollback` and `retire` print the same.", cli, "releaseReport"},
		{"studio show", "As [studio push](#studio-push), with `shards`.", "", ""},
		{"studio releases", "An array of what [studio push](#studio-push) prints, without `shards`.", "", ""},
		{"studio halt", "`studio resume` prints the same.", cli, "haltReport"},
		{"studio-keys", "`edgereel studio keys list --json`: an array. `keys add` and `keys revoke` print one element of it.", cli, "studioReport"},
		{"studio keys new", "", studio, "KeysNewReport"},
		{"bench suite", "`--save` writes the same JSON.", "cmd/internal/bench/benchsuite", "Report"},
		{"bench consensus", "Each cluster benchmark fails and prints no JSON if the ledger does not match the acknowledged operations.", "chaos/trio", "ConsensusReport"},
		{"bench capacity", "", bench, "CapacityReport"},
		{"bench wallets", "", "chaos/trio", "WalletsReport"},
		{"bench backup", "", bench, "BackupReport"},
		{"bench analytics", "", bench, "AnalyticsReport"},
		{"bench spins", "", bench, "SpinsReport"},
		{"bench overload", "", bench, "OverloadReport"},
		{"bench seamless", "", bench, "SeamlessReport"},
		{"bench failover", "", bench, "FailoverReport"},
		{"bench-failover-clients", "`edgereel bench failover --own-clients --json`.", bench, "ClientsReport"},
		{"bench idle", "", bench, "IdleReport"},
		{"bench wasm", "Times are CPU time.", bench, "Report"},
		{"chaos-run", "`edgereel-chaos run`, `live` and `verify` with `--json` print `result.json` from the run's directory. [Each verdict has its `exit_code`](../cmd/edgereel-chaos/README.md#kill-the-leader-five-times).", "chaos/experiment", "Result"},
		{"chaos-live", "`edgereel-chaos live SCENARIO --json` without `--confirm` prints the planned actions.", "chaos/experiment", "Rehearsal"},
		{"chaos-suite", "`edgereel-chaos suite`, and `verify` on its directory, print `suite.json`.", "chaos/experiment/suite", "Result"},
		{"chaos-sim", "`edgereel-chaos sim --json`: a line for each piece ([below](#chaos-sim-piece)), then this line with the totals.", "cmd/internal/chaoscli", "simTotal"},
		{"chaos-sim-piece", "One piece of `edgereel-chaos sim --json`.", "cmd/internal/chaoscli", "simPiece"},
		{"chaos-mutants", "`edgereel-chaos mutants --json`.", "cmd/internal/chaoscli", "huntReport"},
	}
}

// TestJSON_Reference keeps docs/cli-json.md with the code.
func TestJSON_Reference(t *testing.T) {
	list := reference.List{
		Root: "../../..", Module: "github.com/edgereel/edgereel", Tag: "json", Leave: map[string]bool{"schema": true},
		Elsewhere: map[string]bool{"gamelogic.Manifest": true}, // abi.md has it
	}
	var page strings.Builder
	page.WriteString(jsonHead)
	for _, o := range jsonOutputs() {
		fmt.Fprintf(&page, "\n## %s\n", o.name)
		if o.text != "" {
			fmt.Fprintf(&page, "\n%s\n", o.text)
		}
		if o.kind == "" {
			continue
		}
		fields, err := list.Fields(o.name, o.folder, o.kind)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&page, "\n%s", fields)
	}
	got := page.String()
	if *update {
		if err := os.WriteFile(jsonPage, []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(jsonPage)
	if err != nil {
		t.Fatal(err)
	}
	if string(want) != got {
		t.Errorf("%s is not what the code says: go test ./cmd/internal/cli -run JSON -update", jsonPage)
	}
}

var (
	fieldInPage = regexp.MustCompile("`([\\w\\[\\]]+)`")
	fieldsAsIn  = regexp.MustCompile("fields as in `([^`]+)`(?: of .*\\(#(.+)\\))?$")
	otherFormat = regexp.MustCompile(`\]\(#([\w-]+)\)`)
)

// listedFields gives the path of each field that a section of the page lists. It follows
// the section's pointers to other objects and formats.
func listedFields(document, anchor string) map[string]bool {
	var section string
	for s := range strings.SplitSeq(document, "\n## ") {
		if heading, text, _ := strings.Cut(s, "\n"); strings.ReplaceAll(heading, " ", "-") == anchor {
			section = text
		}
	}
	if other := otherFormat.FindStringSubmatch(section); other != nil && !strings.Contains(section, "\n- ") {
		return listedFields(document, other[1])
	}
	listed := map[string]bool{}
	parents := []string{""} // by depth
	for line := range strings.SplitSeq(section, "\n") {
		indent, item, found := strings.Cut(line, "- ")
		names := fieldInPage.FindAllStringSubmatch(item, -1)
		if !found || strings.TrimSpace(indent) != "" || names == nil {
			continue
		}
		parents = parents[:len(indent)/2+1]
		before := parents[len(parents)-1]
		for _, name := range names {
			listed[before+name[1]] = true
		}
		own := before + names[0][1] + "."
		parents = append(parents, own)
		if as := fieldsAsIn.FindStringSubmatch(item); as != nil {
			from := listed
			if as[2] != "" {
				from = listedFields(document, as[2])
			}
			for path := range from {
				if inner, below := strings.CutPrefix(path, as[1]+"."); below {
					listed[own+inner] = true
				}
			}
		}
	}
	return listed
}
