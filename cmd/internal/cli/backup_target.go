package cli

import (
	"errors"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/objectstore"
	"github.com/edgereel/edgereel/storage/objectstore/target"
)

// connect returns the part of a restore's configuration that concerns the target.
func (f targetFlags) connect() (cfg restore.Config, err error) {
	if cfg.Target, cfg.Cluster, err = f.address(); err != nil {
		return cfg, err
	}
	if cfg.AsOfMS, err = f.asOfMS(cfg.Target); err != nil {
		return cfg, err
	}
	retry := target.Retry{For: f.RetryFor, Notify: func(err error, left time.Duration) {
		fmt.Fprintf(f.messages, "The target is not available (%.200q). Retrying for up to %s.\n", err.Error(), left.Round(time.Second))
	}}
	if cfg.Live, err = target.OpenRetrying(cfg.Target, retry); err != nil {
		return cfg, err
	}
	all := &targets{Store: cfg.Live}
	if cfg.Store = all; f.AsOf != nil {
		all.Store, _ = target.AsOf(cfg.Live, cfg.AsOfMS)
	}
	dir, _ := os.Getwd() // without one, a relative path fails when it is opened
	cfg.Target = cfg.Target.Resolved(dir)
	cfg.OpenTarget = func(other config.Target) (objectstore.Store, error) {
		store, err := target.OpenRetrying(restore.WithAccessOf(other, cfg.Target), retry)
		if err == nil {
			all.others = append(all.others, store)
		}
		return store, err
	}
	return cfg, nil
}

func (f targetFlags) asOfMS(t config.Target) (int64, error) {
	if f.AsOf == nil {
		return 0, nil
	}
	if _, _, isS3 := t.S3(); !isS3 {
		return 0, usage("--as-of needs a versioned S3 bucket; to undo operations, pass --time to a restore")
	}
	atMS, err := parseTimeMS("--as-of", *f.AsOf, time.Now())
	if err == nil && (atMS <= 0 || atMS > time.Now().UnixMilli()) {
		err = usage("--as-of must be a time in the bucket's past, and is in UTC unless it has a zone")
	}
	return atMS, err
}

// targets is a command's target. It also closes those of the cluster's predecessors.
type targets struct {
	objectstore.Store

	others []objectstore.Store
}

func (t *targets) Close() error {
	err := t.Store.Close()
	for _, other := range t.others {
		err = errors.Join(err, other.Close())
	}
	return err
}

// syncWriter makes a stream safe for several goroutines. A file already is.
func syncWriter(w io.Writer) io.Writer {
	if _, isFile := w.(*os.File); isFile {
		return w
	}
	return &serialWriter{w: w}
}

type serialWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func (s *serialWriter) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.w.Write(b)
}
