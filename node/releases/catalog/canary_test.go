package catalog

import "testing"

func TestShorten(t *testing.T) {
	for most, want := range map[int]string{2: "5 ", 3: "5 ", 4: "5 ×", 9: "5 ×"} {
		if got := shorten("5 ×", most); got != want {
			t.Errorf("%d bytes are %q, want %q", most, got, want)
		}
	}
}
