package webhook

import (
	"errors"
	"testing"

	"github.com/edgereel/edgereel/analytics"
	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/storage/objectstore"
)

func TestStarts_AWebhookWithOnlyCursorsContinues(t *testing.T) {
	ctx, s := t.Context(), &Sink{files: filesOf(objectstore.Dir{Root: t.TempDir()}, "crm")}
	if _, err := s.Starts(ctx); !errors.Is(err, analytics.ErrEmpty) {
		t.Fatalf("a new webhook returned %v", err)
	}
	if err := s.files.save(ctx, stateName(1), state{Cursor: api.FormatCursor(&edgereelv1.Cursor{Shard: 1, Seq: 2})}); err != nil {
		t.Fatal(err)
	}
	if starts, err := s.Starts(ctx); err != nil || len(starts) > 0 {
		t.Errorf("got %v and %v, want the beginning of every shard", starts, err)
	}
	if _, err := s.files.starts(ctx); err != nil {
		t.Errorf("the migration was not recorded: %v", err)
	}
}
