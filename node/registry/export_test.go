package registry

import "github.com/edgereel/edgereel/internal/person"

// What tests of the package look at alone.
var (
	CheckPerson   = checkPerson
	Tidy          = person.Tidy
	ForLearner    = (*State).forLearner
	ChangedReturn = changedReturn
	AsRecorded    = (*State).asRecorded
)
