package webhook

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"time"
)

const controlName = "control.json"

// control applies to all shards of a webhook.
type control struct {
	// Revision changes with every command. A shard that sees a new one reads its requests,
	// and stops waiting for Retry-After.
	Revision string `json:"revision"`
	// Disabled is when the URL with the digest GoneURL responded with status 410.
	Disabled time.Time `json:"disabled,omitzero"`
	GoneURL  string    `json:"gone_url,omitempty"`
}

func urlDigest(url string) string {
	sum := sha256.Sum256([]byte(url))
	return hex.EncodeToString(sum[:8])
}

func (c control) disables(url string) bool { return c.GoneURL == urlDigest(url) }

func (f files) control(ctx context.Context) (control, error) {
	var c control
	err := f.load(ctx, controlName, &c)
	return c, err
}

// revise stores c under a new revision.
func (f files) revise(ctx context.Context, c control) error {
	c.Revision = rand.Text()
	return f.save(ctx, controlName, c)
}

// notify makes the shards look at what a command has stored.
func (f files) notify(ctx context.Context) error {
	c, err := f.control(ctx)
	if err != nil {
		return err
	}
	return f.revise(ctx, c)
}
