package strictraft

import (
	"errors"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var errDisk = errors.New("disk says no")

// settle lets virtual time pass.
func settle(d time.Duration) { <-time.After(d) }
