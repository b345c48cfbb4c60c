package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/internal/textfile"
)

// readPlayerList reads one player id per line from a file, or from stdin if path is "-". It
// skips blank lines, duplicates, and comments that start with "# ".
func readPlayerList(path string, stdin io.Reader) ([]string, error) {
	const maxPlayers = 1_000_000
	in := stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer func() { _ = file.Close() }() // it was only read
		in = file
	}
	var players []string
	seen := map[string]bool{}
	lines := bufio.NewScanner(textfile.NewReader(in))
	for number := 1; lines.Scan(); number++ {
		id := strings.TrimSpace(lines.Text())
		if id == "" || strings.HasPrefix(id+" ", "# ") || seen[id] {
			continue
		}
		if err := textfile.CheckLine(lines.Bytes()); err != nil {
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
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("read one player id per line: %w", err)
	}
	if len(players) == 0 {
		return nil, errors.New("the list has no players")
	}
	return players, nil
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
