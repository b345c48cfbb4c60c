package strictraft

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// Life says which run of which data folder a replica is.
type Life struct {
	// Folder names the incarnation of the data folder: a new disk has a new one.
	Folder string `json:"folder"`
	// Boot counts the starts on that folder; Run is drawn at each start, so that
	// two copies of a folder are told apart though both count to the same boot.
	Boot uint64 `json:"boot"`
	Run  string `json:"run"`
}

// Mark is what one node remembers of another voter's promises (PROTOCOL 22):
// facts the voter had made durable when it gave them away, so that each stays
// true as long as its folder is neither lost nor put back.
type Mark struct {
	// Since is the index of the configuration that brought the voter in, 0 for a
	// founder or where the observer does not know. A higher one is of a later
	// membership of the same name and replaces the mark.
	Since uint64 `json:"since,omitempty"`
	Life
	// Term is the highest one the voter had taken note of.
	Term uint64 `json:"term,omitempty"`
	// LogTerm and Index are of the furthest entry it had acknowledged.
	LogTerm uint64 `json:"log_term,omitempty"`
	Index   uint64 `json:"index,omitempty"`
}

// logPosition is the term and index of an entry. Positions compare as in raft's elections.
type logPosition struct{ term, index uint64 }

func (p logPosition) before(o logPosition) bool {
	return p.term < o.term || p.term == o.term && p.index < o.index
}

// errLost and its like say in what way a node has less than is remembered.
var (
	ErrLostDisk  = errors.New("its data folder is another one than before: the disk was lost or the folder emptied")
	ErrOlderCopy = errors.New("its data folder counts fewer starts than before, or others: an older copy was put back")
	ErrLostTerm  = errors.New("its data folder is older than its last vote: an older copy was put back")
	ErrLostLog   = errors.New("its log ends before what it acknowledged: it was cut off, or an older copy was put back")
)

// contradicts says why a life cannot be the one the mark is of, nil if it can.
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

// exceeds says in what way the mark knows more of a node than the node has.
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
		// One of two disks under one name is an impostor: the one that did more is
		// the one whose promises count.
		if m.less(o) {
			return o
		}
		return m
	}
	m = m.withLife(o.Life)
	return m.advancedTo(o.Term, logPosition{o.LogTerm, o.Index})
}

// less orders marks by what their voters have done.
func (m Mark) less(o Mark) bool {
	mine, other := logPosition{m.LogTerm, m.Index}, logPosition{o.LogTerm, o.Index}
	return mine.before(other) || mine == other && m.Term < o.Term
}

// withLife records the voter's folder and run, unless they contradict the known ones.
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

// progressTable has the highest known term and log position of each member of a
// group, this replica included. Its members are those of the newest committed
// configuration it has seen: what is remembered of a removed one is forgotten,
// so that its name can come back with a new disk.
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

// configure takes in a committed configuration and reports whether it was news.
// The first one a table ever sees names founders as far as it can know; whoever
// saw the others come in says so, and its word replaces this one's.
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

// learn merges what another replica remembers, of members alone. A replica that
// has seen no configuration yet keeps everything until it does.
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

// change applies fn to a member's mark and reports whether that was news.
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
