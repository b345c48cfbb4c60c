// Package killedlog keeps the Raft library of a killed node from crashing a whole simulation. The
// node's goroutines run until it is closed, although its log can no longer be read.
package killedlog

import (
	"runtime"

	"github.com/hashicorp/raft"
)

// applier is the function of the library that panics if it cannot read a committed entry.
const applier = "github.com/hashicorp/raft.(*Raft).processLogs"

// GetLog reads an entry. If that fails after killed was closed, the applier gets an entry without
// effect. Every other caller gets the error, because it might copy the entry, as a backup does.
func GetLog(log raft.LogStore, killed <-chan struct{}, index uint64, entry *raft.Log) error {
	err := log.GetLog(index, entry)
	if err == nil {
		return nil
	}
	select {
	case <-killed:
		if isCalledBy(applier) {
			*entry = raft.Log{Index: index, Type: raft.LogNoop}
			return nil
		}
	default:
	}
	return err
}

func isCalledBy(function string) bool {
	var callers [32]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers[:])])
	for {
		if frame, more := frames.Next(); frame.Function == function || !more {
			return frame.Function == function
		}
	}
}
