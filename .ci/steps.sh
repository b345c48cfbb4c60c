# Functions that .ci/run and .ci/long share. Each of them defines the array STEPS and
# the function run_step, and then calls main.

# in_memory puts the tests' temporary files in /dev/shm until the step ends, if the
# machine has plenty of memory. The tests then do not wait for a disk. The compiler, the
# linker and the tests also collect garbage less often.
in_memory() {
	local room limit dir
	room=$(df -k --output=avail /dev/shm 2>/dev/null | tail -n 1) || return 0
	limit=$(cat /sys/fs/cgroup/memory.max 2>/dev/null) || limit=max
	if [ "${room:-0}" -lt $((8 << 20)) ] || [ "$(awk '/^MemAvailable/ {print $2}' /proc/meminfo)" -lt $((12 << 20)) ] ||
		{ [ "$limit" != max ] && [ "$limit" -lt $((16 << 30)) ]; }; then
		return 0
	fi
	export GOGC=300
	dir=$(mktemp -d /dev/shm/edgereel.XXXXXX)
	trap "rm -rf '$dir'" EXIT
	# Tests that run as root start PostgreSQL as another user.
	chmod 711 "$dir"
	# Build output stays on disk because of its size. Some tests execute files that
	# they write, so check that the mount allows it.
	printf '#!/bin/sh\nGOTMPDIR=%s TMPDIR=%s exec "$@"\n' "$dir" "$dir" >"$dir/run"
	chmod +x "$dir/run"
	if "$dir/run" true; then
		export GOFLAGS="$GOFLAGS -exec=$dir/run"
	fi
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
# -cpu 1 keeps the detector from crashing: in Go 1.26, all threads that fire the timers
# of one synctest bubble share one race context (golang/go#78156). The detector finds
# unordered accesses on one thread too. -parallel 1 is needed because two real-time
# clusters on one thread starve each other into elections.
#
# wazero's compiler is slow under the detector, but excluding it with -gcflags causes
# false reports in crypto/ecdsa's cache.
race_test() { go_test -race -cpu 1 -parallel 1 "$@" | grep --line-buffered -vE '^(=== |PASS$| *--- PASS: )'; }

# main runs the named steps, or all of them, and continues after a failure.
main() {
	local chosen=("$@") failed=() name number=0 began status
	if [ "${1:-}" = --list ]; then
		printf '%s\n' "${STEPS[@]}"
		return
	fi
	if [ ${#chosen[@]} -eq 0 ]; then
		chosen=("${STEPS[@]}")
	fi
	for name in "${chosen[@]}"; do
		if [[ " ${STEPS[*]} " != *" $name "* ]]; then
			echo "no step named $name; there are: ${STEPS[*]}" >&2
			exit 2
		fi
	done
	for name in "${chosen[@]}"; do
		number=$((number + 1))
		began=$SECONDS
		echo "== $number/${#chosen[@]} $name"
		# Inside a condition, bash would ignore the errors of the step.
		set +e
		(
			set -e
			run_step "$name"
		) 2>&1
		status=$?
		set -e
		if [ $status -eq 0 ]; then
			echo "-- $name: ok, $((SECONDS - began)) s"
		else
			echo "-- $name: FAILED with $status, $((SECONDS - began)) s"
			failed+=("$name")
		fi
	done
	if [ ${#failed[@]} -gt 0 ]; then
		echo "== FAILED: ${failed[*]}; $SECONDS s in all"
		exit 1
	fi
	echo "== all ${#chosen[@]} steps passed; $SECONDS s in all"
}
