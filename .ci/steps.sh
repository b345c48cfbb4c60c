# Functions that .ci/run and .ci/long share. Each of them defines the array STEPS and
# the function run_step, and then calls main.

# A missing tool fails a test instead of skipping it. With -trimpath, all clones share one
# build cache. The linter runs the analyzers that "go test" would repeat. Nothing here reads
# debug information, which takes a fifth of the compiler's time.
export CI=true EDGEREEL_TOOLCHAINS=required GOTOOLCHAIN=local GOFLAGS="${GOFLAGS:--buildvcs=false} -trimpath -vet=off -gcflags=all=-dwarf=false"
# Releases are built without cgo. With it, most packages would be compiled a second time.
export CGO_ENABLED=0

# .ci/run runs the race detector on these directories and on these tests of consensus, which
# are the path of a request and a node's background work. .ci/long covers the rest.
RACE_DIRECTORIES='client|node/(gateway|leader|router|brands|jackpots|seamless|peers|feed|history|trust|(gateway|feed|cluster|recovery)/.*|backup/(fence|shipper)|history/retention|mesh/(clustertime|links|meshcall|relay)|releases/(alarms|catalog|checks|demo|draws|gamesite|review)|shards/datadir|telemetry/spans|trust/(access|digests|identity|staff))|transport/(play|raftnet)'
# These take many minutes under the detector, so .ci/run tests them without it.
RACE_SLOW='node/(backup/shipper|cluster/rebalance)'
RACE_CONSENSUS_TESTS='^Test(Pipeline|WalletQueues|Machine|Guard)_'

# A step that this host cannot run prints the reason and returns this status.
SKIPPED=77

# packages DIRECTORIES [EXCEPT] prints the root module's packages that have tests and whose
# directories match the first regular expression but not the second.
packages() {
	go list -f '{{if or .TestGoFiles .XTestGoFiles}}.{{slice .ImportPath (len .Module.Path)}}{{end}}' ./... |
		grep -xE "\./($1)" | grep -vxE "\./(${2:-})"
}

# readme_test_command prints the command with which the README runs the tests.
readme_test_command() {
	awk '/^<!-- test-command -->/ {found = 1; next}
		found && /^```/ {if (inside) exit; inside = 1; next}
		inside {print}' README.md | grep . || { echo "README.md has no code block after <!-- test-command -->" >&2 && return 1; }
}

# run_installer COMMAND... first waits for the installers of other runs, because apt and npm
# fail if two install at once. A server that the command starts does not inherit the lock.
run_installer() {
	local cache=${XDG_CACHE_HOME:-$HOME/.cache}/edgereel
	mkdir -p "$cache"
	flock --close "$cache/install.lock" "$@"
}

install_toolchains() {
	run_installer sdk/install.sh all
	run_installer sdk/install.sh newest client
	run_installer deploy/prometheus/install.sh
	run_installer deploy/vault/install.sh
	run_installer testkit/servers/install.sh
	run_installer testkit/binaries/install.sh
	run_installer deploy/helm/install.sh
	run_installer deploy/image/install.sh
}

# has_spare_memory succeeds if the machine has memory to trade for time.
has_spare_memory() {
	local limit
	limit=$(cat /sys/fs/cgroup/memory.max 2>/dev/null) || limit=max
	[ -r /proc/meminfo ] && [ "$(awk '/^MemAvailable/ {print $2}' /proc/meminfo)" -ge $((12 << 20)) ] &&
		{ [ "$limit" = max ] || [ "$limit" -ge $((16 << 30)) ]; }
}

# collect_less makes Go programs, including the compiler, collect garbage less often until the step ends.
collect_less() { ! has_spare_memory || export GOGC=300; }

# in_memory NAME is collect_less, and also puts temporary files in /dev/shm, so that the tests
# do not wait for a disk. Steps that can run at the same time need different names.
in_memory() {
	local room dir
	collect_less
	room=$(df -k --output=avail /dev/shm 2>/dev/null | tail -n 1) || return 0
	has_spare_memory && [ "${room:-0}" -ge $((8 << 20)) ] || return 0
	# TMPDIR is an input of most tests, so a random name would defeat the test cache. So would
	# setting it through "go test -exec", which turns the cache off.
	dir=/dev/shm/edgereel.$(echo "$UID $PWD $1" | sha256sum | cut -c 1-6)
	mkdir -p "$dir" && [ -O "$dir" ] && [ ! -L "$dir" ] || return 0
	trap "rm -rf '$dir'" EXIT
	# Tests that run as root start PostgreSQL as another user.
	chmod 711 "$dir"
	# The test binaries run from there, so check that the mount allows it.
	echo '#!/bin/sh' >"$dir/probe"
	chmod +x "$dir/probe"
	if "$dir/probe" 2>/dev/null; then
		export TMPDIR=$dir GOTMPDIR=$dir
	fi
}

# hash_files PATHSPEC... prints the names and hashes of the matching files that git does not ignore.
hash_files() {
	git ls-files -z --cached --others --exclude-standard -- "$@" | sort -zu |
		while IFS= read -rd '' file; do [ ! -f "$file" ] || printf '%s\0' "$file"; done | xargs -0 -r sha256sum --
}

# cached INPUTS COMMAND... is for checks that Go's test cache does not cover. It skips the command if
# it has passed in this clone with the same scripts and the same output of the function INPUTS.
cached() {
	local before record
	before=$("$1" && hash_files .ci)
	record=$(git rev-parse --git-path "edgereel-passed-$1")
	if [[ $GOFLAGS != *-count=* && -f $record && $(<"$record") == "$* $before" ]]; then
		echo "ok (cached)"
		return
	fi
	rm -f "$record"
	"${@:2}"
	[ "$("$1" && hash_files .ci)" != "$before" ] || echo "$* $before" >"$record"
}

# go_test runs "go test -v" and also fails if no test passed, which happens when
# -run matches nothing or when every test is skipped.
go_test() {
	# Debian's awk would buffer the output and hide the progress.
	go test -v "$@" | {
		passed=
		while IFS= read -r line; do
			printf '%s\n' "$line"
			[[ $line != *'--- PASS: '* ]] || passed=1
		done
		[ -n "$passed" ] || { echo "no test passed" && exit 1; }
	}
}

# race_test runs tests under the race detector.
#
# -parallel 1 is needed because two real-time clusters under the detector starve each other
# into elections.
#
# wazero's compiler is slow under the detector, but excluding it with -gcflags causes
# false reports in crypto/ecdsa's cache.
race_test() { CGO_ENABLED=1 go_test -race -parallel 1 "$@" | grep --line-buffered -vE '^(=== |PASS$| *--- PASS: )'; }

# simulate KIND SECONDS SEED DIRECTORY runs simulations of one kind, with seeds derived from SEED,
# until they have used SECONDS of CPU time. A busy machine therefore tests as much as an
# idle one. A simulation that fails prints the command that repeats it.
simulate() {
	local flags scratch=$4 seed=$3 failed=0
	trap 'exit 130' INT TERM # a background job would otherwise ignore Ctrl-C
	case $1 in
	nodes) flags=(--virtual 40m) ;;
	shards) flags=(--stack shards --virtual 20m) ;;
	runs) flags=(--stack shards --runs 100 --virtual 8s) ;;
	esac
	while [ $failed = 0 ]; do
		"$scratch/edgereel-chaos" sim --json --parallel 1 --seed "$seed" "${flags[@]}" >>"$scratch/$1.json" || failed=1
		awk -F '"cpu_s":' -v budget="$2" '/"stack":/ {spent += $2} END {exit spent >= budget}' "$scratch/$1.json" || break
		seed=$((seed + 539)) # the bits from 3 up select the layout, the links and the workload
	done
	.ci/simulated "$1" "$scratch/$1.json" && return $failed
}

# simulations SECONDS SEED runs every kind of simulation at the same time.
simulations() {
	local scratch kind pid pids=() failed=0
	scratch=$(mktemp -d)
	trap "rm -rf '$scratch'" EXIT
	trap 'wait; exit 130' INT TERM
	go build -o "$scratch/" ./cmd/edgereel-chaos
	for kind in nodes shards runs; do
		simulate $kind "$@" "$scratch" &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do
		wait "$pid" || failed=1
	done
	return $failed
}

# progress_file prints the name of the file that lists the steps which have passed. The
# name depends on the source, the settings and the arguments, so that a result is never
# taken for that of another run.
progress_file() {
	local key
	key=$({
		echo "$@" "${GOFLAGS:-}"
		env | { grep '^EDGEREEL_' || true; } | sort
		git rev-parse 'HEAD^{tree}'
		git diff --binary HEAD
		git ls-files -z --others --exclude-standard | xargs -0 -r sha256sum --
	} | sha256sum)
	git rev-parse --git-path "edgereel-steps-${key:0:16}"
}

# print_results prints a line for each of main's steps.
print_results() {
	local name
	echo "== results"
	for name in "${chosen[@]}"; do
		printf '   %-20s %s\n' "$name" "${results[$name]:-not run}"
	done
}

# print_failures repeats the failed tests of a step's output with their first messages, because
# nodes' logs and later steps bury them.
print_failures() {
	grep -vE '^ *(\{"time"|=== |--- (PASS|SKIP))' "$1" | { grep -E -A 4 '^ *--- FAIL|^panic: |^WARNING: DATA RACE' || true; } |
		cut -c 1-300 | sed -n 1,40p
}

# exit_interrupted ends main with the results so far.
exit_interrupted() {
	rm -f "$output"
	print_results
	echo "== interrupted${RESUME:+; repeat the command to continue}"
	exit 130
}

# main runs the named steps, or all of them, and continues after a failure. If RESUME is
# set, it skips the steps that passed in an interrupted or failed run of the same command.
# If EDGEREEL_SUMMARY names a file, it also appends the failed tests and the results to it.
main() {
	export -n EDGEREEL_SUMMARY # tests call these scripts too
	local chosen=() failed=() skipped=() name number=0 began status seconds fresh= progress=/dev/null output= failures= interrupted=
	local -A results=()
	for name in "$@"; do
		case $name in
		--list) printf '%s\n' "${STEPS[@]}" && return ;;
		-h | --help) sed -n '1d; /^#/!q; s/^# \?//p' ".ci/${0##*/}" && return ;;
		--fresh) fresh=1 ;;
		*)
			if [[ " ${STEPS[*]} " != *" $name "* ]]; then
				echo "no step named $name; there are: ${STEPS[*]}" >&2
				exit 2
			fi
			chosen+=("$name")
			;;
		esac
	done
	if [ ${#chosen[@]} -eq 0 ]; then
		chosen=("${STEPS[@]}")
	fi
	if [ -n "${RESUME:-}" ]; then
		progress=$(progress_file "${chosen[@]}")
		[ -z "$fresh" ] || rm -f "$progress"
		touch "$progress"
	fi
	while read -r name seconds; do
		results[$name]="ok, $seconds s, in an earlier run"
	done <"$progress"
	trap exit_interrupted INT TERM
	for name in "${chosen[@]}"; do
		number=$((number + 1))
		began=$SECONDS
		echo "== $number/${#chosen[@]} $name"
		if [ -z "${results[$name]:-}" ]; then
			results[$name]=interrupted
			# Inside a condition, bash would ignore the errors of the step.
			set +e
			output=$(command mktemp)
			# Bash can run a trap between the forks of a pipeline. To exit there would leave the step running.
			trap 'interrupted=1' INT TERM
			(
				set -e
				run_step "$name"
			) 2>&1 | (trap '' INT TERM && exec tee "$output")
			status=${PIPESTATUS[0]}
			trap exit_interrupted INT TERM
			[ -z "$interrupted" ] || exit_interrupted
			set -e
			seconds=$((SECONDS - began))
			if [ $status -eq 0 ]; then
				results[$name]="ok, $seconds s"
				# After an edit, the result says nothing about the source that the run began with.
				if [ -n "${RESUME:-}" ] && [ "$(progress_file "${chosen[@]}")" = "$progress" ]; then
					echo "$name $seconds" >>"$progress"
				fi
			elif [ $status -eq $SKIPPED ]; then
				results[$name]="SKIPPED: $(tail -n 1 "$output")"
				skipped+=("$name")
				# GitHub shows a job that exits with 0 as passed.
				[ -z "${GITHUB_ACTIONS:-}" ] || echo "::warning title=$name examined nothing::${results[$name]}"
			else
				results[$name]="FAILED with $status, $seconds s"
				failed+=("$name")
				failures+=$(print_failures "$output")$'\n'
			fi
			rm "$output"
		fi
		echo "-- $name: ${results[$name]}"
	done
	{
		[[ $failures != *[![:space:]]* ]] || printf '== failed tests\n%s' "$failures"
		print_results
	} | tee -a "${EDGEREEL_SUMMARY:-/dev/null}"
	if [ ${#failed[@]} -gt 0 ]; then
		echo "== FAILED: ${failed[*]}; $SECONDS s in all"
		exit 1
	fi
	[ -z "${RESUME:-}" ] || rm "$progress"
	if [ ${#skipped[@]} -gt 0 ]; then
		echo "== SKIPPED: ${skipped[*]}; $((${#chosen[@]} - ${#skipped[@]})) of ${#chosen[@]} steps passed; $SECONDS s in all"
		return
	fi
	echo "== all ${#chosen[@]} steps passed; $SECONDS s in all"
}
