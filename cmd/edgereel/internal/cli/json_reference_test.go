package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/internal/reference"
)

const (
	jsonPage = "../../../../docs/cli-json.md"
	jsonHead = `# What scripts can read

With ` + "`--json`" + ` a verb prints exactly one line of JSON on standard output. Progress and errors go to standard error. Every object has ` + "`\"schema\": 1`" + `: within a schema fields may be added; none changes its meaning or goes. This page is written from the code (` + "`go test ./cmd/edgereel/internal/cli -run JSON -update`" + `), and ` + "`cmd/edgereel/testdata/json`" + ` has an example of each format.

Amounts (` + "`…_minor`" + `) are integers in the minor unit of the wallet's currency: 12345 is 123.45 EUR. Use a parser that keeps 64 bits. Identifiers and hashes are lower-case hexadecimal, ` + "`…_ms`" + ` of a moment counts from 1970. Fields without a word beside them are what their name says.

| exit code | meaning |
|---|---|
| 0 | fine |
| 1 | failed: standard error says the effect first, then why, then what to do |
| 2 | usage: nothing was done |
| 10 | a verdict: the question was answered, and the answer is no |
| 11 | ` + "`studio check`, `round verify`" + `: nothing is wrong, and too little is proved |

The effect is one of ` + "`not_applied`, `not_applied_retryable` and `unknown`" + `; [GUARANTEES.md](GUARANTEES.md#effects) says what each means for the money. A command that fails after it has changed the cluster or the files of a node, like a deposit that cannot print its result, says ` + "`unknown`" + `. A session that ` + "`play`" + ` opened without a step counts as no change.
`
)

// jsonOutput is one format: the command that prints it, and the type that it is made of,
// as folder and name. Without a type the text says everything.
type jsonOutput struct{ name, text, folder, kind string }

func jsonOutputs() []jsonOutput {
	const cli, studio, bench = "cmd/edgereel/internal/cli", "cmd/edgereel/internal/studio", "cmd/edgereel/internal/bench"
	return []jsonOutput{
		{"play", "`edgereel play --game ID --rounds N --json`, once at the end. The exit code is 1 where `unknown` is not 0.", cli, "playReport"},
		{"history", "`edgereel play --history FILE` writes one line for each operation, with all its repeats.", "chaos/history", "Record"},
		{"wallet-show", "`edgereel wallet show WALLET --json`.", cli, "walletReport"},
		{"wallet-reverse", "`edgereel wallet reverse`, `deposit` and `withdraw` with `--json`.", cli, "cashReport"},
		{"wallet-transaction", "`edgereel wallet transaction WALLET ID --json`. The exit code is 10 when it was never seen.", cli, "transactionReport"},
		{"wallet-statement", "`edgereel wallet statement WALLET --json`.", cli, "statementReport"},
		{"player-block", "`edgereel player block PLAYER --json`; `player unblock` prints the same.", cli, "playerReport"},
		{"cluster-confirm-clocks", "`edgereel cluster confirm-clocks --json`.", cli, "clocksReport"},
		{"games", "`edgereel games --json`: an array.", cli, "gameReport"},
		{"node-check", "`edgereel node check --config FILE --json`. The exit code is 10 when `ok` is false.", cli, "nodeCheckReport"},
		{"node-wrap", "`edgereel node wrap --config FILE --json`. The exit code is 10 when `ok` is false.", cli, "wrapReport"},
		{"node-reload", "`edgereel node reload --config FILE --json`.", cli, "reloadReport"},
		{"cluster-init", "`edgereel cluster init --plan FILE --out DIR --json`.", cli, "initReport"},
		{"cluster-certificate", "`edgereel cluster certificate --config FILE --authority DIR --json`.", cli, "certificateReport"},
		{"cluster-invite", "`edgereel cluster invite NODE --role ROLE --region REGION --address HOST:PORT --json`.", cli, "inviteReport"},
		{"node-join", "`edgereel node join TOKEN --json`.", cli, "nodeJoinReport"},
		{"cluster-login", "`edgereel cluster login --json`.", cli, "loginReport"},
		{"cluster-use", "`edgereel cluster use --json`.", cli, "useReport"},
		{"cluster-trust", "`edgereel cluster trust --json`.", cli, "trustReport"},
		{"cluster-rotate", "`edgereel cluster rotate KIND --json`.", cli, "rotateReport"},
		{"cluster-revoke", "`edgereel cluster revoke KIND NAME --json`.", cli, "revokeReport"},
		{"cluster-seed-key", "`edgereel cluster seed-key FILE... --json`.", cli, "seedKeyReport"},
		{"cluster-upgrade", "`edgereel cluster upgrade` and `activate` with `--json`.", cli, "upgradeReport"},
		{"cluster-token", "`edgereel cluster token HOLDER --role ROLE --config FILE --json`.", cli, "tokenReport"},
		{"cluster-status", "`edgereel cluster status --json`.", cli, "statusReport"},
		{"doctor", "`edgereel doctor --json`. The exit code is 10 when `ok` is false.", cli, "doctorReport"},
		{"support-bundle", "`edgereel support-bundle --json`.", cli, "bundleReport"},
		{"cluster-members", "`edgereel cluster join` and `decommission` with `--json`.", cli, "membersReport"},
		{"cluster-drain", "`edgereel cluster drain --json`.", cli, "drainReport"},
		{"cluster-keep-copy", "`edgereel cluster keep-copy --json`.", cli, "keepCopyReport"},
		{"cluster-recover", "`edgereel cluster recover --json`.", cli, "recoverReport"},
		{"operator-set", "`edgereel operator set OPERATOR --json`.", cli, "operatorReport"},
		{"round-list", "`edgereel round list --json`.", cli, "roundListReport"},
		{"round-freeze", "`edgereel round freeze WALLET-NUMBER --person NAME --reason TEXT --json`.", cli, "freezeReport"},
		{"round-resolve", "`edgereel round resolve WALLET-NUMBER --as HOW --person NAME --reason TEXT --json`.", cli, "resolveReport"},
		{"ledger-verify", "`edgereel ledger verify [--history FILE] --json`. The exit code is 10 when `ok` is false. Without a history the fields that need one are 0.", "chaos/verify", "Report"},
		{"ledger-round", "`edgereel ledger round WALLET-NUMBER --json`: one round as the journal holds it, for `studio replay`. The exit code is 10 when no journal has it.", "gamelogic/record", "Round"},
		{"studio-init", "`edgereel studio init NAME --lang L --json`.", studio, "InitReport"},
		{"studio-build", "`edgereel studio build [DIR] --json`. The exit code is 10 when `admitted` is false. When nothing was built there is no line.", studio, "BuildReport"},
		{"studio-inspect", "`edgereel studio inspect M.wasm --json`. The exit code is 10 when `admitted` is false.", studio, "InspectReport"},
		{"studio-try", "`edgereel studio try M.wasm --json`: a line for each step. The exit code is 10, and nothing is printed, when `--until` found no round.", studio, "TryReport"},
		{"studio-simulate", "`edgereel studio simulate M.wasm --mode M --json`.", studio, "SimulateReport"},
		{"studio-exact", "`edgereel studio exact M.wasm --mode M --json`. The exit code is 10 when `countable` is false.", studio, "ExactReport"},
		{"studio-check", "`edgereel studio check M.wasm --par par.json --json`. The exit code is 10 when `verdict` is `fail`, 11 when it is `unproved`. `edgereel studio report GAME@VERSION --json` prints what a push stored. There is no time and no host in it: the same module, sheet and flags give the same bytes.", "gamelogic/gate", "Report"},
		{"studio-import-stake-engine", "`edgereel studio import stake-engine DIR --id ID --json`.", studio, "ImportReport"},
		{"studio-replay", "`edgereel studio replay --module M.wasm --record round.json --json`. The exit code is 10 when `same` is false. `edgereel round verify` prints the same; its exit code is 0 only when `seed_first` is true as well, and 11 where nothing shows the order.", studio, "ReplayReport"},
		{"studio-push", "`edgereel studio push M.wasm --par par.json --json`, once the check has ended; the exit code is 10 when it failed. `approve`, `canary`, `promote`, `rollback` and `retire` print the same.", cli, "releaseReport"},
		{"studio-release", "`edgereel studio release GAME@VERSION --json`: as [studio-push](#studio-push), with `shards`.", "", ""},
		{"studio-releases", "`edgereel studio releases [GAME] --json`: an array of what [studio-push](#studio-push) prints, without `shards`.", "", ""},
		{"studio-keys", "`edgereel studio keys list --json`: an array. `keys add` and `keys revoke` print one element of it.", cli, "studioReport"},
		{"studio-keys-new", "`edgereel studio keys new --out FILE --json`.", studio, "KeysNewReport"},
		{"bench-consensus", "`edgereel bench consensus --json`. A ledger that is not what was acknowledged is an error and prints nothing, here and below.", "chaos/trio", "ConsensusReport"},
		{"bench-wallets", "`edgereel bench wallets --json`.", "chaos/trio", "WalletsReport"},
		{"bench-spins", "`edgereel bench spins --json`.", bench, "SpinsReport"},
		{"bench-failover", "`edgereel bench failover --json`.", bench, "FailoverReport"},
		{"bench-wasm", "`edgereel bench wasm --json`. Times are processor time.", bench, "Report"},
		{"chaos-run", "`edgereel-chaos run`, `live` and `verify` with `--json` print `result.json` of the run's folder. `exit_code` is 0 `pass`, 10 `money_broken`, 11 `slo_missed`, 12 `no_steady_state` or 13 `aborted`.", "chaos/experiment", "Result"},
		{"chaos-live", "`edgereel-chaos live SCENARIO --json` without `--confirm`: what would be done.", "chaos/experiment", "Rehearsal"},
		{"chaos-suite", "`edgereel-chaos suite`, and `verify` of its folder, print `suite.json`.", "chaos/suite", "Result"},
		{"chaos-sim", "`edgereel-chaos sim --json`: a line for each piece ([below](#chaos-sim-piece)), then this one for all.", "cmd/edgereel-chaos/internal/cli", "simTotal"},
		{"chaos-sim-piece", "One piece of `edgereel-chaos sim --json`.", "cmd/edgereel-chaos/internal/cli", "simPiece"},
		{"chaos-mutants", "`edgereel-chaos mutants --json`. The exit code is 10 when `ok` is false.", "cmd/edgereel-chaos/internal/cli", "huntReport"},
	}
}

// TestJSON_Reference keeps docs/cli-json.md with the code.
func TestJSON_Reference(t *testing.T) {
	table := reference.Table{
		Root: "../../../..", Module: "github.com/edgereel/edgereel", Tag: "json", Leave: map[string]bool{"schema": true},
		Elsewhere: map[string]bool{"gamelogic.Manifest": true}, // abi.md has it
	}
	var page strings.Builder
	page.WriteString(jsonHead)
	for _, o := range jsonOutputs() {
		fmt.Fprintf(&page, "\n## %s\n\n%s\n", o.name, o.text)
		if o.kind == "" {
			continue
		}
		rows, err := table.Fields(o.folder, o.kind)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintf(&page, "\n| field | |\n|---|---|\n%s", rows)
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
		t.Errorf("%s is not what the code says: go test ./cmd/edgereel/internal/cli -run JSON -update", jsonPage)
	}
}
