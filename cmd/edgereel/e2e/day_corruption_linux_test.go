package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/audit/watch"
)

// dataFileKind is one kind of file in a data directory.
type dataFileKind struct {
	name string
	// pattern matches the relative path, followed by " sealed" if the file is read-only.
	pattern string
	// target, if set, is the text whose middle byte is flipped.
	target string
	// packed kinds exist only if a shard has had enough payments to fill a pack, which packJournal arranges.
	packed bool
	// restored kinds exist only after a restore.
	restored bool
	// remedy, if set, is what an administrator must do while the node serves.
	remedy func(d *day, node, path string)
}

// dataFileKinds lists every kind of file that a stopped voter has. The day fails if it
// finds a file that is not listed, or no file of a listed kind. Kinds whose corruption
// can make the node discard its replicas come last.
var dataFileKinds = []dataFileKind{
	{name: "sealed journal segment", pattern: `journal/\w+/\d+\.seg sealed`},
	{name: "open journal segment", pattern: `journal/\w+/\d+\.seg`},
	{name: "journal pack", pattern: `journal/\w+/\d+-\d+\.pack sealed`, packed: true},
	{name: "scrub position", pattern: `journal/\w+/scrubbed( sealed)?`, packed: true},
	{name: "key file", pattern: `expired/\d+/\w+\.keys`, packed: true},
	{name: "key file index", pattern: `expired/\d+/[\w-]+\.index`, packed: true},
	{name: "Merkle roots", pattern: `roots/\d+`},
	{name: "journal watermark", pattern: `journal/\w+/synced`},
	{name: "archive index", pattern: `journal/\w+/archived`},
	{name: "archive index copy", pattern: `journal/\w+/archived\.copy`},
	{name: "journal inventory", pattern: `journal/\w+/inventory`},
	{name: "trust record", pattern: `trust/record\.json`, target: `"acme/contractor":`}, // the revoked holder
	{name: "trust record copy", pattern: `trust/record\.copy\.json`, target: `"acme/contractor":`},
	{name: "renewed certificate", pattern: `trust/node\.pem`},
	{name: "renewed private key", pattern: `trust/node-\w+-\w+\.key`},
	{name: "renewed private key copy", pattern: `trust/node-\w+-\w+\.copy\.key`},
	{name: "checkpoint key", pattern: `trust/checkpoint\.key`, remedy: (*day).replaceCheckpointKey},
	{name: "rotated key", pattern: `trust/\w+\.key`},
	{name: "placement", pattern: `placement\.json`},
	{name: "cached placement", pattern: `shards\.json`},
	{name: "lineage", pattern: `lineage\.json`, restored: true},
	{name: "blob", pattern: `blobs/\w+/\w+( sealed)?`},
	{name: "compiled module", pattern: `compiled/.+`},
	{name: "snapshot", pattern: `snapshots/\w+/[\d-]+\.snap( sealed)?`},
	{name: "Raft log", pattern: `log/\d+\.log`},
	{name: "node database", pattern: `node\.db`},
}

func kindsNamed(names ...string) []dataFileKind {
	return slices.DeleteFunc(slices.Clone(dataFileKinds), func(k dataFileKind) bool { return !slices.Contains(names, k.name) })
}

// setAsideFiles matches what a node keeps of corrupt data, or had not finished writing.
var setAsideFiles = regexp.MustCompile(`damaged|\.new$`)

// corruptFiles stops a voter once for each kind of file, flips one bit in every file of
// that kind, and requires the voter to recover without help, unless the kind has a remedy.
func (d *day) corruptFiles() {
	const node = "us-1"
	d.hireAndRevoke("contractor") // a restore drops the earlier revocations from the trust record
	d.corruptArchive(node)
	d.watchLedger() // creates the roots and the checkpoint keys
	d.corruptKinds(node, d.kindsToCorrupt(node))
}

func (d *day) corruptKinds(node string, kinds []dataFileKind) {
	for _, kind := range kinds {
		began := time.Now()
		d.act = "corrupt " + kind.name
		d.stopNode(node, syscall.SIGTERM)
		paths := d.dataFiles(node)[kind.name]
		if len(paths) == 0 {
			d.t.Fatalf("%s: %s has no such file", d.act, node)
		}
		for _, path := range paths {
			d.flipBit(path, kind.target)
		}
		d.startNode(node)
		d.awaitHealthy()
		// A trust change made at this node must not spread a corrupt local record.
		d.await("a token from "+node, func() error {
			_, err := d.caller(node, d.file.OperatorToken).IssueToken(d.ctx, &edgereelv1.IssueTokenRequest{Holder: "auditor", Roles: []string{"auditor"}, TtlSeconds: 3600, AllBrands: true})
			return err
		})
		d.awaitPlay()
		d.checkRevocations()
		if kind.remedy != nil {
			kind.remedy(d, node, paths[0])
		}
		d.watchLedger()
		d.t.Logf("  %-24s %5.1f s, %d flipped", kind.name, time.Since(began).Seconds(), len(paths))
	}
}

// replaceCheckpointKey deletes a corrupt key. The node does not replace it, because the failure
// to unwrap it could also be an outage of the key provider.
func (d *day) replaceCheckpointKey(node, path string) {
	d.await(node+" to refuse to sign", func() error {
		_, err := d.caller(node, d.file.OperatorToken).GetCheckpoint(d.ctx, &edgereelv1.GetCheckpointRequest{Shard: 1})
		if !strings.Contains(fmt.Sprint(err), "cannot load its checkpoint key") {
			return errors.Join(errors.New("it did not name its key"), err)
		}
		return nil
	})
	d.must(os.Remove(path))
}

// watchLedger waits until every voter signs checkpoints that extend the earlier ones.
func (d *day) watchLedger() {
	d.t.Helper()
	d.await("checkpoints of all voters", func() error {
		var report watch.Report
		r := d.run("ledger", "watch", "checkpoints-"+filepath.Base(d.dir), "--json")
		err := json.Unmarshal([]byte(r.stdout), &report)
		if report.Rewritten() {
			d.t.Fatalf("%s: the checkpoints contradict each other:\n%s", d.act, r.stdout)
		}
		unsigned := func(s watch.Shard) bool { return len(s.Signers) != len(d.voters) }
		if err != nil || !report.OK || len(report.Shards) != d.shards || slices.ContainsFunc(report.Shards, unsigned) {
			return fmt.Errorf("exit code %d\n%s%s", r.code, r.stdout, r.stderr)
		}
		return nil
	})
}

// kindsToCorrupt returns every kind that needs no pack in TestLongDay. On other days, a node's files depend
// on the earlier acts, and the seed draws four of the kinds that it has.
func (d *day) kindsToCorrupt(node string) []dataFileKind {
	if d.foundedOnV020() {
		return slices.DeleteFunc(slices.Clone(dataFileKinds), func(k dataFileKind) bool { return k.packed || k.restored })
	}
	d.stopNode(node, syscall.SIGTERM)
	files := d.dataFiles(node)
	d.startNode(node)
	d.awaitHealthy()
	kinds := slices.DeleteFunc(slices.Clone(dataFileKinds), func(k dataFileKind) bool { return len(files[k.name]) == 0 })
	for random := rand.New(rand.NewPCG(d.script.seed, 1)); len(kinds) > 4; {
		i := random.IntN(len(kinds))
		kinds = slices.Delete(kinds, i, i+1)
	}
	return kinds
}

// corruptArchive flips a bit in an archived segment and waits for its repair. It first
// raises the keeper's archive age, so that this voter keeps a copy of the segment.
func (d *day) corruptArchive(keeper string) {
	const shard = 1
	d.awaitArchive() // a restored cluster has an empty archive at first
	d.configure(keeper, "storage: {archive: {after_hours: 24}}")
	d.restartNode(keeper, syscall.SIGTERM)

	firstSeq := d.shardSeq(shard)/daySegmentRecords*daySegmentRecords + 1
	d.growJournal(shard, firstSeq+daySegmentRecords)
	others := d.votersExcept(keeper)
	path := d.awaitArchived(shard, firstSeq, others)
	intact := readFile(d.t, path)
	d.flipBit(path, "")
	d.await("the repair of the archive", func() error {
		// An auditor's read makes the node notice the corruption.
		err := d.caller(others[0], d.file.OperatorToken).ReadJournal(d.ctx, shard, firstSeq, firstSeq+daySegmentRecords-1,
			func(*edgereelv1.JournalEntry) error { return nil })
		if !bytes.Equal(readFile(d.t, path), intact) {
			return errors.Join(fmt.Errorf("%s is still corrupt", path), err)
		}
		return err
	})
}

// dataFiles groups the non-empty files of a stopped node by the name of their kind.
func (d *day) dataFiles(node string) map[string][]string {
	d.t.Helper()
	dir, files := d.path(node, "data"), map[string][]string{}
	d.must(fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || setAsideFiles.MatchString(path) {
			return err
		}
		info, err := entry.Info()
		if err != nil || info.Size() == 0 {
			return err
		}
		label := path
		if info.Mode()&0o200 == 0 {
			label += " sealed"
		}
		i := slices.IndexFunc(dataFileKinds, func(k dataFileKind) bool { return regexp.MustCompile("^" + k.pattern + "$").MatchString(label) })
		if i < 0 {
			d.t.Errorf("%s has an unknown kind of file, %q: add it to dataFileKinds", node, label)
			return nil
		}
		files[dataFileKinds[i].name] = append(files[dataFileKinds[i].name], filepath.Join(dir, path))
		return nil
	}))
	return files
}

// flipBit changes one bit in the middle of target, or else in the middle of the file's
// content. It skips zero bytes, which are mostly padding.
func (d *day) flipBit(path, target string) {
	d.t.Helper()
	content := bytes.TrimRight(readFile(d.t, path), "\x00")
	start := bytes.Index(content, []byte(target))
	if start < 0 || len(content) == 0 {
		d.t.Fatalf("%s is blank or lacks %q", path, target)
	}
	offset := len(content) / 2
	if target != "" {
		offset = start + len(target)/2
	}
	for content[offset] == 0 {
		offset++
	}
	// The test is root in its namespace, so it can write to sealed files.
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	d.must(err)
	_, err = file.WriteAt([]byte{content[offset] ^ 1}, int64(offset))
	d.must(errors.Join(err, file.Close()))
}
