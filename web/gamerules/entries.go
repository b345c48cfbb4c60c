package gamerules

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// maxAlignCells limits the table with which align looks for unchanged entries.
const maxAlignCells = 1 << 16

type entryKind int

const (
	paragraph entryKind = iota
	caption             // a title, a label or its description
	symbolName
	mathsRow
)

// entry is one text of a rules file, at its place.
type entry struct {
	kind       entryKind
	path, text string
}

// edit replaces one entry with another. A zero entry stands for none.
type edit struct{ old, revised entry }

func (e edit) path() string { return cmp.Or(e.revised.path, e.old.path) }

func (m Maths) payRows() (rows []entry) {
	for i, row := range m.PayTable {
		var pays []string
		for _, pay := range row.Pays {
			pays = append(pays, pay.WinX+"× for "+pay.Count)
		}
		rows = append(rows, entry{mathsRow, fmt.Sprintf("pay_table[%d]", i), fmt.Sprintf("%q pays %s", row.Symbol, strings.Join(pays, ", "))})
	}
	return rows
}

func (m Maths) lineRows() (rows []entry) {
	for i, line := range m.Lines {
		rows = append(rows, entry{mathsRow, fmt.Sprintf("lines[%d]", i), fmt.Sprint(line)})
	}
	return rows
}

// prose returns the titles and paragraphs in the order in which players read them.
func (t Texts) prose() (entries []entry) {
	for i, section := range t.Sections {
		entries = append(entries, entry{caption, fmt.Sprintf("sections[%d].title", i), section.Title})
		for j, text := range section.Paragraphs {
			entries = append(entries, entry{paragraph, fmt.Sprintf("sections[%d].paragraphs[%d]", i, j), text})
		}
	}
	return entries
}

// labels returns the other texts by their paths.
func (t Texts) labels() map[string]entry {
	entries := map[string]entry{}
	add := func(kind entryKind, path, text string) { entries[path] = entry{kind, path, text} }
	addLabel := func(path string, label Label) {
		add(caption, path+".label", label.Text)
		add(caption, path+".description", label.Description)
	}
	for key, name := range t.Symbols {
		add(symbolName, "symbols."+key, name)
	}
	for key, name := range t.Features {
		add(caption, "features."+key, name)
	}
	for key, label := range t.Modes {
		addLabel("modes."+key, label)
	}
	for key, action := range t.Actions {
		addLabel("actions."+key, action.Label)
		for i, choice := range action.Choices {
			addLabel(fmt.Sprintf("actions.%s.choices[%d]", key, i), choice)
		}
	}
	return entries
}

// match returns the edits between entries that have the same path.
func match(old, revised map[string]entry) (edits []edit) {
	paths := slices.AppendSeq(slices.Collect(maps.Keys(old)), maps.Keys(revised))
	slices.Sort(paths)
	for _, path := range slices.Compact(paths) {
		if old[path].text != revised[path].text {
			edits = append(edits, edit{old[path], revised[path]})
		}
	}
	return edits
}

func (e entry) same(other entry) bool { return e.kind == other.kind && e.text == other.text }

// align returns the fewest edits that turn one sequence into the other, so that an inserted
// paragraph does not change all later ones. Very long sequences are compared by position.
func align(old, revised []entry) (edits []edit) {
	for len(old) > 0 && len(revised) > 0 && old[0].same(revised[0]) {
		old, revised = old[1:], revised[1:]
	}
	for len(old) > 0 && len(revised) > 0 && old[len(old)-1].same(revised[len(revised)-1]) {
		old, revised = old[:len(old)-1], revised[:len(revised)-1]
	}
	if len(old) == 0 || len(revised) > maxAlignCells/len(old) {
		return pair(old, revised)
	}
	// common[i][j] is the length of the longest common subsequence of old[i:] and revised[j:].
	common := make([][]int, len(old)+1)
	common[len(old)] = make([]int, len(revised)+1)
	for i := range slices.Backward(old) {
		common[i] = make([]int, len(revised)+1)
		for j := range slices.Backward(revised) {
			if common[i][j] = max(common[i+1][j], common[i][j+1]); old[i].same(revised[j]) {
				common[i][j] = common[i+1][j+1] + 1
			}
		}
	}
	oldDone, revisedDone := 0, 0
	for i, j := 0, 0; i < len(old) && j < len(revised); {
		switch {
		case old[i].same(revised[j]):
			edits = append(edits, pair(old[oldDone:i], revised[revisedDone:j])...)
			i, j = i+1, j+1
			oldDone, revisedDone = i, j
		case common[i+1][j] >= common[i][j+1]:
			i++
		default:
			j++
		}
	}
	return append(edits, pair(old[oldDone:], revised[revisedDone:])...)
}

// pair matches entries by position. It never presents a paragraph as the new wording of a title.
func pair(old, revised []entry) (edits []edit) {
	for len(old) > 0 || len(revised) > 0 {
		var e edit
		switch {
		case len(old) > 0 && len(revised) > 0 && old[0].kind == revised[0].kind:
			e, old, revised = edit{old[0], revised[0]}, old[1:], revised[1:]
		case len(revised) == 0 || len(old) > 0 && old[0].kind == paragraph:
			e.old, old = old[0], old[1:]
		default:
			e.revised, revised = revised[0], revised[1:]
		}
		if e.old.text != e.revised.text {
			edits = append(edits, e)
		}
	}
	return edits
}
