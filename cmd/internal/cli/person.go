package cli

import (
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/node/registry"
)

// orSubject returns the value of --person, which defaults to the subject of the cluster
// file's token. It returns "" if there is neither.
func (r reachFlags) orSubject(named string) string {
	if named != "" {
		return named
	}
	file, err := clusterfile.Open(r.Cluster)
	if err != nil {
		return ""
	}
	claims, _ := token.Peek(file.OperatorToken) // a malformed token has no subject
	return claims.Subject
}

// markedPerson formats a name, and marks it if no token vouches for it.
func markedPerson(name string, verified bool) string {
	if name == "" || verified {
		return printable(name)
	}
	return printable(name) + " (unverified)"
}

// by returns who took a step of a release.
func (s stepReport) by() string {
	switch {
	case s.PersonVerified:
		return printable(s.Actor)
	case s.Actor == "":
		return markedPerson(s.Person, registry.OfMachine(s.Person))
	}
	return markedPerson(s.Person, false) + ", token " + printable(s.Actor)
}
