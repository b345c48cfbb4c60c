package fence

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/leader"
)

func TestFence_StopsTheOldHostsOfAnArea(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inEpoch := func(epoch uint32, dir string, held ...uint32) Config {
			return inAreas(Config{DataDir: dir, Epoch: func(uint32) uint32 { return epoch }}, held...)
		}
		healthy, _ := voter(t, inEpoch(1, "", 3), nil)
		restored, _ := voter(t, inEpoch(2, "", 1, 2), healthy)
		dir := t.TempDir()
		old, stop := voter(t, inEpoch(1, dir, 1, 2), restored)
		target, tree := read(t, old.cfg.Store)
		tree = tree.With(tree.DeclareArea(lineage.AreaTakeover{Cluster: "old", Name: "us", Epoch: 2, Shards: []uint32{1, 2}}, 0))
		if err := target.Write(t.Context(), key, tree); err != nil {
			t.Fatal(err)
		}
		for old.AreaEpoch() == 0 {
			advance(time.Second)
		}
		wantCode(t, old, 2, leader.CodeClusterReplaced)
		wantUploads(t, old, true) // its last ones
		advance(defaultInterval / 2)
		wantUploads(t, old, false)
		for shard, f := range map[uint32]*Fence{1: restored, 3: healthy} {
			if wantCode(t, f, shard, ""); f.AreaEpoch() != 2 || f.IsSidelined() || len(f.State().Successors) > 0 {
				t.Errorf("the voter of shard %d has the state %+v", shard, f.State())
			}
			wantUploads(t, f, true)
		}

		stop()
		old, _ = voter(t, inEpoch(1, dir, 1, 2), restored) // its new target lacks the record
		wantCode(t, old, 1, leader.CodeClusterReplaced)
		wantUploads(t, old, false)
	})
}

func TestFence_LetsAnOldHostMakeItsNextUpload(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old, _ := voter(t, inAreas(Config{UploadInterval: time.Minute, Epoch: func(uint32) uint32 { return 1 }}, 1), nil)
		advance(time.Second)
		target, tree := read(t, old.cfg.Store)
		tree = tree.With(tree.DeclareArea(lineage.AreaTakeover{Cluster: "old", Name: "us", Epoch: 2, Shards: []uint32{1}}, 0))
		if err := target.Write(t.Context(), key, tree); err != nil {
			t.Fatal(err)
		}
		for old.AreaEpoch() == 0 {
			advance(time.Second)
		}
		advance(time.Minute)
		wantUploads(t, old, true)
		advance(defaultInterval / 4)
		wantUploads(t, old, false)
	})
}
