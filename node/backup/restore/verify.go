package restore

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/journal"
	"github.com/edgereel/edgereel/storage/objectstore"
)

const (
	maxFindings = 100
	// verifyBatch is how many names of a listing are in memory at once.
	verifyBatch = 1000
)

// Verification is the result of Verify.
type Verification struct {
	Schema  int    `json:"schema"`
	OK      bool   `json:"ok"`
	Cluster string `json:"cluster"`
	// Signers has the fingerprint of each series that was checked.
	Signers []string `json:"signers"`
	Objects int      `json:"objects"` // objects with a valid manifest, size and digest
	Bytes   int64    `json:"bytes"`
	// Decrypted counts the objects whose content was checked too. It needs the identity.
	Decrypted int       `json:"decrypted"`
	Defects   int       `json:"defects"`
	Findings  []Finding `json:"findings"` // the first hundred defects
	// Restorable is true if OK is, and the newest state was rebuilt. It needs the identity.
	Restorable bool     `json:"restorable"`
	NotChecked []string `json:"not_checked"`
	Cold       int      `json:"cold"` // segments in cold storage
	// WithoutHistoryKey counts the segments that voters could not read after a restore with --segments.
	WithoutHistoryKey int `json:"without_history_key"`
	// DependsOn lists the clusters whose backups hold old segments that this one lacks so far.
	DependsOn []string `json:"depends_on"`
}

// Finding is one defect of a backup.
type Finding struct {
	Defect string `json:"defect"` // a stable name, such as missing_object
	Detail string `json:"detail"`
}

// note records a defect. It returns any other error, and a newer format, which is no fault of the backup.
func (v *Verification) note(err error) error {
	defect := backup.DefectOf(err)
	if !backup.IsDamage(err) {
		return err
	}
	finding := Finding{string(defect), strings.TrimPrefix(err.Error(), string(defect)+": ")}
	if slices.Contains(v.Findings, finding) {
		return nil
	}
	if v.Defects++; v.Defects <= maxFindings {
		v.Findings = append(v.Findings, finding)
	}
	return nil
}

// Verify reads a cluster's whole backup. It checks signatures, sizes and digests, and that
// nothing is missing between objects. With identities, it also decrypts every object, and
// rebuilds the newest state in memory.
func Verify(ctx context.Context, cfg Config) (*Verification, error) {
	all, err := backup.ListSeries(ctx, cfg.Store, cfg.Cluster)
	if err != nil {
		return nil, err
	}
	v := &verifier{Verification: &Verification{Schema: 1, Cluster: cfg.Cluster, Signers: []string{}, Findings: []Finding{}}, progress: cfg.Progress}
	v.NotChecked, v.DependsOn, v.beganMS = []string{}, []string{}, cfg.Now().UnixMilli()
	if err := v.checkRestorable(ctx, cfg); err != nil {
		return nil, err
	}
	pointsMS := make([]int64, len(all))
	for i, s := range all {
		head, err := s.Head(ctx, backup.Registry)
		if err != nil && backup.DefectOf(err) == "" {
			return nil, err
		}
		pointsMS[i] = head.RestorePointMS
	}
	for i, s := range all {
		if cfg.Signer != "" && s.Signer() != cfg.Signer {
			_ = v.note(fmt.Errorf("%w: a series is signed by %s instead of %s", backup.ErrWrongSigner, s.Signer(), cfg.Signer))
			continue
		}
		if _, err := s.NewestKeys(ctx); cfg.AsOfMS != 0 && pointsMS[i] == 0 && errors.Is(err, backup.ErrMissingKey) {
			continue // the series began later
		}
		v.series, v.reader, v.Signers = s, nil, append(v.Signers, s.Signer())
		// A series of former recipients may need another key, and loses its heads when it expires.
		former := pointsMS[i] < slices.Max(pointsMS)
		v.former, v.chains = former, map[uint32]backup.Chain{}
		v.mayHaveExpired = former && pointsMS[i] == 0
		if len(cfg.Identities) > 0 {
			v.reader, err = backup.OpenSeries(ctx, s, cfg.Identities)
			if !(former && errors.Is(err, backup.ErrWrongKey)) && v.note(err) != nil {
				return nil, err
			}
		}
		if err := v.checkSeries(ctx); err != nil {
			return nil, err
		}
		v.checkEnds()
	}
	if v.Objects == 0 && v.Defects == 0 {
		_ = v.note(fmt.Errorf("%w: %s has no objects of cluster %q", backup.ErrNoBackup, cfg.Store, cfg.Cluster))
	}
	v.conclude()
	return v.Verification, nil
}

// verifier checks one series at a time. reader is nil without a matching identity.
type verifier struct {
	*Verification

	series      backup.Series
	reader      *backup.Reader
	progress    func(done, total uint64)
	done, total uint64

	// job is nil without an identity, and if the backup cannot be opened.
	job     *Job
	beganMS int64
	chains  map[uint32]backup.Chain

	former, mayHaveExpired bool
}

func (v *verifier) step() {
	if v.done++; v.progress != nil {
		v.progress(v.done, v.total)
	}
}

func (v *verifier) checkSeries(ctx context.Context) error {
	keys, err := v.series.NewestKeys(ctx)
	if v.note(err) != nil {
		return err
	}
	// Nothing reads or repairs a superseded key bundle.
	if err == nil {
		if err := v.checkBatch(ctx, []string{keys.Name}, func(backup.Manifest) {}); err != nil {
			return err
		}
	}
	if err := v.checkAll(ctx, backup.KindBlob, backup.Registry, func(backup.Manifest) {}); err != nil {
		return err
	}
	for _, group := range append([]uint32{backup.Registry}, keys.Shards...) {
		if err := v.checkGroup(ctx, group); err != nil {
			return err
		}
	}
	return nil
}

func (v *verifier) checkGroup(ctx context.Context, group uint32) error {
	latest, err := v.series.Chain(ctx, group, backup.Latest)
	if v.mayHaveExpired && errors.Is(err, backup.ErrNoBackup) {
		return v.checkAll(ctx, backup.KindSegment, group, func(backup.Manifest) {})
	}
	if v.note(err) != nil {
		return err
	}
	if err == nil {
		v.chains[group] = latest
	}
	var snapshots []backup.Manifest
	if err := v.checkAll(ctx, backup.KindSnapshot, group, func(m backup.Manifest) { snapshots = append(snapshots, m) }); err != nil {
		return err
	}
	if err := v.checkEntries(ctx, group, snapshots, latest.Snapshot.Index); err != nil || group == backup.Registry {
		return err
	}
	if err := v.checkAll(ctx, backup.KindKeyFile, group, func(backup.Manifest) {}); err != nil {
		return err
	}
	head, err := v.series.Head(ctx, group)
	if v.note(err) != nil {
		return err
	}
	absent := journal.Ranges{}.With(journal.Range{First: 1, Last: latest.Snapshot.SealedSeq}).Without(head.WrittenOff...)
	err = v.checkAll(ctx, backup.KindSegment, group, func(m backup.Manifest) {
		absent = absent.Without(journal.Range{First: m.First, Last: m.Seq})
		if v.job != nil && !v.former && m.Name != "" && !v.job.votersDecrypt(m) { // a cold manifest has no name
			v.WithoutHistoryKey++
		}
	})
	if err != nil {
		return err
	}
	pruned, err := v.checkPruned(ctx, group)
	if err != nil {
		return err
	}
	return v.checkAbsent(ctx, group, absent.Without(pruned))
}

// checkEntries also looks for entries that were removed before the newest snapshot, whose
// index is upTo. Series.Chain checks the later ones.
func (v *verifier) checkEntries(ctx context.Context, group uint32, snapshots []backup.Manifest, upTo uint64) error {
	type hole struct{ first, last uint64 }
	var holes []hole
	var end uint64
	// The cluster never uploaded the entries up to since, so their absence is no defect.
	expect := func(since, last uint64) {
		if first := max(end, since) + 1; first <= min(last, upTo) {
			holes = append(holes, hole{first, last})
		}
	}
	visit := func(m backup.Manifest) {
		holes = slices.DeleteFunc(holes, func(h hole) bool { return m.First <= h.first })
		expect(m.Since, m.First-1)
		end = m.Index
	}
	// Batches come first, because a running cluster moves their entries to the other objects.
	batched, err := v.checkBatched(ctx, group)
	if err == nil {
		err = v.checkAll(ctx, backup.KindEntries, group, visit)
	}
	for _, m := range batched {
		if m.Index > end {
			visit(m)
		}
	}
	if err != nil || len(snapshots) == 0 {
		return err
	}
	expect(snapshots[len(snapshots)-1].Since, upTo)
	// Entries before the oldest snapshot have expired, possibly during this verification.
	oldest := slices.IndexFunc(snapshots, func(m backup.Manifest) bool { return !v.expired(ctx, m.Name) })
	for _, h := range holes {
		if oldest >= 0 && h.last > snapshots[oldest].Index {
			_ = v.note(fmt.Errorf("%w: %s lacks entries %d to %d", backup.ErrMissingEntries, v.directory(backup.KindEntries, group), h.first, h.last))
		}
	}
	return nil
}

// checkBatched checks the entries that are only in batches, and returns their manifests.
func (v *verifier) checkBatched(ctx context.Context, group uint32) ([]backup.Manifest, error) {
	head, err := v.series.Head(ctx, group)
	if v.note(err) != nil {
		return nil, err
	}
	batched, err := v.series.BatchedEntries(ctx, group, head)
	if v.note(err) != nil {
		return nil, err
	}
	for _, m := range batched {
		if err := v.checkObject(ctx, m); v.note(err) != nil {
			return nil, err
		}
	}
	return batched, nil
}

func (v *verifier) directory(kind backup.Kind, group uint32) string {
	return path.Dir(v.series.NameOf(backup.Manifest{Kind: kind, Group: group})) + "/"
}

// expired reports whether a manifest that was listed has been deleted since.
func (v *verifier) expired(ctx context.Context, name string) bool {
	_, err := v.series.Manifest(ctx, name)
	return errors.Is(err, backup.ErrMissingManifest)
}

// checkAll checks the objects of one kind, and passes each valid manifest to visit, in order.
func (v *verifier) checkAll(ctx context.Context, kind backup.Kind, group uint32, visit func(backup.Manifest)) error {
	var names []string
	for o, err := range v.series.Store.List(ctx, v.directory(kind, group), "") {
		if err == nil && len(names) == verifyBatch {
			err, names = v.checkBatch(ctx, names, visit), nil
		}
		if err != nil {
			return err
		}
		if path.Ext(o.Name) == ".json" {
			names = append(names, o.Name)
		}
	}
	return v.checkBatch(ctx, names, visit)
}

func (v *verifier) checkBatch(ctx context.Context, names []string, visit func(backup.Manifest)) error {
	v.total += uint64(len(names))
	check := func(ctx context.Context, i int) (*backup.Manifest, error) {
		m, err := v.series.Manifest(ctx, names[i])
		if errors.Is(err, objectstore.ErrCold) && path.Base(path.Dir(names[i])) == string(backup.KindSegment) {
			return v.coldSegment(names[i]), err
		}
		valid := err == nil
		if valid {
			err = v.checkObject(ctx, m)
		}
		if err != nil && v.expired(ctx, names[i]) {
			return nil, nil
		}
		if !valid {
			return nil, err
		}
		return &m, err
	}
	for m, err := range backup.Prefetch(ctx, len(names), readAhead, check) {
		if m != nil && m.Kind == backup.KindSegment && errors.Is(err, objectstore.ErrCold) {
			v.Cold++
		} else if v.note(err) != nil {
			return err
		}
		v.step()
		if m == nil {
			continue
		}
		if visit(*m); err == nil {
			v.Objects, v.Bytes = v.Objects+1, v.Bytes+m.Object.Bytes
			if v.reader != nil {
				v.Decrypted++
			}
		}
	}
	return nil
}

// coldSegment stands in for a segment's manifest that is itself in cold storage.
func (v *verifier) coldSegment(name string) *backup.Manifest {
	records := uint64(defaultSegmentRecords)
	if v.job != nil {
		records = v.job.newest.segmentRecords()
	}
	first, _ := strconv.ParseUint(strings.TrimSuffix(path.Base(name), ".json"), 10, 64)
	return &backup.Manifest{Kind: backup.KindSegment, First: first, Position: backup.Position{Seq: first + records - 1}}
}

func (v *verifier) checkObject(ctx context.Context, m backup.Manifest) (err error) {
	switch {
	case v.reader == nil:
		return v.series.Check(ctx, m)
	case m.Kind == backup.KindEntries:
		_, err = v.reader.Entries(ctx, m)
	case m.Kind == backup.KindBlob, m.Kind == backup.KindKeyFile && m.Object.PlainBytes > 0: // a written-off key file is empty
		digest := sha256.New()
		if err = v.reader.Copy(ctx, digest, m); err == nil && hex.EncodeToString(digest.Sum(nil)) != m.Digest {
			err = fmt.Errorf("%w: %s holds another file", backup.ErrCorruptObject, m.Object.Name)
		}
	default:
		err = v.reader.Copy(ctx, io.Discard, m)
	}
	if err != nil {
		return err
	}
	return v.reader.Keys.Covers(m)
}
