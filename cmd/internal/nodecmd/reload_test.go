package nodecmd_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/cmd/internal/nodecmd"
	"github.com/edgereel/edgereel/node"
)

// The admin address answers while the log is replayed, which may take long.
func TestReload_OfANodeThatStarts(t *testing.T) {
	path, _ := oneNode(t)
	enough := errors.New("the test has seen enough")
	err := nodecmd.RunWith(t.Context(), nodecmd.Options{Config: path}, func(ctx context.Context, o node.Options) (nodecmd.Node, error) {
		defer closeSockets(t, o)
		if _, err := nodecmd.Reload(ctx, path, false); err == nil || !strings.Contains(err.Error(), "retry when it is ready") {
			t.Errorf("the reload ends with %v", err)
		}
		return nil, enough
	})
	if !errors.Is(err, enough) {
		t.Fatal(err)
	}
}
