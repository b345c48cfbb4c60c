package cputime

import (
	"os"
	"runtime"
	"testing"
	"time"
)

func TestOf_ThisProcess(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("not known here")
	}
	for deadline := Used() + 100*time.Millisecond; Used() < deadline; {
		continue
	}
	if of, used := Of(os.Getpid()), Used(); of < used/2 || of > used+50*time.Millisecond {
		t.Errorf("%s, the system's own answer is %s", of, used)
	}
	if Of(-1) != 0 {
		t.Error("a process that cannot be has used time")
	}
}
