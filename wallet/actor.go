package wallet

import "strings"

// Prefixes of Meta.Actor. The leader derives the actor from the verified token, so a
// request cannot choose it.
const (
	sharedTokenPrefix   = "token:"
	personalTokenPrefix = "person:"
)

// TokenActor returns the Meta.Actor of a request with a staff or operator token. subject
// is empty unless the token is personal.
func TokenActor(operator, subject string) string {
	if subject == "" {
		return sharedTokenPrefix + operator
	}
	return personalTokenPrefix + operator + "/" + subject
}

// MetaOf returns who requested op, and why.
func MetaOf(op Op) Meta { return op.meta() }

func (m *Meta) meta() Meta { return *m }

// Holder returns the holder of the token that requested the operation, or "" if Actor
// names none. For the leader's own expiry operations, it returns ExpiryActor.
func (m Meta) Holder() string {
	if m.Actor == ExpiryActor {
		return ExpiryActor
	}
	for _, prefix := range []string{sharedTokenPrefix, personalTokenPrefix} {
		if holder, ok := strings.CutPrefix(m.Actor, prefix); ok {
			return holder
		}
	}
	return ""
}

// TokenOperator returns the operator whose token requested the operation, or "" if Actor names none.
func (m Meta) TokenOperator() string {
	if operator, isShared := strings.CutPrefix(m.Actor, sharedTokenPrefix); isShared {
		return operator
	}
	if !m.isPersonal() {
		return ""
	}
	operator, _, _ := strings.CutLast(m.Holder(), "/")
	return operator
}

func (m Meta) isPersonal() bool { return strings.HasPrefix(m.Actor, personalTokenPrefix) }

// RequestedBy reports whether the operation was requested with person's personal token.
func (m Meta) RequestedBy(person string) bool {
	return m.isPersonal() && m.Actor[strings.LastIndexByte(m.Actor, '/')+1:] == person
}
