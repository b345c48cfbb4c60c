package strictraft

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// Life identifies a replica's data directory and one start of the process that uses
// it.
type Life struct {
	// Folder is the ID of the data directory. A new or emptied directory gets a new
	// ID.
	Folder string `json:"folder"`
	// Boot counts the starts with this directory. Run is random for each start. Peers of
	// v0.5.0 and earlier compare both. A Mark leaves them empty, because any copy of a
	// directory can raise its count by restarting.
	Boot uint64 `json:"boot"`
	Run  string `json:"run"`
}

// Mark records the data directory and the latest term and log position that a
// node has seen from a voter (PROTOCOL 22). The voter persisted each of these before
// revealing it. Its state can therefore be older than this record only if its data
// directory was lost or rolled back.
type Mark struct {
	// Since is the log index of the configuration that added the voter. It is 0 for an
	// initial voter or if unknown. If a node is removed and added again, its new Mark
	// has a higher Since and replaces the old Mark.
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

// Errors that describe which state a node has lost, compared with what its peers have
// seen from it.
var (
	ErrLostDisk = errors.New("its data directory has been replaced: the disk was lost or the directory was emptied")
	ErrLostTerm = errors.New("its data directory is older than its last vote: an older copy was restored")
	ErrLostLog  = errors.New("its log ends before what it acknowledged: the log was truncated, or an older copy was restored")
)

// contradicts returns an error if l shows that the voter's data directory was replaced
// since m was recorded.
func (m Mark) contradicts(l Life) error {
	if m.Folder != "" && m.Folder != l.Folder {
		return ErrLostDisk
	}
	return nil
}

// exceeds returns an error if a voter has lost state that m records. l, term and last
// describe the voter's current state.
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

// merge combines two nodes' records of the same voter, keeping the latest progress.
func (m Mark) merge(o Mark) Mark {
	o = o.withoutStart()
	if o.Since != m.Since {
		if o.Since > m.Since {
			return o
		}
		return m
	}
	if m.Folder != "" && o.Folder != "" && m.Folder != o.Folder {
		// The voter was seen with two different data directories. Keep the record that
		// is further ahead, because it covers the acknowledged entries that must not
		// be lost.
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

// withLife records the voter's directory, unless one is known.
func (m Mark) withLife(l Life) Mark {
	if m.Folder == "" {
		m.Folder = l.Folder
	}
	return m
}

// withoutStart drops the process start that v0.5.0 and earlier recorded. It may be a copy's, and
// would then make a peer of such a release reject the original.
func (m Mark) withoutStart() Mark {
	m.Life = Life{Folder: m.Folder}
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

// progressTable holds the latest known progress of each member of a group, including
// this replica. It follows the newest committed configuration that it has seen. A
// removed member's record is dropped, so that a node with the same name can rejoin
// with a new disk.
type progressTable struct {
	// Config is the log index of the newest committed configuration seen, or 0 if
	// there is none yet. Voters lists that configuration's voters, and is empty in a
	// table that an older build stored.
	Config uint64          `json:"config"`
	Voters []string        `json:"voters,omitempty"`
	Marks  map[string]Mark `json:"marks"`
	// FloorTerm and FloorIndex are the log position at which this replica joined
	// (log_floor.go). They are 0 for an initial voter.
	FloorTerm  uint64 `json:"floor_term,omitempty"`
	FloorIndex uint64 `json:"floor_index,omitempty"`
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
	for name, m := range stored.Marks {
		stored.Marks[name] = m.withoutStart()
	}
	return stored.progressTable, nil
}

// configure records a committed configuration and reports whether the table changed. A
// new member's Since is set to index.
//
// If this is the table's first configuration, it is unknown when the members joined,
// so Since stays 0. Mark.merge later takes the real value from a peer that saw them
// join.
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

// learn merges the members' progress as reported by another replica, and reports
// whether the table changed. Once a configuration is known, it ignores nodes that are
// not members.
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

// change applies fn to a member's progress record and reports whether the record
// changed.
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
