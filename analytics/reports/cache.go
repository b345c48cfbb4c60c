package reports

import (
	"context"
	"time"

	"github.com/maypok86/otter/v2"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const (
	maxEntryBytes    = 1 << 20
	memoryCacheBytes = 64 << 20
	// entryOverheadBytes is charged for a key and its bookkeeping.
	entryOverheadBytes = 256
)

// Cache stores encoded reports. A key's value never changes, so a cache cannot be stale and
// may forget anything at any time.
type Cache interface {
	Get(ctx context.Context, key string) ([]byte, bool)
	// Set stores a value that is unlikely to be needed after the given time.
	Set(ctx context.Context, key string, value []byte, useful time.Duration)
}

// lifetime is short for a provisional report, whose key changes with the next event.
func lifetime(coverage *edgereelv1.ReportCoverage) time.Duration {
	if coverage.GetProvisional() {
		return 10 * time.Second
	}
	return 10 * time.Minute
}

type memoryCache struct{ entries *otter.Cache[string, []byte] }

// NewMemoryCache returns a Cache that holds at most 64 MiB. Inlining it would compile
// otter's generic code again in the caller's package, which takes seconds.
//
//go:noinline
func NewMemoryCache() Cache {
	return memoryCache{otter.Must(&otter.Options[string, []byte]{
		MaximumWeight: memoryCacheBytes,
		Weigher:       func(_ string, value []byte) uint32 { return uint32(cap(value) + entryOverheadBytes) },
		Executor:      func(evict func()) { evict() },
	})}
}

func (m memoryCache) Get(_ context.Context, key string) ([]byte, bool) {
	return m.entries.GetIfPresent(key)
}

func (m memoryCache) Set(_ context.Context, key string, value []byte, _ time.Duration) {
	m.entries.Set(key, value)
}
