package registry

// What tests of the package look at alone.
var (
	CheckPerson   = checkPerson
	Tidy          = tidy
	ChangedReturn = changedReturn
	AsRecorded    = (*State).asRecorded
)
