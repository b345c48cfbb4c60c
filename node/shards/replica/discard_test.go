package replica

import (
	"errors"
	"log/slog"
	"os"
	"testing"

	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/wallet"
)

// A deletion has failed, and is repeated at the next start. The shard may have returned by then.
func TestDeleteDiscarded_KeepsTheKeyFilesOfAReturnedShard(t *testing.T) {
	const shard = 3
	data := t.TempDir()
	store, err := storage.Open(storage.Config{Dir: data, Cluster: "c", Node: "a"})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = store.Close() }()
	m, dir := NewManager(Config{Store: store, DataDir: data, Log: slog.New(slog.DiscardHandler)}), keyfiles.DirOf(data, shard)
	file, content := wallet.EncodeKeyFile([]wallet.ID{{1}})
	for _, returned := range []bool{false, true} {
		st := State{Version: stateVersion, Copy: 1, Deletes: true}
		err := errors.Join(st.Save(store, shard), dir.Write(file, content))
		if returned {
			err = errors.Join(err, os.MkdirAll(store.JournalDir(st.StoreID(shard)), 0o700))
		}
		if err := errors.Join(err, m.DeleteDiscarded(shard)); err != nil {
			t.Fatal(err)
		}
		if _, err := dir.Read(file); (err == nil) != returned {
			t.Errorf("returned: %t, key file: %v", returned, err)
		}
	}
}
