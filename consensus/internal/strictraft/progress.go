package strictraft

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// Life identifies a replica's incarnation: its data directory and the current run.
type Life struct {
	// Folder is the ID of the data directory. A new or emptied directory gets a new
	// ID.
	Folder string `json:"folder"`
	// Boot counts the starts with this directory. Run is random for each start, and
	// distinguishes two copies of a directory that have the same boot count.
	Boot uint64 `json:"boot"`
	Run  string `json:"run"`
}

// Mark is the latest incarnation, term and log position that a node has seen from a
// voter (PROTOCOL 22). The voter persisted each of these before revealing it, so it
// can fall behind its mark only if its data directory is lost or rolled back.
type Mark struct {
	// Since is the index of the configuration that added the voter, or 0 for an
	// initial voter or if unknown. A mark with a higher value belongs to a later
	// membership of the same name and replaces this one.
	Since uint64 `json:"since,omitempty"`
	Life
	// Term is the highest term that the voter is known to have persisted.
	Term uint64 `json:"term,omitempty"`
	// LogTerm and Index identify the last entry that the voter acknowledged.
	LogTerm uint64 `json:"log_term,omitempty"`
	Index   uint64 `json:"index,omitempty"`
}

// logPosition is the term and index of an entry. Positions compare as in raft's elections.
type logPosition struct{ term, index uint64 }

func (p logPosition) before(o logPosition) bool {
	return p.term < o.term || p.term == o.term && p.index < o.index
}

// Errors that describe how a node's state is behind its mark.
var (
	ErrLostDisk  = errors.New("its data directory has been replaced: the disk was lost or the directory was emptied")
	ErrOlderCopy = errors.New("its data directory does not record its latest start: an older copy was restored")
	ErrLostTerm  = errors.New("its data directory is older than its last vote: an older copy was restored")
	ErrLostLog   = errors.New("its log ends before what it acknowledged: the log was truncated, or an older copy was restored")
)

// contradicts returns an error unless l is the incarnation in the mark or a later run
// with the same directory.
func (m Mark) contradicts(l Life) error {
	switch {
	case m.Folder == "":
		return nil
	case m.Folder != l.Folder:
		return ErrLostDisk
	case l.Boot < m.Boot || l.Boot == m.Boot && l.Run != m.Run:
		return ErrOlderCopy
	}
	return nil
}

// exceeds returns an error if the mark is ahead of the given incarnation, term or log
// position.
func (m Mark) exceeds(l Life, term uint64, last logPosition) error {
	if err := m.contradicts(l); err != nil {
		return err
	}
	switch {
	case term < m.Term:
		return ErrLostTerm
	case last.before(logPosition{m.LogTerm, m.Index}):
		return ErrLostLog
	}
	return nil
}

// merge joins what two observers know of a voter.
func (m Mark) merge(o Mark) Mark {
	if o.Since != m.Since {
		if o.Since > m.Since {
			return o
		}
		return m
	}
	if m.Folder != "" && o.Folder != "" && m.Folder != o.Folder {
		// Two directories claim the same name. Keep the mark that is further ahead,
		// because those are the acknowledgements to protect.
		if m.less(o) {
			return o
		}
		return m
	}
	m = m.withLife(o.Life)
	return m.advancedTo(o.Term, logPosition{o.LogTerm, o.Index})
}

// less orders marks by log position and then by term.
func (m Mark) less(o Mark) bool {
	mine, other := logPosition{m.LogTerm, m.Index}, logPosition{o.LogTerm, o.Index}
	return mine.before(other) || mine == other && m.Term < o.Term
}

// withLife records the voter's directory and run, unless they contradict the known ones.
func (m Mark) withLife(l Life) Mark {
	if l.Folder != "" && m.contradicts(l) == nil {
		m.Life = l
	}
	return m
}

// advancedTo raises the term and the log position. Neither goes back.
func (m Mark) advancedTo(term uint64, last logPosition) Mark {
	m.Term = max(m.Term, term)
	if (logPosition{m.LogTerm, m.Index}).before(last) {
		m.LogTerm, m.Index = last.term, last.index
	}
	return m
}

// progressTable holds the mark of each member of a group, including this replica. Its
// members are those of the newest committed configuration that it has seen. A removed
// member's mark is dropped, so that the name can rejoin with a new disk.
type progressTable struct {
	// Config is the index of that configuration, 0 for none yet. Voters are its
	// voters; a table of an older build has none.
	Config uint64          `json:"config"`
	Voters []string        `json:"voters,omitempty"`
	Marks  map[string]Mark `json:"marks"`
}

// tableVersion numbers the layout of a stored table.
const tableVersion = 1

type storedTable struct {
	Version int `json:"v"`
	progressTable
}

func (t progressTable) encode() ([]byte, error) {
	b, err := json.Marshal(storedTable{tableVersion, t})
	if err != nil {
		return nil, fmt.Errorf("encode marks: %w", err)
	}
	return b, nil
}

func decodeTable(b []byte) (progressTable, error) {
	stored := storedTable{}
	if len(b) > 0 {
		if err := json.Unmarshal(b, &stored); err != nil {
			return progressTable{}, fmt.Errorf("read marks: %w", err)
		}
		if stored.Version != tableVersion {
			return progressTable{}, fmt.Errorf("read marks: version %d needs a newer build", stored.Version)
		}
	}
	if stored.Marks == nil {
		stored.Marks = map[string]Mark{}
	}
	return stored.progressTable, nil
}

// configure records a committed configuration and reports whether the table changed.
// The members of the first configuration that a table sees get a Since of 0. A peer
// that saw them join has a higher value, which replaces it in merge.
func (t *progressTable) configure(index uint64, servers []raft.Server) bool {
	if index < t.Config || index == t.Config && len(t.Voters) > 0 {
		return false
	}
	marks := make(map[string]Mark, len(servers))
	var voters []string
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			voters = append(voters, string(s.ID))
		}
		m, known := t.Marks[string(s.ID)]
		if !known && t.Config > 0 {
			m.Since = index
		}
		marks[string(s.ID)] = m
	}
	t.Config, t.Voters, t.Marks = index, voters, marks
	return true
}

// learn merges another replica's marks and reports whether the table changed. It
// ignores non-members, unless no configuration is known yet.
func (t *progressTable) learn(marks map[string]Mark) (news bool) {
	for name, o := range marks {
		m, known := t.Marks[name]
		if !known && t.Config > 0 {
			continue
		}
		if merged := m.merge(o); !known || merged != m {
			t.Marks[name], news = merged, true
		}
	}
	return news
}

// change applies fn to a member's mark and reports whether the mark changed.
func (t *progressTable) change(name string, fn func(Mark) Mark) (before, after Mark, news bool) {
	before, known := t.Marks[name]
	if !known && t.Config > 0 {
		return before, before, false
	}
	after = fn(before)
	if after == before {
		return before, after, false
	}
	t.Marks[name] = after
	return before, after, true
}
