package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// ticksPerSecond is the rate of the clock ticks in which /proc/PID/stat reports CPU
// time. It is 100 on every Linux platform that Go supports.
const ticksPerSecond = 100

// stat holds three values from /proc/PID/stat: the parent's PID, the process's own CPU
// time, and the CPU time of its exited children.
type stat struct {
	parent    int
	own, dead time.Duration
}

func readStat(pid int) (stat, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return stat{}, err
	}
	// The command name may contain spaces and parentheses, so count fields from its
	// end.
	_, rest, found := strings.Cut(string(text), ") ")
	if i := strings.LastIndex(string(text), ") "); found {
		rest = string(text)[i+2:]
	}
	fields := strings.Fields(rest)
	if len(fields) < 15 {
		return stat{}, errors.New("unexpected format of /proc/PID/stat")
	}
	number := func(i int) int64 {
		n, _ := strconv.ParseInt(fields[i], 10, 64)
		return n
	}
	ticks := func(a, b int) time.Duration { return time.Duration(number(a)+number(b)) * time.Second / ticksPerSecond }
	return stat{parent: int(number(1)), own: ticks(11, 12), dead: ticks(13, 14)}, nil
}

// cpuOf returns the total CPU time of running processes.
func cpuOf(processes []*exec.Cmd) (time.Duration, error) {
	var sum time.Duration
	for _, p := range processes {
		s, err := readStat(p.Process.Pid)
		if err != nil {
			return 0, err
		}
		sum += s.own
	}
	return sum, nil
}

// cpuOfFamilies returns the total CPU time of the given processes and their children,
// including children that have exited.
func cpuOfFamilies(pids []int) (time.Duration, error) {
	entries, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		return 0, err
	}
	heads := map[int]bool{}
	for _, pid := range pids {
		heads[pid] = true
	}
	var sum time.Duration
	for _, entry := range entries {
		pid, _ := strconv.Atoi(filepath.Base(entry))
		s, err := readStat(pid)
		if err != nil {
			continue // the process exited, and its time is now in its parent's total
		}
		if heads[pid] {
			sum += s.own + s.dead
		} else if heads[s.parent] {
			sum += s.own
		}
	}
	return sum, nil
}
