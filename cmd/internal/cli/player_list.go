package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/textfile"
)

// readPlayerList reads one player id per line from a file, or from stdin if path is "-". It
// skips blank lines, duplicates, and comments that start with "# ".
func readPlayerList(path string, stdin io.Reader) ([]string, error) {
	const maxPlayers = 1_000_000
	text, err := readListText(path, stdin)
	if err != nil {
		return nil, err
	}
	var players []string
	seen := map[string]bool{}
	number := 0
	for line := range bytes.Lines(text) {
		number++
		id := string(bytes.TrimSpace(line))
		if id == "" || strings.HasPrefix(id+" ", "# ") || seen[id] {
			continue
		}
		if err := textfile.CheckLine(line); err != nil {
			return nil, fmt.Errorf("line %d: %w", number, err)
		}
		if problem := playerLineProblem(id); problem != "" {
			return nil, fmt.Errorf("line %d %s", number, problem)
		}
		if len(players) == maxPlayers {
			return nil, fmt.Errorf("the list has more than %d players: split it", maxPlayers)
		}
		players, seen[id] = append(players, id), true
	}
	if len(players) == 0 {
		return nil, errors.New("the list has no players")
	}
	return players, nil
}

// readListText keeps bytes that are not UTF-8, because they may be in a comment.
func readListText(path string, stdin io.Reader) (raw []byte, err error) {
	const maxListBytes = 256 << 20
	if path == "-" {
		raw, err = bounded.Read(stdin, maxListBytes)
	} else {
		raw, err = bounded.ReadFile(path, maxListBytes)
	}
	if err != nil {
		return nil, err
	}
	return textfile.Decode(raw)
}

var roundedNumber = regexp.MustCompile(`^\d([.,]\d+[Ee][+-]?|[Ee]\+)\d+$`)

// playerLineProblem explains why a line is probably not just a player id, or returns "". An
// exclusion needs no wallet, so a misread line would succeed and leave its player free to play.
func playerLineProblem(id string) string {
	const maxIDBytes = 128
	switch {
	case strings.Contains(id, "\r"):
		return "ends in a carriage return alone: save the file with LF or CRLF line endings"
	case len(id) > maxIDBytes:
		return fmt.Sprintf("has more than %d bytes: put one player id on each line", maxIDBytes)
	case roundedNumber.MatchString(id):
		return fmt.Sprintf("is %s, which a spreadsheet has rounded: export the ids as text", id)
	case strings.ContainsAny(id, ",;\t\""), strings.Contains(id, " #"):
		return fmt.Sprintf("has columns, quotes or a comment: %q; list only ids, and handle such an id without a list", id)
	case strings.ContainsFunc(id, func(r rune) bool { return !strconv.IsPrint(r) }):
		return fmt.Sprintf("has an invisible character: %q", id)
	}
	return ""
}
