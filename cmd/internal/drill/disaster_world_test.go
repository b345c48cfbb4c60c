package drill_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/cli"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/backup/restore"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/releases/push"
	"github.com/edgereel/edgereel/node/telemetry"
	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/testkit/loopback"
	"github.com/edgereel/edgereel/testkit/nodes"
	"github.com/edgereel/edgereel/wallet"
)

// areaVoters names the voters, their regions and the homes of shards 1 to 6. Area eu has most of the
// registry, so only us can be restored alone.
var (
	areaVoters = []string{"eu-1", "eu-2", "eu-3", "us-1", "us-2", "us-3"}
	brandAreas = map[string]string{"acme": "eu", "nova": "us"}
)

func votersOf(area string) []string {
	return slices.DeleteFunc(slices.Clone(areaVoters), func(name string) bool { return !strings.HasPrefix(name, area) })
}

func shardsOf(area string) (shards []uint32) {
	for _, name := range votersOf(area) {
		shards = append(shards, uint32(slices.Index(areaVoters, name)+1))
	}
	return shards
}

// world is a cluster with two areas and its successors. It recovers with the commands of the guide.
type world struct {
	lost

	t  *testing.T
	id string
	// admin has the cluster file and the CA. folders has each voter's parent directory.
	admin   provision.Folder
	folders map[string]provision.Folder
	// ends has the heads at which some shards' backups will end.
	ends    map[uint32]backup.Head
	running map[string]*nodes.Node
	client  *client.Client
	// files and casinos have each brand's cluster file and client.
	files   map[string]string
	casinos map[string]*client.Operator
	// undoneCash is the newest list of undone payments.
	undoneCash string
}

func newWorld(t *testing.T) *world {
	t.Helper()
	w := &world{lost: newTarget(t), t: t, id: "world", ends: map[uint32]backup.Head{}, running: map[string]*nodes.Node{}, folders: map[string]provision.Folder{}}
	t.Cleanup(func() { w.stop(areaVoters...) })
	w.admin = provision.Folder(t.TempDir())
	run(t, 0, "cluster", "init", "--offline", "--plan", w.plan(), "--out", string(w.admin))
	w.start(w.admin, areaVoters...)
	w.connect()
	return w
}

func (w *world) plan() string {
	plan := fmt.Sprintf("cluster: %s\nshards: 6\napprovals: by-name\nbackup: {target: {url: %q}, recipients: [%s]}\noperators:\n", w.id, w.target, w.recipient)
	for _, brand := range slices.Sorted(maps.Keys(brandAreas)) {
		plan += fmt.Sprintf("  - {id: %s, jurisdiction: TEST, area: %s}\n", brand, brandAreas[brand])
	}
	plan += "nodes:\n"
	for i, name := range areaVoters { // the ports are those of the simulated network
		plan += fmt.Sprintf("  - {node: %s, region: %[1]s, area: %s, address: \"127.0.0.1:%d\"}\n", name, name[:2], 7400+2*i)
	}
	path := filepath.Join(w.t.TempDir(), "plan.yaml")
	check(w.t, os.WriteFile(path, []byte(plan), 0o600))
	return path
}

func (w *world) file() string { return filepath.Join(string(w.admin), "cluster.json") }

func (w *world) config(name string) config.Config {
	return must(restore.NodeConfig(w.folders[name], name))(w.t)
}

func (w *world) start(folder provision.Folder, names ...string) {
	var configs []config.Config
	for _, name := range names {
		w.folders[name] = folder
		configs = append(configs, w.config(name))
	}
	launcher := nodes.Launcher{
		Telemetry: func(cfg *telemetry.Config) { cfg.LogLevel = "error" },
		Options: func(opts *node.Options) {
			opts.Games = slices.DeleteFunc(games.All(), func(g games.Game) bool { return g.ID != game })
			opts.BackupInterval, opts.Gate = 500*time.Millisecond, &push.InProcess{}
		},
	}
	for i, n := range launcher.Start(w.t, configs...) {
		w.running[names[i]] = n
	}
	var all []*node.Node
	for _, n := range w.running {
		all = append(all, n.Node)
	}
	nodes.AwaitReady(w.t, all...)
}

func (w *world) replicas() (all []*edgereelv1.ShardStatus) {
	for _, n := range w.running {
		all = append(all, must(n.Status(w.t.Context(), &edgereelv1.StatusRequest{}))(w.t).GetShards()...)
	}
	return all
}

// epochs returns each shard's epoch.
func (w *world) epochs() map[uint32]uint32 {
	w.awaitReplicas()
	epochs := map[uint32]uint32{}
	for _, n := range w.running {
		for _, shard := range n.Shards() {
			if group := n.Group(shard); group != nil {
				group.View(func(sh *wallet.Shard) { epochs[shard] = max(epochs[shard], sh.Head().Epoch) })
			}
		}
	}
	return epochs
}

func (w *world) stop(names ...string) {
	var closing sync.WaitGroup
	for _, name := range names {
		if n := w.running[name]; n != nil {
			closing.Go(func() { _ = n.Close() }) // the launcher reports the error
			delete(w.running, name)
		}
	}
	closing.Wait()
}

// connect gives each brand a new token.
func (w *world) connect() {
	t, file := w.t, must(clusterfile.Read(w.file()))(w.t)
	cfg := must(file.ClientConfig())(t)
	cfg.Budget = time.Minute
	if w.client != nil {
		check(t, w.client.Close())
	}
	reach := must(client.New(loopback.Context(t), cfg))(t)
	t.Cleanup(func() { reach.Close() })
	w.client, w.files, w.casinos = reach, map[string]string{}, map[string]*client.Operator{}
	for brand := range brandAreas {
		token, _ := run(t, 0, "cluster", "issue-token", brand, "--role", "operator", "--cluster", w.file())
		file.OperatorToken, w.files[brand] = strings.TrimSpace(token), filepath.Join(string(w.admin), brand+".json")
		check(t, os.WriteFile(w.files[brand], must(json.Marshal(file))(t), 0o600))
		w.casinos[brand] = reach.Operator(file.OperatorToken)
	}
}

// awaitReplicas returns once every running replica has all that has been acknowledged.
func (w *world) awaitReplicas() {
	goal := map[uint32]uint64{}
	for _, s := range w.replicas() {
		goal[s.GetShard()] = max(goal[s.GetShard()], s.GetShardSeq())
	}
	patience.Until(w.t, "the replicas", func() bool {
		return !slices.ContainsFunc(w.replicas(), func(s *edgereelv1.ShardStatus) bool { return s.GetShardSeq() < goal[s.GetShard()] })
	})
}

// endBackups lets the backups of some shards end with all that they have acknowledged so far. It returns
// those that had not ended before.
func (w *world) endBackups(shards ...uint32) []uint32 {
	shards = slices.DeleteFunc(shards, func(shard uint32) bool { return w.ends[shard].Index != 0 })
	// The shards share batches of entries, so a backup can be cut only where it needs none.
	for missing := slices.Clone(shards); len(missing) > 0; {
		w.backUp()
		reader := w.reader(w.t, w.id)
		missing = slices.DeleteFunc(missing, func(shard uint32) bool {
			w.ends[shard] = must(reader.Head(w.t.Context(), shard))(w.t)
			return w.ends[shard].Batched.First == 0
		})
	}
	return shards
}

// lose stops voters, and takes back what was uploaded after the ends. Any voter uploads for the others
// of its area, so cutting some off from the target would not end a single shard's backup.
func (w *world) lose(names ...string) {
	w.stop(names...)
	t, reader := w.t, w.reader(w.t, w.id)
	for _, name := range names {
		heads := must(reader.HeadsOf(t.Context(), name))(t)
		if heads == nil {
			continue
		}
		for shard, end := range w.ends {
			if delete(heads, shard); end.Node == name {
				heads[shard] = end
			}
		}
		writer := must(backup.NewWriter(backup.WriterConfig{
			Store: reader.Store, Cluster: w.id, Node: name, Recipients: []string{w.recipient}, SigningKey: reader.Keys.SigningKey,
		}))(t)
		check(t, writer.PutHeads(t.Context(), heads))
	}
	for shard, end := range w.ends {
		uploaded := must(reader.BatchedEntries(t.Context(), shard, end))(t)
		for _, kind := range []backup.Kind{backup.KindEntries, backup.KindSnapshot} {
			for m, err := range reader.Manifests(t.Context(), kind, shard) {
				uploaded = append(uploaded, must(m, err)(t))
			}
		}
		for _, m := range uploaded {
			if m.Index > max(end.Index, end.Snapshot.Index) {
				check(t, os.RemoveAll(filepath.Join(w.target, m.Name)))
			}
		}
	}
	clear(w.ends)
}

func (w *world) backUp() { run(w.t, 0, "backup", "now", "--cluster", w.file()) }

// try runs a command that may be refused, and returns its messages if it was.
func (w *world) try(args ...string) (refusal string) {
	var messages strings.Builder
	if cli.Main(loopback.Context(w.t), args, strings.NewReader(""), &messages, &messages) == 0 {
		return ""
	}
	return messages.String()
}

func (w *world) restoreAll(flags ...string) {
	w.lose(areaVoters...)
	old, dir := w.id, w.t.TempDir()
	w.id += "x"
	run(w.t, 0, w.command("restore", append(flags, "--cluster-id", old, "--as", "takeover", "--plan", w.plan(), "--out", dir, "--wait", "0s", "--yes")...)...)
	if _, err := os.Stat(filepath.Join(dir, restore.UndoneCashFile)); err == nil {
		w.undoneCash = filepath.Join(dir, restore.UndoneCashFile)
	}
	w.admin = provision.Folder(dir)
	w.start(w.admin, areaVoters...)
	w.connect()
}

// restoreArea restores area us from the backup, and from a survivor unless that is "".
func (w *world) restoreArea(survivor string) {
	w.lose(votersOf("us")...)
	dir := w.t.TempDir()
	args := w.command("restore", "--cluster-id", w.id, "--as", "takeover")
	if survivor != "" {
		args = []string{"cluster", "recover", "--config", w.folders[survivor].Config(survivor), "--identity", w.identity}
	}
	patience.NoError(w.t, "the restore", func() error { // it is refused until area eu has noticed the loss
		if refusal := w.try(append(args, "--area", "us", "--cluster", w.file(), "--out", dir, "--wait", "0s", "--yes")...); refusal != "" {
			<-time.After(2 * time.Second)
			return errors.New(refusal)
		}
		return nil
	})
	w.start(provision.Folder(dir), votersOf("us")...)
	w.connect()
}

// recoverAll makes the survivor the only voter. A replaced disk among the others may need --allow-missing.
func (w *world) recoverAll(survivor string, replaced bool, others ...string) {
	w.lose(areaVoters...)
	t, old, path, admin := w.t, w.id, w.folders[survivor].Config(survivor), string(w.admin)
	w.id += "x"
	args := []string{"cluster", "recover", "--config", path, "--to", w.id, "--yes"}
	for _, dir := range others {
		args = append(args, "--from", dir)
	}
	refusal := w.try(args...)
	if replaced && strings.Contains(refusal, "--allow-missing") {
		refusal = w.try(append(args, "--allow-missing")...)
	}
	if refusal != "" {
		t.Fatal(refusal)
	}
	text := strings.Replace(string(must(os.ReadFile(path))(t)), "cluster: "+old+"\n", "cluster: "+w.id+"\n", 1)
	check(t, os.WriteFile(path, []byte(text), 0o600))
	run(t, 0, "cluster", "certificate", "--config", path, "--authority", filepath.Join(admin, "ca"), "--new-authority")
	run(t, 0, "cluster", "issue-token", "acme", "--role", "operator,auditor,admin,studio", "--config", path, "--into", w.file())
	check(t, os.WriteFile(filepath.Join(admin, "cluster-ca.pem"), must(os.ReadFile(filepath.Join(admin, "ca", "ca.pem")))(t), 0o600))
	w.start(w.folders[survivor], survivor)
	w.connect()
}
