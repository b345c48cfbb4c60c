package restore

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/internal/cluster/keystore"
)

// newestRecord returns the newer of the trust records in the key bundle and in the registry.
func (r *run) newestRecord() (*keystore.Record, error) {
	newest := &keystore.Record{}
	for _, text := range [][]byte{r.newest.Keys.TrustRecord, r.registry.TrustRecord()} {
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

// carryHolds adds the legal holds of the related clusters. A second restore of one backup would
// otherwise prune what the first restored cluster has been ordered to keep.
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
			text, err := record.Note(keystore.Event{
				Seq: record.Seq, AtMS: r.cfg.Now().UnixMilli(), By: actor, Person: h.Person, Reason: h.Reason,
				Action: keystore.ActionHoldPlaced, About: fmt.Sprintf("%s, taken from cluster %s", h, from.Cluster),
			})
			if err == nil {
				err = r.registry.SetTrust(record.Seq, text)
			}
			if err != nil {
				return fmt.Errorf("keep the legal hold %s of cluster %s: %w", h.Name, from.Cluster, err)
			}
		}
	}
	return nil
}

// knowsHold reports whether a record has a hold, or has released it.
func knowsHold(record *keystore.Record, h keystore.Hold) bool {
	return slices.ContainsFunc(record.Retention.Holds, func(own keystore.Hold) bool { return own.String() == h.String() }) ||
		slices.ContainsFunc(record.Log, func(e keystore.Event) bool {
			return e.Action == keystore.ActionHoldReleased && e.AtMS >= h.PlacedAtMS && strings.HasPrefix(e.About, h.String()+",")
		})
}
