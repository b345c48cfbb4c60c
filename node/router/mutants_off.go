//go:build !mutants

package router

import "github.com/edgereel/edgereel/node/leader"

// mutantDoubleSettlement is a deliberate bug that the chaos suite must detect. It is a
// variable only in builds with the tag mutants.
const mutantDoubleSettlement = false

func mutantAnew(call leader.Call) leader.Call { return call }
