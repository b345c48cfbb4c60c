// Package target opens the object store that a [objectstore.Target] describes: a directory,
// or a bucket of an S3-compatible server.
package target

import (
	"cmp"
	"fmt"
	"net/url"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/edgereel/edgereel/storage/objectstore"
)

const (
	amazonEndpoint = "https://s3.amazonaws.com"
	// attempts is how often a request is sent if it fails with a temporary error.
	attempts = 5
	// stallTimeout ends a connection on which no data moves in either direction.
	stallTimeout = 30 * time.Second
)

// Open returns the store of a target. It does not contact the target, so a node can
// start while the target is down.
func Open(cfg objectstore.Target) (objectstore.Store, error) { return OpenExclusive(cfg) }

// OpenRetrying is like Open, for a command that waits for the end of an outage.
func OpenRetrying(cfg objectstore.Target, retry Retry) (objectstore.Store, error) {
	store, err := Open(cfg)
	if bucket, ok := store.(*s3); ok {
		bucket.retry = retry
	}
	return store, err
}

// OpenExclusive is like Open, for a caller that needs conditional writes.
func OpenExclusive(cfg objectstore.Target) (objectstore.Exclusive, error) { return openFull(cfg) }

// fullStore is what both kinds of target implement.
type fullStore interface {
	objectstore.Exclusive
	objectstore.Ranged
}

func openFull(cfg objectstore.Target) (fullStore, error) {
	if err := cfg.Validate("target"); err != nil {
		return nil, err
	}
	if _, _, ok := cfg.S3(); !ok {
		return objectstore.Dir{Root: cfg.URL}, nil
	}
	store, err := openS3(cfg, stallTimeout)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", cfg.URL, err)
	}
	return store, nil
}

func openS3(cfg objectstore.Target, stall time.Duration) (*s3, error) {
	endpoint, err := url.Parse(cmp.Or(cfg.Endpoint, amazonEndpoint))
	if err != nil {
		return nil, err
	}
	transport, err := newTransport(cfg.CAFile, stall)
	if err != nil {
		return nil, err
	}
	client, err := minio.New(endpoint.Host, &minio.Options{
		Creds: credentialsOf(cfg), Secure: endpoint.Scheme == "https", Transport: progressTransport{transport}, Region: cfg.Region,
		MaxRetries: attempts,
	})
	if err != nil {
		return nil, err
	}
	// The library prefers Amazon's dual-stack names, which a private network may not be able to reach.
	client.SetS3EnableDualstack(strings.Contains(endpoint.Host, ".dualstack."))
	bucket, prefix, _ := cfg.S3()
	if prefix != "" {
		prefix += "/"
	}
	return &s3{client: client, transport: transport, bucket: bucket, prefix: prefix}, nil
}
