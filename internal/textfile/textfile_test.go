package textfile

import (
	"errors"
	"io"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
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

func TestDecode_RefusesTextThatWasAppendedToUTF16(t *testing.T) {
	const little, big = "\xff\xfea\x00\r\x00\n\x00", "\xfe\xff\x00a\x00\n"
	for _, saved := range []string{
		little + "12345\n", little + "1234\n", little + "7\n", little + "1234\r\n", little + "123456", little + "jörg\n",
		little + "b\x00" + "12345\n",       // the file had no line end
		little + "12345\n" + "c\x00\n\x00", // PowerShell has appended another line
		big + "12345\n", big + "123456",
	} {
		if _, err := Decode([]byte(saved)); err == nil || err.Error() != "line 2: "+errMixed.Error() {
			t.Errorf("%q: got %v", saved, err)
		}
	}
	for _, honest := range []string{"a\r\n你好\r\n", "a\n上海上\n", "ਸਿੰਘ\n", "a\nb", "a\nИван", "a\n李é", ""} {
		for _, order := range []unicode.Endianness{unicode.LittleEndian, unicode.BigEndian} {
			saved, _ := unicode.UTF16(order, unicode.UseBOM).NewEncoder().Bytes([]byte(honest))
			if text, err := Decode(saved); err != nil || string(text) != honest {
				t.Errorf("%q: got %q, %v", saved, text, err)
			}
		}
	}
}
