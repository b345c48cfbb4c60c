package textfile

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	late := strings.Repeat("a", 5000) + "é"
	for saved, want := range map[string]string{
		"":                              "",
		"é\r\n":                         "é\r\n",
		late:                            late,
		"\ufeffé":                       "é",
		"\ufeff":                        "",
		"\xff\xfe\xe9\x00":              "é",
		"\xfe\xff\x00\xe9":              "é",
		"\ufeffwritten \ufffd":          "written \ufffd",
		"a\nJ\xfcrgen":                  "line 2: " + ErrNotUTF8.Error(),
		"\ufeffa\nJ\xfcrgen":            "line 2: " + ErrNotUTF8.Error(),
		"a\x00\n\x00":                   "line 1: " + errZeroByte.Error(),
		"\xff\xfe\x00\x00a\x00\x00\x00": "line 1: " + errZeroByte.Error(), // UTF-32
		"\xff\xfe\n\x00\x00\xd8a\x00":   "line 2: " + errDamaged.Error(),  // half of a surrogate pair
		"\xff\xfe\n\x00a":               "line 2: " + errDamaged.Error(),
	} {
		text, err := Read(strings.NewReader(saved))
		if err != nil {
			text = []byte(err.Error())
		}
		if string(text) != want {
			t.Errorf("%.40q: got %.200q, want %.200q", saved, text, want)
		}
	}
}

func TestDecode_KeepsOtherBytes(t *testing.T) {
	if text, err := Decode([]byte("# J\xfcrgen")); err != nil || string(text) != "# J\xfcrgen" {
		t.Errorf("got %q, %v", text, err)
	}
}

func TestCheckLine(t *testing.T) {
	for saved, want := range map[string]error{"\xff\xfe\xe9\x00": nil, "\xe9": ErrNotUTF8, "a\x00": errZeroByte, "\xff\xfe\x00\xd8a\x00": errDamaged} {
		line, _ := io.ReadAll(NewReader(strings.NewReader(saved)))
		if err := CheckLine(line); !errors.Is(err, want) {
			t.Errorf("%q: got %v, want %v", saved, err, want)
		}
	}
}
