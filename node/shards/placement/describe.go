package placement

import (
	"fmt"
	"strings"
)

// GroupName names a shard, or the registry for the ID 0.
func GroupName(id uint32) string {
	if id == 0 {
		return "the registry"
	}
	return fmt.Sprintf("shard %d", id)
}

// String describes the move for plans and the audit log.
func (m Move) String() string {
	text := GroupName(m.Shard)
	switch {
	case len(m.CreateOn) > 0:
		text = fmt.Sprintf("create %s on %s", text, strings.Join(m.CreateOn, ", "))
	case m.From != "" && m.To != "":
		text = fmt.Sprintf("move %s from %s to %s", text, m.From, m.To)
	case m.To != "":
		text = fmt.Sprintf("add %s to %s", m.To, text)
	case m.From != "":
		text = fmt.Sprintf("remove %s from %s", m.From, text)
	default:
		return fmt.Sprintf("make %s the home of %s", m.Home, text)
	}
	if m.Home != "" {
		text += ", with its home in " + m.Home
	}
	return text
}
