package table_test

import (
	"bytes"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/testkit/tier"
)

func TestImport_CompressedByOtherTools(t *testing.T) {
	files := coin(evenWeights, "", "base")
	books := string(files["b.jsonl"].Data)
	want, err := imported(t, files)
	if err != nil {
		t.Fatal(err)
	}
	const skippable = "\x50\x2a\x4d\x18\x04\x00\x00\x00size"
	for name, data := range map[string]string{
		"pzstd":           skippable + string(pack(t, books[:50])) + skippable + string(pack(t, books[50:])),
		"byte-order mark": string(pack(t, "\ufeff"+books)),
	} {
		files["b.jsonl"].Data = []byte(data)
		if got, err := imported(t, files); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: the table differs: %v", name, err)
		}
	}
}

func TestImport_NamesTheLimitsOfBooks(t *testing.T) {
	tier.CI(t)
	for want, data := range map[string][]byte{
		"without --long":                []byte("\x28\xb5\x2f\xfd\x00\xa8\x01\x00\x00"), // a window of 2 GiB
		"line 2: is longer than 16 MiB": pack(t, "\n"+strings.Repeat("x", 17<<20)),
	} {
		files := coin(evenWeights, "", "base")
		files["b.jsonl"].Data = data
		if _, err := imported(t, files); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
