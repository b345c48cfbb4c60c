package node_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/poll"
	"github.com/edgereel/edgereel/testkit/tier"
)

// One byte turns in a file of a node that is down, in each kind of file once, and the
// others go on without it for longer than their logs reach back. The node starts, and soon
// serves the same as they do.
func TestNode_FlippedByte(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	if testing.Short() {
		t.Skip("starts a node for each kind of file")
	}
	loopback.Simulate(t, func(t *testing.T) {
		const bent = 2
		c := newCluster(t)
		p := c.newPlayer(t, "ann", "us-east", 5000)
		paid := 0
		pay := func() {
			t.Helper()
			ops := edgereelv1connect.NewOperatorServiceClient(c.client(0, c.operator))
			for range 70 { // the others' logs keep 20 entries
				paid++
				poll.Value(t, "deposit", patience, func(ctx context.Context) (struct{}, error) {
					_, err := ops.Deposit(ctx, &edgereelv1.DepositRequest{Wallet: p.wallet, TransactionId: fmt.Sprint("more-", paid), AmountMinor: 1, Currency: "EUR"})
					return struct{}{}, err
				})
			}
		}
		pay()
		c.verify(t)
		must(t, c.nodes[bent].Close())
		for _, kind := range kindsOfFiles(t, c.configs[bent].Data) {
			loopback.Step(t, kind.name, func(t *testing.T) {
				file := turnByte(t, c.configs[bent].Data, kind)
				if file == "" {
					t.Log("no such file has content now")
					return
				}
				pay()
				c.start(bent)
				t.Log("turned a byte of", file)
				poll.Value(t, "all replicas of the node take part", patience, func(ctx context.Context) (struct{}, error) {
					return struct{}{}, c.takesPart(ctx, bent)
				})
				c.verify(t)
				for i, n := range c.nodes {
					if err := n.Err(); err != nil {
						t.Errorf("node %d ended: %v", i, err)
					}
				}
				must(t, c.nodes[bent].Close())
			})
		}
		c.start(bent)
	})
}

// takesPart says what keeps a node from doing its part in some shard.
func (c *cluster) takesPart(ctx context.Context, node int) error {
	res, err := edgereelv1connect.NewClusterServiceClient(c.client(node, c.operator)).Status(ctx, &edgereelv1.StatusRequest{})
	if err != nil {
		return err
	}
	for _, s := range res.GetShards() {
		if s.GetTrouble() != "" || len(s.GetMissing()) > 0 || s.GetLeader() == "" || s.GetShardSeq() == 0 || !slices.Contains(s.GetVoters(), c.configs[node].Node) {
			err = errors.Join(err, fmt.Errorf("it stands at %v", s))
		}
	}
	return err
}

type kindOfFile struct {
	name  string
	files []string
}

var number = regexp.MustCompile(`\b[0-9a-f]{2,}\b|[0-9]+`)

// kindsOfFiles sorts the files of a folder by what their names have in common.
func kindsOfFiles(t *testing.T, dir string) (kinds []kindOfFile) {
	t.Helper()
	must(t, filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
		if err != nil || !e.Type().IsRegular() {
			return err
		}
		rel, err := filepath.Rel(dir, path)
		name := number.ReplaceAllString(filepath.ToSlash(rel), "N")
		if info, err := e.Info(); err == nil && info.Mode().Perm()&0o200 == 0 {
			name += " sealed"
		}
		i := slices.IndexFunc(kinds, func(k kindOfFile) bool { return k.name == name })
		if i < 0 {
			i, kinds = len(kinds), append(kinds, kindOfFile{name: name})
		}
		kinds[i].files = append(kinds[i].files, rel)
		return err
	}))
	return kinds
}

// turnByte turns a byte in the middle of what is written in the largest file of a kind.
// It returns that file, or "" if none has content.
func turnByte(t *testing.T, dir string, kind kindOfFile) string {
	t.Helper()
	var largest string
	var content []byte
	for _, file := range kindOf(t, dir, kind.name) {
		b, err := os.ReadFile(filepath.Join(dir, file))
		must(t, err)
		if b = bytes.TrimRight(b, "\x00"); len(b) > len(content) {
			largest, content = file, b
		}
	}
	if largest == "" {
		return ""
	}
	path := filepath.Join(dir, largest)
	must(t, os.Chmod(path, 0o600))
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	must(t, err)
	at := len(content) / 2
	for content[at] == 0 {
		at++
	}
	_, err = f.WriteAt([]byte{content[at] ^ 0x10}, int64(at))
	must(t, errors.Join(err, f.Close()))
	return fmt.Sprintf("%s at %d of %d", largest, at, len(content))
}

func kindOf(t *testing.T, dir, name string) []string {
	t.Helper()
	for _, k := range kindsOfFiles(t, dir) {
		if k.name == name {
			return k.files
		}
	}
	return nil
}
