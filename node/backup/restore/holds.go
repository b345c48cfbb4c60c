package restore

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/trust/keystore"
)

// newestRecord returns the newer of the trust records in the key bundle and in the registry.
func (r *run) newestRecord() (*keystore.Record, error) {
	newest := &keystore.Record{}
	for _, text := range [][]byte{r.newest.Keys.TrustRecord, r.registryTrustRecord()} {
		record := &keystore.Record{}
		if err := json.Unmarshal(text, record); text != nil && err != nil {
			return nil, fmt.Errorf("read the trust record: %w", err)
		}
		if text != nil && record.Seq >= newest.Seq {
			newest = record
		}
	}
	return newest, nil
}

// carryHolds adds the legal holds of the related clusters, and takes their longer terms. A second
// restore of one backup would otherwise prune what the first restored cluster has been ordered to keep.
func (r *run) carryHolds(context.Context) error {
	record, err := r.newestRecord()
	if err != nil {
		return err
	}
	for _, from := range r.related {
		var theirs keystore.Record
		if err := json.Unmarshal(from.Keys.TrustRecord, &theirs); err != nil {
			return fmt.Errorf("read the trust record of cluster %s: %w", from.Cluster, err)
		}
		for _, h := range theirs.Retention.Holds {
			if knowsHold(record, h) {
				continue
			}
			record, h.Release = record.Next(), keystore.Approval{}
			record.Retention.Holds = append(record.Retention.Holds, h)
			e := keystore.Event{Person: h.Person, Reason: h.Reason, Action: keystore.ActionHoldPlaced, About: fmt.Sprintf("%s, taken from cluster %s", h, from.Cluster)}
			if err := r.setTrust(record, e); err != nil {
				return fmt.Errorf("keep the legal hold %s of cluster %s: %w", h.Name, from.Cluster, err)
			}
		}
		if term := theirs.Retention; keepsLonger(term, record.Retention) {
			record = record.Next()
			record.Retention.TermDays = term.TermDays
			about := "no term"
			if term.TermDays != 0 {
				about = fmt.Sprintf("%d days", term.TermDays)
			}
			if err := r.setTrust(record, keystore.Event{Action: keystore.ActionTermKept, About: about + ", taken from cluster " + from.Cluster}); err != nil {
				return fmt.Errorf("keep the retention term of cluster %s: %w", from.Cluster, err)
			}
		}
	}
	return nil
}

// setTrust logs an event in the next trust record, and gives that record to the new registry.
func (r *run) setTrust(record *keystore.Record, e keystore.Event) error {
	e.Seq, e.AtMS, e.By = record.Seq, r.cfg.Now().UnixMilli(), actor
	text, err := record.Note(e)
	if err != nil {
		return err
	}
	return r.changeRegistry(&registry.Op{Trust: &registry.Trust{Seq: record.Seq, Record: text}})
}

// keepsLonger reports whether another cluster has since decided to keep more history.
func keepsLonger(theirs, own keystore.Retention) bool {
	return theirs.TermSetAtMS > own.TermSetAtMS && own.TermDays != 0 && (theirs.TermDays == 0 || theirs.TermDays > own.TermDays)
}

// knowsHold reports whether a record has a hold, or has released it.
func knowsHold(record *keystore.Record, h keystore.Hold) bool {
	return slices.ContainsFunc(record.Retention.Holds, func(own keystore.Hold) bool { return own.String() == h.String() }) ||
		slices.ContainsFunc(record.Log, func(e keystore.Event) bool {
			return e.Action == keystore.ActionHoldReleased && e.AtMS >= h.PlacedAtMS && strings.HasPrefix(e.About, h.String()+",")
		})
}
