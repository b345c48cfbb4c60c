package gamerules

import (
	"cmp"
	"fmt"
	"maps"
	"math/big"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/gamelogic"
)

var (
	// figurePattern matches a number as most languages write it, with any percent sign.
	figurePattern = regexp.MustCompile(`%?\p{Nd}+(?:[.,]\p{Nd}+|[\p{Zs}'’]\d{3}\b)*(?:\p{Zs}?[%％])?`)
	// groupedPattern matches a whole number with thousands separators.
	groupedPattern = regexp.MustCompile(`^[1-9]\d{0,2}(\.\d{3})+$`)
	notNumeric     = regexp.MustCompile(`[^\p{Nd}.,]`)
)

// OpenPoints compares revised rules with the approved ones, either of which may be nil. It returns
// a sentence for each kind of change that goes beyond wording. The modes are those that the
// release's report confirms, so a text may quote their RTP and maximum win.
func OpenPoints(approved, revised *Rules, modes []gamelogic.Mode) (open []string) {
	approved = cmp.Or(approved, &Rules{})
	revised = cmp.Or(revised, &Rules{})
	var removed, unconfirmed []string
	for _, tag := range slices.Sorted(maps.Keys(approved.Languages)) {
		if _, kept := revised.Languages[tag]; !kept {
			removed = append(removed, tag)
		}
	}
	for _, tag := range slices.Sorted(maps.Keys(revised.Languages)) {
		for _, figure := range unconfirmedFigures(approved.Languages[approved.closest(tag)], revised.Languages[tag], modes) {
			unconfirmed = append(unconfirmed, figure+" in "+tag)
		}
	}
	if len(removed) > 0 {
		open = append(open, "the revision removes the rules in "+shortList(removed))
	}
	if !reflect.DeepEqual(approved.Maths, revised.Maths) {
		open = append(open, "the pay table or the paylines differ from the approved ones, although the module is the same")
	}
	if len(unconfirmed) > 0 {
		open = append(open, "the rules have new figures that the report does not confirm: "+shortList(slices.Compact(unconfirmed)))
	}
	return open
}

// unconfirmedFigures returns the figures that the revised texts add, except those of the modes. If
// a figure has also disappeared, it returns all, because a prize may have become the maximum win.
func unconfirmedFigures(approved, revised Texts, modes []gamelogic.Mode) (added []string) {
	confirmed := func(figure string) bool {
		return slices.ContainsFunc(modes, func(m gamelogic.Mode) bool { return confirms(m, figure) })
	}
	// Figures are counted, so that a changed one cannot hide behind another of the same value.
	unused := map[string]int{}
	for _, figure := range approved.figures() {
		unused[figure]++
	}
	for _, figure := range revised.figures() {
		if unused[figure]--; unused[figure] < 0 {
			added = append(added, figure)
		}
	}
	for figure, count := range unused {
		if count > 0 && !confirmed(figure) {
			return added
		}
	}
	return slices.DeleteFunc(added, confirmed)
}

// figures returns the numbers in all texts, sorted, in a form such as 5000, 2.5 or 96.5%.
func (t Texts) figures() []string {
	texts := slices.Concat(slices.Collect(maps.Values(t.Symbols)), slices.Collect(maps.Values(t.Features)))
	for _, section := range t.Sections {
		texts = append(append(texts, section.Title), section.Paragraphs...)
	}
	labels := slices.Collect(maps.Values(t.Modes))
	for _, action := range t.Actions {
		labels = append(append(labels, action.Label), action.Choices...)
	}
	for _, label := range labels {
		texts = append(texts, label.Text, label.Description)
	}
	figures := figurePattern.FindAllString(strings.Join(texts, "\n"), -1)
	for i, written := range figures {
		number := strings.ReplaceAll(notNumeric.ReplaceAllString(written, ""), ",", ".")
		if strings.ContainsAny(written, "%％") {
			number += "%"
		} else if groupedPattern.MatchString(number) {
			number = strings.ReplaceAll(number, ".", "")
		}
		figures[i] = number
	}
	slices.Sort(figures)
	return figures
}

// confirms reports whether a figure is a mode's maximum win, or its RTP rounded to at least one decimal.
func confirms(mode gamelogic.Mode, figure string) bool {
	const maxPercentBytes = 20
	percent, isPercent := strings.CutSuffix(figure, "%")
	if !isPercent {
		return figure == strconv.FormatInt(mode.MaxWinX, 10)
	}
	rtp, valid := new(big.Rat).SetString(mode.RTP)
	whole, decimals, _ := strings.Cut(percent, ".")
	decimals = cmp.Or(decimals, "0")
	return valid && len(percent) <= maxPercentBytes && rtp.Mul(rtp, big.NewRat(100, 1)).FloatString(len(decimals)) == whole+"."+decimals
}

// shortList keeps a sentence short enough for the registry.
func shortList(items []string) string {
	const maxBytes = 300
	list := fmt.Sprintf("%.40s", items[0])
	for i, item := range items[1:] {
		if len(list)+len(item) > maxBytes {
			return fmt.Sprintf("%s and %d more", list, len(items)-1-i)
		}
		list += ", " + item
	}
	return list
}
