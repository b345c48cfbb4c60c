package backup

import (
	"context"
	"errors"
	"regexp"

	"github.com/edgereel/edgereel/storage/objectstore"
)

// Drill is the result of a restore drill. It is stored unencrypted.
type Drill struct {
	FinishedMS int64 `json:"finished_ms"`
	DurationMS int64 `json:"duration_ms"`
	Passed     bool  `json:"passed"`
	// Failure is a Defect or another short name. It must not contain ledger data.
	Failure        string `json:"failure,omitzero"`
	RestorePointMS int64  `json:"restore_point_ms,omitzero"`
}

func (s Series) passedDrillName() string    { return s.prefix() + "drill-passed.json" }
func failedDrillName(cluster string) string { return cluster + "/drill-failed.json" }

// PutPassedDrill records that the series was restored. The record is signed with the
// key from the bundle, so only the holder of a recipient's key or a voter can write it.
// It clears an earlier failure to which a wrong clock has given a later date.
func (r *Reader) PutPassedDrill(ctx context.Context, d Drill) error {
	d.Passed = true
	if err := putSigned(ctx, r.Store, r.Keys.SigningKey, r.passedDrillName(), d); err != nil {
		return err
	}
	if last, _, _ := r.Drills(ctx); last.Passed { // a failed read causes at most a needless write
		return nil
	}
	return putJSON(ctx, r.Store, failedDrillName(r.Cluster), Drill{}) // a drill may not delete
}

// PutFailedDrill records a failed drill. The record is not signed, because the drill
// may have been unable to read the key bundle. It is dated after the last passed drill,
// so that a wrong clock cannot hide it.
func PutFailedDrill(ctx context.Context, store objectstore.Store, cluster string, d Drill) error {
	all, _ := ListSeries(ctx, store, cluster) // the failure must be recorded even if reads fail
	for _, s := range all {
		_, passed, _ := s.Drills(ctx)
		d.FinishedMS = max(d.FinishedMS, passed.FinishedMS+1)
	}
	return putJSON(ctx, store, failedDrillName(cluster), d)
}

// Drills returns the last drill and the last passed one. Each is zero if there is no
// valid record.
func (s Series) Drills(ctx context.Context) (last, passed Drill, err error) {
	passedErr := getSigned(ctx, s.Store, s.Signer(), s.passedDrillName(), &passed)
	if DefectOf(passedErr) != "" {
		passed, passedErr = Drill{}, nil
	}
	if err = getJSON(ctx, s.Store, failedDrillName(s.Cluster), &last); DefectOf(err) != "" {
		last, err = Drill{}, nil
	}
	last.Passed = false
	if !failureName.MatchString(last.Failure) {
		last.Failure = "unknown"
	}
	if passed.FinishedMS >= last.FinishedMS {
		last = passed
	}
	return last, passed, errors.Join(passedErr, err)
}

// failureName restricts the unsigned text that nodes pass on to terminals and pages.
var failureName = regexp.MustCompile(`^[a-z0-9_ -]{1,64}$`)
