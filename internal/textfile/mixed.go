package textfile

import (
	"bytes"
	"errors"
	"slices"
)

var errMixed = errors.New("text in another encoding seems to have been added to this UTF-16 file: " +
	"check that line, and save the file as UTF-8")

// mixedLine returns the number of the line at which ASCII or UTF-8 was appended to a UTF-16 file, as
// `echo 12345 >> list.txt` does, or 0. Each pair of such bytes would pass for one Asian character.
func mixedLine(raw []byte) int {
	var lineFeed []byte
	switch {
	case bytes.HasPrefix(raw, []byte("\xff\xfe")):
		lineFeed = []byte("\n\x00")
	case bytes.HasPrefix(raw, []byte("\xfe\xff")):
		lineFeed = []byte("\x00\n")
	default:
		return 0
	}
	number := 1
	start := len(lineFeed) // after the byte order mark
	end := start
	for unit := range slices.Chunk(raw[start:], len(lineFeed)) {
		end += len(unit)
		if bytes.Equal(unit, lineFeed) {
			number++
			start = end
		} else if lineFeed[0] == '\n' && endsLikeASCIILine(raw[start:end]) {
			return number
		}
	}
	// The end of a file has no further bytes that would show where an appended text stops.
	unfinished := raw[start:]
	isASCII := len(unfinished) > 1 && isPrintable(bytes.ReplaceAll(unfinished, []byte("\n"), nil))
	if isASCII || bytes.HasSuffix(unfinished, []byte("\n")) {
		return number
	}
	return 0
}

// endsLikeASCIILine reports whether little-endian text ends in three printable bytes and a line
// feed. As UTF-16 they are a symbol or a Chinese character followed by a Punjabi letter.
func endsLikeASCIILine(text []byte) bool {
	const printableBytes = 3
	before, ends := bytes.CutSuffix(text, []byte("\n"))
	return ends && len(before) >= printableBytes && isPrintable(before[len(before)-printableBytes:])
}

func isPrintable(text []byte) bool {
	return !slices.ContainsFunc(text, func(b byte) bool { return (b < ' ' || b > '~') && b != '\r' })
}
