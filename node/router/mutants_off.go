//go:build !mutants

package router

import (
	"context"

	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/node/leader"
)

// These flags guard deliberate bugs, which a normal build compiles out. See package chaos/sim/mutants.
const (
	mutantDoubleSettlement = false
	mutantStaleRead        = false
	mutantFalseRefusal     = false
)

func mutantLeaderless(context.Context, Local, leader.Call, proto.Message) error { return nil }

func mutantAnew(call leader.Call) leader.Call { return call }
