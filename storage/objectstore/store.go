// Package objectstore defines the storage of named objects that backups and the journal
// archive share, and implements it for a directory. Package target adds S3 and opens
// either kind from its configuration.
package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"strings"
	"time"
)

// ErrNotFound means that the store is reachable and does not have the object. A missing
// directory or bucket is a different error, so that an outage never looks like data loss.
var ErrNotFound = errors.New("object not found")

// ErrCold means that an object exists, but must be retrieved from cold storage before Get can
// read it. Stat and List still work.
var ErrCold = errors.New("the object is in cold storage")

// Object describes a stored object.
type Object struct {
	Name     string
	Size     int64
	Modified time.Time
}

// Store holds objects under slash-separated names. No name may also be the parent of
// another. Several goroutines and processes can use one store at the same time.
type Store interface {
	// Put creates or replaces an object. The object is durable when Put returns nil.
	// Readers never see part of it, even if r fails.
	Put(ctx context.Context, name string, r io.Reader) error
	// Get opens an object. ctx must remain valid while the caller reads it.
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	Stat(ctx context.Context, name string) (Object, error)
	// List yields, in order, the objects whose names begin with prefix and sort after
	// the name given as after. An incomplete listing always ends with an error.
	List(ctx context.Context, prefix, after string) iter.Seq2[Object, error]
	// Dirs returns the sorted names of the directories directly below prefix, which is
	// empty or ends with a slash. A directory may have no objects left in it.
	Dirs(ctx context.Context, prefix string) ([]string, error)
	// Delete removes an object. It succeeds if the object does not exist.
	Delete(ctx context.Context, name string) error
	// Close releases idle connections.
	Close() error
	// String returns the location, without credentials.
	String() string
}

// CheckName rejects a name that could leave the store or collide with a temporary file.
func CheckName(name string) error {
	if !fs.ValidPath(name) || strings.Contains("/"+name, "/.") || strings.ContainsAny(name, "\\\x00") {
		return fmt.Errorf("%q is not a valid object name", name)
	}
	return nil
}

// ErrExists means that Create found the name in use.
var ErrExists = errors.New("the object exists")

// Exclusive is a Store in which writers can compete for a name.
type Exclusive interface {
	Store
	// Create is like Put, but returns ErrExists instead of replacing an object. After an
	// internal retry, that object may be the caller's own.
	Create(ctx context.Context, name string, data []byte) error
}

// Ranged is a Store that can read part of an object.
type Ranged interface {
	Store
	// ReadRange returns length bytes from offset. length must be positive. It returns
	// fewer bytes only if the object ends earlier, and never because a transfer failed.
	ReadRange(ctx context.Context, name string, offset, length int64) ([]byte, error)
}

// ReadAll returns the content of an object.
func ReadAll(ctx context.Context, store Store, name string) ([]byte, error) {
	r, err := store.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}
