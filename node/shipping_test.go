package node_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"filippo.io/age"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/storage/objectstore/target"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/servers"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestShipping_Directory(t *testing.T) {
	tier.CI(t)
	loopback.Simulate(t, func(t *testing.T) {
		testShipping(t, config.Target{URL: t.TempDir()})
	})
}

func TestLong_ShippingToS3(t *testing.T) {
	tier.Long(t)
	testShipping(t, servers.Start(t))
}

// testShipping turns the backup on for a cluster that already has archived history.
func testShipping(t *testing.T, to config.Target) {
	archive := t.TempDir()
	c := newClusterWith(t, func(cfg *config.Config) { cfg.Storage.Archive = config.Archive{Folder: archive, AfterHours: 1e-6} })
	p := c.newPlayer(t, "shipped-player", "eu-west", 1000)
	deposits := 0
	deposit := func(node, times int) {
		for range times {
			deposits++
			poll.Value(t, "deposit", patience, func(ctx context.Context) (any, error) {
				return edgereelv1connect.NewOperatorServiceClient(c.client(node, c.operator)).Deposit(ctx,
					&edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: fmt.Sprint("shipped-deposit-", deposits), AmountMinor: 1, Currency: "EUR"})
			})
		}
	}
	deposit(0, 100)
	poll.Value(t, "archived segments", patience, func(context.Context) ([]string, error) {
		local, err := filepath.Glob(filepath.Join(c.dir, "*", "data", "journal", "00000001", "*.seg"))
		if len(local) > len(c.nodes) {
			err = fmt.Errorf("still local: %v", local)
		}
		return local, err
	})
	key, err := age.GenerateX25519Identity()
	must(t, err)
	for i := range c.nodes {
		must(t, c.nodes[i].Close())
		c.configs[i].Backup = config.Backup{Target: to, Recipients: []string{key.Recipient().String()}, RetentionHours: 1}
		c.configs[i].Limits = c.configs[0].Limits
		c.start(i)
	}
	status := c.awaitShipped(t, 0, 0)
	store, err := target.Open(to)
	must(t, err)
	defer store.Close()
	open := func() *backup.Reader {
		r, err := backup.Open(t.Context(), backup.ReaderConfig{Store: store, Cluster: cluster1, Identities: []age.Identity{key}, Signer: status.GetSigner()})
		must(t, err)
		return r
	}
	c.checkShipped(t, 0, open())

	// The signer survives a rotation, and the new key reaches the bundle.
	rotate := &edgereelv1.RotateRequest{Kind: "seeds", Person: "test", Reason: "test"}
	poll.Value(t, "rotate", patience, func(ctx context.Context) (*edgereelv1.RotateResponse, error) {
		res, err := edgereelv1connect.NewTrustServiceClient(c.client(0, c.operator)).Rotate(ctx, rotate)
		if err == nil && !res.GetDone() {
			rotate.Rotation, err = res.GetRotation(), fmt.Errorf("not done: %v", res)
		}
		return res, err
	})
	status = c.awaitShipped(t, 0, 0)
	if keys := open().Keys; len(keys.Rotated) != 1 || len(keys.KeyIDs) != 2 {
		t.Errorf("after a rotation the bundle is %v", keys)
	}

	lost := slices.IndexFunc(c.configs, func(cfg config.Config) bool { return cfg.Node == status.GetGroups()[1].GetNode() })
	must(t, c.nodes[lost].Close())
	via := (lost + 1) % len(c.nodes)
	deposit(via, 10)
	c.awaitShipped(t, via, 0)
	c.checkShipped(t, via, open())

	now, err := edgereelv1connect.NewBackupServiceClient(c.client(via, c.operator)).BackUpNow(t.Context(), &edgereelv1.BackUpNowRequest{})
	must(t, err)
	c.awaitShipped(t, via, now.GetRequestedMs())
	r := open()
	c.checkShipped(t, via, r)
	checkNotInTarget(t, r, p.name, p.wallet, p.token, "shipped-deposit-", "wrapping_key", base64.StdEncoding.EncodeToString(r.Keys.SigningKey))

	if _, _, isS3 := to.S3(); !isS3 {
		for _, dir := range []string{"blobs", "shard-1/segments"} {
			must(t, os.Rename(filepath.Join(to.URL, cluster1, r.ID, dir), filepath.Join(t.TempDir(), "expired")))
		}
		now, err = edgereelv1connect.NewBackupServiceClient(c.client(via, c.operator)).BackUpNow(t.Context(), &edgereelv1.BackUpNowRequest{})
		must(t, err)
		c.awaitShipped(t, via, now.GetRequestedMs())
		c.checkShipped(t, via, open())

		must(t, os.Rename(filepath.Join(to.URL, cluster1), filepath.Join(t.TempDir(), "emptied")))
		c.awaitShipped(t, via, time.Now().UnixMilli())
		c.checkShipped(t, via, open())
	}
}

// awaitShipped waits until the voters have backed up everything committed so far.
func (c *cluster) awaitShipped(t *testing.T, node int, snapshotMS int64) *edgereelv1.GetBackupResponse {
	t.Helper()
	nowMS := time.Now().UnixMilli()
	return poll.Value(t, "a complete backup", patience, func(ctx context.Context) (*edgereelv1.GetBackupResponse, error) {
		res, err := edgereelv1connect.NewBackupServiceClient(c.client(node, c.operator)).GetBackup(ctx, &edgereelv1.GetBackupRequest{})
		if err == nil && (res.GetRestorePointMs() <= nowMS || slices.ContainsFunc(res.GetGroups(), func(g *edgereelv1.BackupGroup) bool {
			return !g.GetHistoryComplete() || g.GetSnapshotMs() < snapshotMS
		})) {
			err = fmt.Errorf("not yet: %v", res)
		}
		return res, err
	})
}

// checkShipped decrypts the backup and compares its end with a node's ledger.
func (c *cluster) checkShipped(t *testing.T, node int, r *backup.Reader) {
	t.Helper()
	ctx := t.Context()
	for _, group := range r.Keys.Groups() {
		chain := poll.Value(t, "the ledger's head in the backup", patience, func(ctx context.Context) (backup.Chain, error) {
			chain, err := r.Chain(ctx, group, backup.Latest)
			if err == nil && group != backup.Registry {
				head := c.nodes[node].Group(group).Status().Head
				err = chain.End.Check(head.Seq, head.Hash[:])
			}
			return chain, err
		})
		must(t, r.Copy(ctx, io.Discard, chain.Snapshot))
		for _, m := range chain.Entries {
			_, err := r.Entries(ctx, m)
			must(t, err)
			must(t, r.Keys.Covers(m))
		}
	}
	var seq, blobs uint64
	for m, err := range r.Manifests(ctx, backup.KindSegment, 1) {
		must(t, err)
		content, err := r.ReadAll(ctx, m)
		must(t, err)
		must(t, m.Segment().Check(content))
		if m.First == seq+1 {
			seq = m.Seq
		}
	}
	for m, err := range r.Manifests(ctx, backup.KindBlob, 0) {
		must(t, err)
		must(t, r.Copy(ctx, io.Discard, m))
		blobs++
	}
	if seq < 96 || blobs == 0 {
		t.Errorf("the backup has segments up to %d and %d blobs", seq, blobs)
	}
}

// checkNotInTarget searches all names, objects and decoded manifests.
func checkNotInTarget(t *testing.T, r *backup.Reader, secrets ...string) {
	t.Helper()
	for o, err := range r.Store.List(t.Context(), "", "") {
		must(t, err)
		stored, err := r.Store.Get(t.Context(), o.Name)
		must(t, err)
		content, err := io.ReadAll(stored)
		stored.Close()
		must(t, err)
		var envelope struct{ Payload []byte }
		if !bytes.HasPrefix(content, []byte("age-encryption.org/v1\n")) {
			must(t, json.Unmarshal(content, &envelope))
		}
		for _, secret := range secrets {
			if bytes.Contains(slices.Concat([]byte(o.Name), content, envelope.Payload), []byte(secret)) {
				t.Errorf("%s contains %q", o.Name, secret)
			}
		}
	}
}
