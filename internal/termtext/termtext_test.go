package termtext

import (
	"os/exec"
	"testing"
)

func TestLine(t *testing.T) {
	if got, want := Line("é × \"a\"\n\x1b[2J\u009b\u202e\x9b"), `é × "a"\n\x1b[2J\u009b\u202e`+"\ufffd"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestShellWord(t *testing.T) {
	for _, word := range []string{"", "base,1,pick=2:3.4", "owl run", "it's", "$HOME", "`echo a`", "*", "~", "a\nb"} {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", "printf '[%s]' "+ShellWord(word)).Output()
		if err != nil || string(out) != "["+word+"]" {
			t.Errorf("the shell read %q as %q, %v", word, out, err)
		}
	}
}
