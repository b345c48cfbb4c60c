package restore

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// keepDownloads makes Run save the objects of a bucket for a later attempt.
func (j *Job) keepDownloads(store objectstore.Store) objectstore.Store {
	if _, _, isS3 := (config.Target{URL: store.String()}).S3(); !isS3 {
		return store
	}
	return keepingStore{store, j}
}

// keepingStore saves only encrypted objects. They never change, and their reader checks them against
// the current manifests, so an attempt cannot pass on anything outdated.
type keepingStore struct {
	objectstore.Store

	job *Job
}

func (s keepingStore) Get(ctx context.Context, name string) (io.ReadCloser, error) {
	if s.job.downloads == "" || !strings.HasSuffix(name, ".age") {
		return s.Store.Get(ctx, name)
	}
	sum := sha256.Sum256([]byte(name))
	path := filepath.Join(s.job.downloads, fmt.Sprintf("%x", sum[:1]), fmt.Sprintf("%x", sum[1:16]))
	if kept, err := os.Open(path); err == nil {
		return kept, nil
	}
	body, err := s.Store.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	partial, err := os.CreateTemp(filepath.Dir(s.job.downloads), "partial")
	if err != nil {
		return nil, errors.Join(err, body.Close())
	}
	return &keptBody{body: body, partial: partial, path: path}, nil
}

// keptBody copies a download to a file, which gets its name once it is complete.
type keptBody struct {
	body    io.ReadCloser
	partial *os.File
	path    string
}

func (k *keptBody) Read(b []byte) (int, error) {
	if k.partial == nil {
		return 0, io.EOF
	}
	n, err := io.TeeReader(k.body, k.partial).Read(b)
	if err != io.EOF { // a wrapped EOF is a broken connection
		return n, err
	}
	file := k.partial
	k.partial = nil
	if err := errors.Join(file.Sync(), file.Close(), os.MkdirAll(filepath.Dir(k.path), 0o700)); err != nil {
		return n, err
	}
	_ = os.Rename(file.Name(), k.path) // otherwise a later attempt downloads it again
	return n, io.EOF
}

func (k *keptBody) Close() error {
	if k.partial != nil {
		_ = k.partial.Close() // it is removed with the staging directory
	}
	return k.body.Close()
}
