package backup

import "testing"

func TestNewestKeys_FollowsTheHeads(t *testing.T) {
	own := Keys{KeyIDs: []string{"k1", "k2"}, Shards: []uint32{1, 2}, TrustSeq: 2}
	next := Keys{KeyIDs: []string{"k1", "k2", "k3"}, Shards: own.Shards, TrustSeq: 3}
	for name, c := range map[string]struct {
		other      Keys
		uploadedMS int64
		headIndex  uint64 // the entries end at 40
		wantOther  bool
	}{
		"a newer trust record":              {next, 41, 40, false},
		"the same trust sequence":           {Keys{KeyIDs: next.KeyIDs, Shards: own.Shards, TrustSeq: 2}, 41, 40, false},
		"an interrupted upload":             {next, 41, 30, true},
		"long after an interrupted upload":  {next, 600_000, 30, false},
		"interrupted, without a key":        {Keys{KeyIDs: []string{"k1"}, Shards: own.Shards, TrustSeq: 3}, 41, 30, false},
		"interrupted, without a late shard": {Keys{KeyIDs: own.KeyIDs, Shards: []uint32{1}, TrustSeq: 3}, 41, 30, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			want, err := f.PutKeys(t.Context(), own, 2)
			must(t, err)
			must(t, f.PutHead(t.Context(), Registry, Head{Position: positionAt(c.headIndex), Snapshot: &f.snapshot, Keys: want.Name}))
			other, err := f.PutKeys(t.Context(), c.other, c.uploadedMS)
			if must(t, err); c.wantOther {
				want = other
			}
			if got, err := f.NewestKeys(t.Context()); err != nil || got.Name != want.Name {
				t.Errorf("got %s, want %s: %v", got.Name, want.Name, err)
			}
		})
	}
}
