package rebalance_test

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/lineage"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/cluster/settingsync"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/shards/keyfiles"
	"github.com/edgereel/edgereel/node/shards/shardsettings"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/storage/objectstore/target"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/wallet"
)

const keyFileKeys = 16

// expireKeys deposits under the ids old-0 and so on, lets them expire, and adds two files of young ids.
// It waits until all but the newest young ones are in files.
func (c *cluster) expireKeys(id string, count int) (files []wallet.KeyFile) {
	parsed, err := wallet.ParseID(id)
	c.must(err)
	setClock := func(to time.Time) {
		c.commitOp(1, &wallet.Clock{Meta: wallet.Meta{Reason: "test"}, ReadingsMS: []int64{to.UnixMilli()}})
	}
	deposit := func(txn string) {
		c.commit(1, func(sh *wallet.Shard) wallet.Op {
			return sh.WithNewKeys(&wallet.Deposit{Cash: wallet.Cash{Operator: "acme", Wallet: parsed, TransactionID: txn, AmountMinor: 1, Currency: "EUR"}})
		})
	}
	setClock(time.Now().AddDate(0, 0, -125))
	for i := range count {
		deposit(fmt.Sprint("old-", i))
	}
	setClock(time.Now())
	for i := range 2 * keyFileKeys {
		deposit(fmt.Sprint("young-", i))
	}
	patience.NoError(c.T, "the keys leave memory", func() error {
		if c.leaderOf(1).View(func(sh *wallet.Shard) { files = sh.KeyFiles() }); len(files) != count/keyFileKeys+1 {
			return fmt.Errorf("there are %d files", len(files))
		}
		return nil
	})
	return files
}

// wantOldKeysKnown retries old and young payments, and makes a new one.
func (c *cluster) wantOldKeysKnown(id, newTxn string) {
	c.Helper()
	operator := c.client.Operator(c.token)
	deposit := func(txn string) (*edgereelv1.CashResponse, error) {
		return operator.Deposit(c.Context(), &edgereelv1.DepositRequest{Wallet: id, TransactionId: txn, AmountMinor: 1, Currency: "EUR"})
	}
	patience.NoError(c.T, "a new payment", func() error { _, err := deposit(newTxn); return err })
	for _, txn := range []string{"old-0", "old-20", "old-47"} {
		c.wantCode("key_expired")(deposit(txn))
	}
	if res, err := deposit("young-0"); err != nil || !res.GetRepeat() {
		c.Errorf("a young retry: %v, %v", res, err)
	}
}

func (c *cluster) awaitKeyFiles(name string, files []wallet.KeyFile) {
	c.Helper()
	patience.NoError(c.T, name+" has the key files", func() error {
		for _, f := range files {
			if _, err := keyfiles.DirOf(c.configs[name].Data, 1).Read(f); err != nil {
				return err
			}
		}
		return nil
	})
}

func TestKeyFiles_SurviveLossMovesAndRecovery(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		id := c.openWallet("ann", "eu")
		c.stop("ap1")
		files := c.expireKeys(id, 48)
		c.wantOldKeysKnown(id, "first")
		operator := c.client.Operator(c.token)
		for txn, want := range map[string]edgereelv1.TransactionState{
			"old-5": edgereelv1.TransactionState_TRANSACTION_STATE_APPLIED, "never": edgereelv1.TransactionState_TRANSACTION_STATE_NEVER_SEEN,
		} {
			if res, err := operator.LookUpTransaction(c.Context(), &edgereelv1.LookUpTransactionRequest{Wallet: id, TransactionId: txn}); err != nil || res.GetState() != want {
				c.Errorf("%s: %v, %v", txn, res, err)
			}
		}
		_, err := operator.BlockPlayer(c.Context(), &edgereelv1.BlockPlayerRequest{Player: "ann", Key: "k", Reason: "test", Person: "sam", AllowDeposits: true})
		c.must(err)

		c.start("ap1")
		c.awaitKeyFiles("ap1", files)
		c.must(os.WriteFile(keyfiles.DirOf(c.configs["ap1"].Data, 1).Path(files[0]), nil, 0o600))
		<-time.After(4 * time.Minute) // the scrub reads one file a minute
		c.awaitKeyFiles("ap1", files)

		c.join("", "eu2")
		c.rebalance(drain("eu1"))
		c.wantHeld(map[string]int{"eu2": 1, "us1": 1, "ap1": 1})
		if missing := keyfiles.DirOf(c.configs["eu2"].Data, 1).Missing(files); len(missing) > 0 {
			c.Errorf("the move ended without %v", missing)
		}
		c.wantOldKeysKnown(id, "third")

		c.recoverAlone(1)
		c.awaitKeyFiles("ap1", files)
	})
}

// hideKeyFiles restarts voters with a plain file in the place of their key files, so that they can
// neither fetch nor rebuild them. The returned function brings back a voter's directory.
func (c *cluster) hideKeyFiles(names ...string) (reveal func(name string)) {
	dir := func(name string) string { return string(keyfiles.DirOf(c.configs[name].Data, 1)) }
	c.stop(names...)
	for _, name := range names {
		c.must(os.Rename(dir(name), dir(name)+".hidden"))
		c.must(os.WriteFile(dir(name), nil, 0o600))
	}
	c.start(names...)
	return func(name string) {
		c.must(os.Remove(dir(name)))
		c.must(os.Rename(dir(name)+".hidden", dir(name)))
	}
}

func (c *cluster) depositCent(id, txn string) (*edgereelv1.CashResponse, error) {
	return c.client.Operator(c.token).Deposit(c.Context(), &edgereelv1.DepositRequest{Wallet: id, TransactionId: txn, AmountMinor: 1, Currency: "EUR"})
}

// The home voter cannot get the files. It is not asked to lead, and hands over if it is made to.
func TestKeyFiles_AVoterWithoutThemDoesNotLead(t *testing.T) {
	run(t, 1, func(c *cluster) {
		id := c.openWallet("ann", "eu")
		files := c.expireKeys(id, 48)
		c.awaitKeyFiles("us1", files)
		c.awaitKeyFiles("ap1", files)
		reveal, home := c.hideKeyFiles("eu1"), c.nodes["eu1"].Group(1)
		for i := range 40 {
			<-time.After(time.Second)
			if _, err := c.depositCent(id, fmt.Sprint("meanwhile-", i)); err != nil || home.Leads() {
				c.Fatalf("after %d s, the deposit returned %v, or the home voter leads", i, err)
			}
		}
		c.must(c.leaderOf(1).GiveTo(c.Context(), "eu1"))
		began := time.Now()
		if _, err := c.depositCent(id, "forced"); err != nil || home.Leads() || time.Since(began) > time.Second {
			c.Fatalf("the deposit returned %v after %s, or the home voter still leads", err, time.Since(began))
		}
		reveal("eu1")
		patience.NoError(c.T, "leadership goes home", func() error {
			if !home.Leads() {
				return errors.New("it has not")
			}
			return nil
		})
		c.wantOldKeysKnown(id, "new")
	})
}

// While no voter has the files, the shard keeps its leader and refuses only what needs them.
func TestKeyFiles_AreRebuiltFromTheJournal(t *testing.T) {
	run(t, 1, func(c *cluster) {
		id := c.openWallet("ann", "eu")
		operator := c.client.Operator(c.token)
		_, err := operator.BlockPlayer(c.Context(), &edgereelv1.BlockPlayerRequest{Player: "bea", Key: "k", Reason: "test", Person: "sam", AllowUnknownPlayer: true})
		c.must(err)
		files, all := c.expireKeys(id, 48), []string{"eu1", "us1", "ap1"}
		for _, name := range all {
			c.awaitKeyFiles(name, files)
		}
		c.hideKeyFiles(all...)
		patience.NoError(c.T, "a retry from memory", func() error { _, err := c.depositCent(id, "young-31"); return err })
		<-time.After(3 * time.Second) // every voter has replayed its log, and has noticed what it lacks
		term := c.leaderOf(1).Status().Term
		for _, txn := range []string{"old-0", "young-0", "new"} {
			ctx, cancel := context.WithTimeout(c.Context(), 2*time.Second) // the client retries until then
			_, err := operator.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: id, TransactionId: txn, AmountMinor: 1, Currency: "EUR"})
			if cancel(); err == nil || client.CodeOf(err) == "key_expired" {
				c.Errorf("%s without the files: %v", txn, err)
			}
		}
		if c.openWallet("cid", "eu"); c.leaderOf(1).Status().Term != term {
			c.Error("leadership has moved although no voter has the files")
		}

		for _, name := range all {
			c.must(os.Remove(string(keyfiles.DirOf(c.configs[name].Data, 1))))
		}
		for _, name := range all {
			c.awaitKeyFiles(name, files)
		}
		c.wantOldKeysKnown(id, "new")
		reverse := func(txn string) (*edgereelv1.CashResponse, error) {
			return operator.Reverse(c.Context(), &edgereelv1.ReverseRequest{Wallet: id, TransactionId: txn, OriginalTransactionId: "young-1"})
		}
		if res, err := reverse("back"); err != nil || res.GetTombstone() || res.GetBalanceMinor() != 48+2*keyFileKeys {
			c.Errorf("the reversal returned %v, %v", res, err)
		}
		c.wantCode("already_reversed")(reverse("again"))
		if res, err := operator.LookUpTransaction(c.Context(), &edgereelv1.LookUpTransactionRequest{Wallet: id, TransactionId: "young-1"}); res.GetReversal() == nil {
			c.Errorf("the look-up returned %v, %v", res, err)
		}
	})
}

// backedUp is a cluster with a backup in a directory.
type backedUp struct {
	*cluster
	restore restore.Config
}

// startBackup restarts the nodes with a backup.
func (c *cluster) startBackup() *backedUp {
	key, err := age.GenerateX25519Identity()
	c.must(err)
	to, names := config.Target{URL: c.TempDir()}, slices.Sorted(maps.Keys(c.nodes))
	c.stop(names...)
	for name, cfg := range c.configs {
		cfg.Backup.Target, cfg.Backup.Recipients, cfg.Backup.RetentionHours = to, []string{key.Recipient().String()}, 1
		c.configs[name] = cfg
	}
	c.start(names...)
	store, err := target.Open(to)
	c.must(err)
	c.Cleanup(func() { c.must(store.Close()) })
	return &backedUp{c, restore.Config{
		ReaderConfig: backup.ReaderConfig{Store: store, Cluster: "test", Identities: []age.Identity{key}}, Target: to, AtMS: backup.Latest, Role: lineage.Copy,
		Now: time.Now, Rand: rand.Reader,
	}}
}

func (b *backedUp) verify() error {
	v, err := restore.Verify(b.Context(), b.restore)
	if err == nil && (!v.Restorable || len(v.Findings) > 0) {
		err = fmt.Errorf("%+v", v.Findings)
	}
	return err
}

func (b *backedUp) completeSince(atMS int64) error {
	for _, g := range call(b.cluster, (*client.NodeCaller).GetBackup, &edgereelv1.GetBackupRequest{}).GetGroups() {
		if g.GetSnapshotMs() < atMS || !g.GetHistoryComplete() {
			return fmt.Errorf("%v", g)
		}
	}
	return nil
}

func (b *backedUp) backUp() {
	b.Helper()
	requestedMS := call(b.cluster, (*client.NodeCaller).BackUpNow, &edgereelv1.BackUpNowRequest{}).GetRequestedMs()
	patience.NoError(b.T, "a complete backup", func() error { return b.completeSince(requestedMS) })
	b.must(b.verify())
}

// restoreAlone restores the backup for one voter, and returns that voter's key files.
func (b *backedUp) restoreAlone() (*restore.Result, keyfiles.Dir) {
	result, data, err := b.restoreAs("next")
	b.must(err)
	return result, keyfiles.DirOf(data, 1)
}

// restoreAs restores the backup for one voter, and returns its data directory.
func (b *backedUp) restoreAs(cluster string) (_ *restore.Result, data string, _ error) {
	job, err := restore.Open(b.Context(), b.restore)
	b.must(err)
	own := b.configs["ap1"]
	plan, err := job.Fit(provision.Plan{
		Cluster: cluster, Voters: func(int) []string { return []string{"ap1"} },
		Nodes: []provision.Node{{Peer: own.Self(), Config: config.Config{Addresses: own.Addresses}}},
	})
	b.must(err)
	dir := filepath.Join(b.TempDir(), "next")
	result, err := job.Run(b.Context(), plan, dir)
	if err != nil {
		return nil, "", err
	}
	restored, err := restore.NodeConfig(provision.Folder(dir), "ap1")
	b.must(err)
	return result, restored.Data, nil
}

func TestKeyFiles_AreBackedUpAndRestored(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		b := c.startBackup()
		id := c.openWallet("ann", "eu")
		files := c.expireKeys(id, 48)
		b.backUp()
		stored, err := filepath.Glob(filepath.Join(b.restore.Target.URL, "test", "*", "shard-1", "expired", "*1.json"))
		if err != nil || len(stored) != 1 {
			c.Fatalf("the backup has %q: %v", stored, err)
		}
		if c.must(os.Remove(stored[0])); b.verify() == nil {
			c.Error("a backup that lacks a key file is restorable")
		}
		b.backUp()

		// The restore must reserve this payment's id, in a shard that has key files.
		beforeMS := time.Now().Add(2 * time.Second).UnixMilli()
		<-time.After(5 * time.Second)
		c.wantOldKeysKnown(id, "undone")
		b.backUp()
		b.restore.AtMS = beforeMS
		if result, dir := b.restoreAlone(); result.UndoneCash != 1 || len(dir.Missing(files)) > 0 {
			c.Errorf("restored %+v, or a key file is missing", result)
		}
	})
}

// writeOffKeyFile deletes a key file from all voters, and writes it off before they can rebuild it.
func (c *cluster) writeOffKeyFile(f wallet.KeyFile) {
	for name := range c.nodes {
		path := keyfiles.DirOf(c.configs[name].Data, 1).Path(f)
		c.must(os.WriteFile(strings.TrimSuffix(path, ".keys")+".lost", nil, 0o600))
		c.must(os.Remove(path))
	}
}

func TestKeyFiles_WriteOffReachesTheBackup(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		files := c.expireKeys(c.openWallet("ann", "eu"), 48)
		all := []string{"eu1", "us1", "ap1"}
		for _, name := range all {
			c.awaitKeyFiles(name, files)
		}
		reveal := c.hideKeyFiles(all...)
		b := c.startBackup()
		patience.NoError(c.T, "a snapshot", func() error {
			for _, g := range call(c, (*client.NodeCaller).GetBackup, &edgereelv1.GetBackupRequest{}).GetGroups() {
				if g.GetGroup() == 1 && g.GetSnapshotMs() > 0 {
					return nil
				}
			}
			return errors.New("the shard has none")
		})
		for range 30 {
			if <-time.After(time.Second); b.completeSince(1) == nil {
				c.Errorf("the backup counts as complete, but verifying it says: %v", b.verify())
				break
			}
		}
		for _, name := range all {
			reveal(name)
		}
		c.writeOffKeyFile(files[1])
		b.backUp()
		if _, dir := b.restoreAlone(); len(dir.Missing(files)) > 0 || !dir.WrittenOff(files[1]) {
			c.Errorf("the restored voter lacks %v, or the write-off", dir.Missing(files))
		}
	})
}

func TestKeyFiles_WriteOffReachesANewVoter(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		id := c.openWallet("ann", "eu")
		files := c.expireKeys(id, 64)
		for name := range c.nodes {
			c.awaitKeyFiles(name, files)
		}
		c.writeOffKeyFile(files[3])
		c.join("", "eu2")
		c.rebalance(drain("eu1"))
		c.wantHeld(map[string]int{"eu2": 1, "us1": 1, "ap1": 1})
		c.wantOldKeysKnown(id, "new")
	})
}

// A recovery opens a wallet that a shard lacks, and then blocks it.
func TestKeyFiles_DoNotReorderCopiedBlocks(t *testing.T) {
	run(t, 1, func(c *cluster) {
		c.expireKeys(c.openWallet("ann", "eu"), 16)
		want := shardsettings.Settings{Wallets: map[wallet.ID]shardsettings.Wallet{}}
		for i := range byte(20) {
			want.Wallets[wallet.ID{1, i}] = shardsettings.Wallet{
				BlockState: wallet.BlockState{Blocked: wallet.BlockedPlay, Tokens: 1, Number: 1}, Operator: "acme", Currency: "EUR",
			}
		}
		c.must(settingsync.Supply(c.Context(), c.leaderOf(1), want, wallet.Meta{Actor: "recovery", Reason: "test"}))
		c.leaderOf(1).View(func(sh *wallet.Shard) {
			for id := range want.Wallets {
				if have, _ := sh.WalletBlock(id); have.Blocked != wallet.BlockedPlay {
					c.Errorf("wallet %s has %+v", id, have)
				}
			}
		})
	})
}

// An expired id belongs to its brand, and stays expired when a shard is added.
func TestKeyFiles_WithTwoBrandsAndAnAddedShard(t *testing.T) {
	tier.CI(t)
	run(t, 1, func(c *cluster) {
		id := c.openWallet("ann", "eu")
		patience.NoError(c.T, "a second brand", func() error {
			_, err := c.client.Operator(c.token).SetBrand(c.Context(), &edgereelv1.SetBrandRequest{Operator: "rival", Create: true, Jurisdiction: new("test"), Reason: "new"})
			return err
		})
		c.expireKeys(id, 48)
		c.rebalance(&edgereelv1.RebalanceGoal{AddShards: []string{"us"}})
		c.settle()
		c.wantOldKeysKnown(id, "new")
		rival := c.staff("rival", "rita", token.RoleOperator)
		for home, req := range map[string]*edgereelv1.DepositRequest{
			"eu": {TransactionId: "old-0", AmountMinor: 1, Currency: "EUR"}, "us": {TransactionId: "old-20", AmountMinor: 1, Currency: "USD"},
		} {
			req.Wallet = c.open(rival, req.GetCurrency(), home)
			for _, repeat := range []bool{false, true} {
				before := rival.Stats().Attempts
				res, err := rival.Deposit(c.Context(), req)
				resent := rival.Stats().Attempts > before+1 // the response can then repeat the call's own first attempt
				if err != nil || res.GetBalanceMinor() != 1 || res.GetRepeat() != repeat && (repeat || !resent) {
					c.Errorf("the other brand's deposit in %s: %v, %v", home, res, err)
				}
			}
		}
		c.wantOldKeysKnown(id, "later")
	})
}
