package bounded

import (
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRead_AcceptsTheLimitAndRefusesOneByteMore(t *testing.T) {
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte("12345"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, read := range map[string]func(int64) ([]byte, error){
		"stream": func(limit int64) ([]byte, error) { return Read(strings.NewReader("12345"), limit) },
		"file":   func(limit int64) ([]byte, error) { return ReadFile(path, limit) },
	} {
		if content, err := read(5); err != nil || string(content) != "12345" {
			t.Errorf("a %s at the limit: %q, %v", name, content, err)
		}
		if content, err := read(4); !errors.Is(err, ErrTooLarge) || content != nil {
			t.Errorf("a %s above the limit: %q, %v", name, content, err)
		}
	}
	if _, err := ReadFile(path, 4); err == nil || err.Error() != path+": it is larger than the limit of 4 bytes" {
		t.Errorf("the refusal is %v", err)
	}
	if _, err := ReadFile(path+"2", 4); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a missing file: %v", err)
	}
}

func TestRead_RefusesEndlessInput(t *testing.T) {
	if _, err := Read(rand.Reader, 1<<20); err == nil || err.Error() != "it is larger than the limit of 1 MiB" {
		t.Errorf("got %v", err)
	}
}

func TestRead_DoesNotReadAFileThatIsTooLarge(t *testing.T) {
	file, err := os.Create(filepath.Join(t.TempDir(), "file"))
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := file.Truncate(1025); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(file, 1024); !errors.Is(err, ErrTooLarge) {
		t.Errorf("got %v", err)
	}
	if offset, err := file.Seek(0, io.SeekCurrent); err != nil || offset != 0 {
		t.Errorf("%d bytes were read: %v", offset, err)
	}
}

func TestAnswer(t *testing.T) {
	for _, test := range []struct {
		typed, want string
		err         error
	}{
		{" prod\r\nmore\n", "prod", nil},
		{"prod", "prod", io.EOF},
		{"prod" + strings.Repeat(" ", lineBytes) + "\n", "", ErrTooLarge},
	} {
		if got, err := Answer(strings.NewReader(test.typed)); got != test.want || !errors.Is(err, test.err) {
			t.Errorf("%.20q: got %q, %v", test.typed, got, err)
		}
	}
}
