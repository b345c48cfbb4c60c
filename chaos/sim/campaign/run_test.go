package campaign

import (
	"crypto/rand"
	"io"
	"testing"
)

func TestHead_LimitsACopy(t *testing.T) {
	var h head
	if _, err := io.CopyN(&h, rand.Reader, 3*headBytes); err != nil || len(h.String()) != headBytes {
		t.Errorf("kept %d bytes, error %v", len(h.String()), err)
	}
}
