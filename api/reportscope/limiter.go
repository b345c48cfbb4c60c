package reportscope

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api"
)

// maxWait is shorter than a node waits for a report, so that the caller learns the cause.
const maxWait = 5 * time.Second

// Limiter limits the concurrent reports of each tenant, so that slow ones leave connections for
// the other tenants. The zero value is ready for concurrent use.
type Limiter struct {
	// slots has a semaphore for each scope that a valid token has had.
	slots sync.Map
}

// Acquire waits until the scope has fewer than limit reports running. The caller must call
// release when its report is complete.
func (l *Limiter) Acquire(ctx context.Context, scope Scope, limit int) (release func(), err error) {
	stored, _ := l.slots.LoadOrStore(fmt.Sprintf("%#v", scope), make(chan struct{}, limit))
	slots := stored.(chan struct{})
	ctx, cancel := context.WithTimeout(ctx, maxWait)
	defer cancel()
	select {
	case slots <- struct{}{}:
		return func() { <-slots }, nil
	case <-ctx.Done():
		return nil, api.RefuseWithHint("overloaded", "Request fewer reports at a time, or shorter periods.", "the report did not start, because your earlier reports are still running")
	}
}
