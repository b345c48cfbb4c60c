package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// readPlayerList reads one player id per line from a file, or from stdin if path is "-". It
// skips blank lines, duplicates, and comments that start with "# ".
func readPlayerList(path string, stdin io.Reader) ([]string, error) {
	const maxPlayers, maxIDBytes = 1_000_000, 128
	in := stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		defer file.Close()
		in = file
	}
	var players []string
	seen := map[string]bool{}
	lines := bufio.NewScanner(transform.NewReader(in, unicode.BOMOverride(transform.Nop)))
	for number := 1; lines.Scan(); number++ {
		switch id := strings.TrimSpace(lines.Text()); {
		case id == "" || strings.HasPrefix(id+" ", "# ") || seen[id]:
		case !utf8.ValidString(id):
			return nil, fmt.Errorf("line %d is not UTF-8: save the file in that encoding", number)
		case len(id) > maxIDBytes:
			return nil, fmt.Errorf("line %d has more than %d bytes: put one player id on each line", number, maxIDBytes)
		case len(players) == maxPlayers:
			return nil, fmt.Errorf("the list has more than %d players: split it", maxPlayers)
		default:
			players, seen[id] = append(players, id), true
		}
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("read one player id per line: %w", err)
	}
	if len(players) == 0 {
		return nil, errors.New("the list has no players")
	}
	return players, nil
}
