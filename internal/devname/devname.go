// Package devname makes and recognizes the names of the sandboxes that `edgereel dev` creates.
package devname

import (
	"crypto/rand"
	"encoding/hex"
	"regexp"
)

var pattern = regexp.MustCompile(`^dev-[0-9a-f]{8}$`)

// New returns a random name for a sandbox.
func New() string {
	var id [4]byte
	_, _ = rand.Read(id[:]) // it never fails
	return "dev-" + hex.EncodeToString(id[:])
}

// Is reports whether the named cluster is a sandbox.
func Is(cluster string) bool { return pattern.MatchString(cluster) }
