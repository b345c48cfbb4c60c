package restore

import (
	"crypto/ed25519"
	"errors"
	"io"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// putSeries adds a series for a new key to cfg's target. Shard 1 and the registry end at endMS.
func putSeries(t *testing.T, cfg *Config, keys backup.Keys, endMS int64, edit func(backup.Heads)) {
	t.Helper()
	key, _ := age.GenerateX25519Identity()
	cfg.Identities = append(cfg.Identities, key)
	w, err := backup.NewWriter(backup.WriterConfig{
		Store: cfg.Store, Cluster: cfg.Cluster, Node: "a", Recipients: []string{key.Recipient().String()}, SigningKey: ed25519.NewKeyFromSeed(make([]byte, 32)),
	})
	if err != nil {
		t.Fatal(err)
	}
	_, err = w.PutKeys(t.Context(), keys, endMS)
	heads, end := backup.Heads{}, backup.Position{Index: uint64(endMS), ToMS: endMS, RestorePointMS: endMS}
	for group := range uint32(2) {
		m, putErr := w.Put(t.Context(), backup.Manifest{Kind: backup.KindSnapshot, Group: group, Position: end}, func(io.Writer) error { return nil })
		heads[group], err = backup.Head{Serial: 1, Position: end, Snapshot: &m}, errors.Join(err, putErr)
	}
	edit(heads)
	if err := errors.Join(err, w.PutHeads(t.Context(), heads)); err != nil {
		t.Fatal(err)
	}
}

// The recipients changed a day before the cluster was lost.
func TestOpen_NeverFallsBackToAFormerSeriesSilently(t *testing.T) {
	const formerMS, currentMS = 1000, 86_400_000
	oneShard := backup.Keys{Shards: []uint32{1}}
	keep, lose := func(backup.Heads) {}, func(heads backup.Heads) { clear(heads) }
	for name, c := range map[string]struct {
		keys       backup.Keys
		edit       func(backup.Heads)
		identities int
		wantErr    error
		// wantMS is the end of shard 1 with AllowMissing.
		wantMS int64
	}{
		"intact":                       {oneShard, keep, 2, nil, currentMS},
		"lost heads":                   {oneShard, lose, 2, backup.ErrMissingManifest, currentMS},
		"lost heads and a former key":  {oneShard, lose, 1, backup.ErrWrongKey, formerMS},
		"a snapshot is being replaced": {oneShard, func(h backup.Heads) { h[1] = backup.Head{Serial: 2, Position: h[1].Position} }, 2, nil, currentMS},
		"a shard was just added":       {backup.Keys{Shards: []uint32{1, 2}, Added: []backup.AddedShard{{ID: 2}}}, keep, 2, nil, currentMS},
	} {
		t.Run(name, func(t *testing.T) {
			cfg := Config{ReaderConfig: backup.ReaderConfig{Store: objectstore.Dir{Root: t.TempDir()}, Cluster: "prod"}, AtMS: backup.Latest, Now: time.Now}
			putSeries(t, &cfg, oneShard, formerMS, keep)
			putSeries(t, &cfg, c.keys, currentMS, c.edit)
			cfg.Identities = cfg.Identities[:c.identities]
			if _, err := Open(t.Context(), cfg); !errors.Is(err, c.wantErr) {
				t.Errorf("got %v, want %v", err, c.wantErr)
			}
			cfg.AllowMissing = true
			j, err := Open(t.Context(), cfg)
			if err != nil {
				t.Fatal(err)
			}
			if got := j.wanted.chains[1].End.RestorePointMS; got != c.wantMS {
				t.Errorf("the restore ends at %d, want %d", got, c.wantMS)
			}
		})
	}
}
