package plain_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/testkit/poll"
)

func TestCheckpoint_AfterCommandsAndAfterAnInstalledSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		away := w.leader("").name
		w.close(away)
		var want []string
		for i := range 60 {
			want = append(want, fmt.Sprint("word-", i))
			w.say(want[i])
			if i >= 58 { // the log is kept back to the second-newest snapshot
				must(t, w.leader("").group.Snapshot())
			}
		}
		w.open(away)
		w.agree(want)
		for name, v := range w.nodes {
			var index uint64
			var seen []string
			poll.Until(t, "a checkpoint", time.Minute, func() bool {
				var err error
				index, _, err = v.group.Checkpoint(t.Context(), func() { seen = v.words.read() })
				return err == nil
			})
			var last raft.Log
			must(t, w.leader("").group.Entry(index, &last))
			if len(seen) != len(want) || string(last.Data) != "word-59" {
				t.Errorf("%s has %d words at the entry %q", name, len(seen), last.Data)
			}
		}
	})
}
