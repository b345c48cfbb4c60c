package restore

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/transport"
)

// credentials is what a takeover needs to keep the old cluster's tokens and CA certificate valid.
type credentials struct {
	authority *keystore.FormerAuthority
	// others has the related clusters' records that can revoke the same tokens.
	others []*keystore.Record
	// changes is the sum of the sequence numbers of all records that were read.
	changes uint64
}

func cannotKeep(format string, args ...any) error {
	return fmt.Errorf("the credentials cannot be kept, because %s: omit --keep-credentials, and give the casinos new ones", fmt.Sprintf(format, args...))
}

// guardRevocations takes an error from a part of the backup that records revocations. If the
// credentials are to be kept, it turns a defect into an error that AllowMissing does not tolerate.
func (j *Job) guardRevocations(err error) error {
	if j.cfg.KeepCredentials && j.cfg.AllowMissing && backup.IsDamage(err) {
		return cannotKeep("revocations may be among what is missing (%v)", err)
	}
	return err
}

// findCredentials fails unless every revocation in the target can stay in force (PROTOCOL 37).
func (j *Job) findCredentials(ctx context.Context) error {
	switch {
	case !j.cfg.KeepCredentials:
		return nil
	case j.cfg.AsOfMS != 0:
		return cannotKeep("--as-of can lose revocations")
	case len(j.newest.Keys.Authority) == 0:
		return cannotKeep("the backup lacks the CA's key (v0.4.0 or an earlier release wrote it, or the voters did not have that key)")
	}
	own, err := recordOf(j.newest.Reader)
	if err != nil {
		return err
	}
	if j.credentials.authority, err = keystore.ImportAuthority(j.newest.Keys.Authority, own); err != nil {
		return cannotKeep("%v", err)
	}
	j.credentials.changes = own.Seq
	for _, cluster := range slices.Sorted(maps.Keys(j.relatives.backups)) {
		if j.relatives.tree.Related(cluster, j.cfg.Cluster) {
			if err := j.addRevocations(ctx, own, cluster); err != nil {
				return err
			}
		}
	}
	return nil
}

// addRevocations reads a related cluster's record. Revoked holders can be merged, but keys and
// access policies cannot, so a later cluster must not have changed those.
func (j *Job) addRevocations(ctx context.Context, own *keystore.Record, cluster string) error {
	later := !j.relatives.precedes(cluster)
	reader, err := backup.Open(ctx, backup.ReaderConfig{Store: j.cfg.Store, Cluster: cluster, Identities: j.cfg.Identities, Signer: j.newest.Signer()})
	switch defect := backup.DefectOf(err); {
	case defect != "" && later:
		return cannotKeep("the revocations of cluster %s are unreadable (%s)", cluster, defect)
	case defect != "": // a predecessor's backup may have expired
		return nil //nolint:nilerr // this cluster has inherited its revocations
	case err != nil:
		return err
	}
	theirs, err := recordOf(reader)
	if err != nil {
		return err
	}
	shares := theirs.Accepts(own.Cluster) || slices.ContainsFunc(slices.Collect(maps.Keys(own.Kept.Tokens)), theirs.Accepts)
	switch {
	case later && !shares:
		return cannotKeep("cluster %s has replaced them since", cluster)
	case later && (!reflect.DeepEqual(theirs.Policies, own.Policies) || !reflect.DeepEqual(tokenKeys(theirs), tokenKeys(own))):
		return cannotKeep("cluster %s has other token keys or access policies", cluster)
	case shares:
		j.credentials.others = append(j.credentials.others, theirs)
		j.credentials.changes += theirs.Seq
	}
	return nil
}

func tokenKeys(r *keystore.Record) (keys []keystore.Key) {
	for _, k := range r.Keys {
		if k.Kind == keystore.KindTokens {
			keys = append(keys, k)
		}
	}
	return keys
}

func recordOf(r *backup.Reader) (*keystore.Record, error) {
	record := &keystore.Record{}
	if err := json.Unmarshal(r.Keys.TrustRecord, record); err != nil {
		return nil, fmt.Errorf("read the trust record of cluster %s: %w", r.Cluster, err)
	}
	return record, nil
}

// keepCredentials needs the new CA. It writes the old CA's key nowhere.
func (r *run) keepCredentials() error {
	if !r.cfg.KeepCredentials {
		return nil
	}
	record, recordErr := r.newestRecord()
	authority, err := transport.LoadAuthority(r.folder.Authority())
	if err = errors.Join(recordErr, err); err != nil {
		return err
	}
	record.MoveTo(r.cfg.Cluster) // a registry has its predecessor's record until the first change
	if record, err = record.KeepCredentials(r.credentials.authority, authority, r.credentials.others, r.cfg.Now()); err != nil {
		return err
	}
	return r.setTrust(record, keystore.Event{Action: keystore.ActionCredentialsKept, About: "the brands' tokens and the CA of cluster " + r.cfg.Cluster})
}
