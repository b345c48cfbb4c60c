// Package oldbackup writes format 1 of a backup, which nodes only read.
package oldbackup

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"testing"

	"github.com/edgereel/edgereel/api/dsse"
	"github.com/edgereel/edgereel/node/backup"
)

// PutHead stores a group's head as v0.3.0 did.
func PutHead(t *testing.T, series backup.Series, key ed25519.PrivateKey, group uint32, head backup.Head) {
	t.Helper()
	const payloadType = "application/vnd.edgereel.backup+json"
	type object = map[string]any
	encode := func(o object) []byte {
		text, err := json.Marshal(o)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	name := series.HeadName(group)
	payload := encode(object{"version": 1, "name": name, "body": head})
	signature := object{"keyid": key.Public(), "sig": ed25519.Sign(key, dsse.PAE(payloadType, payload))}
	envelope := encode(object{"payloadType": payloadType, "payload": payload, "signatures": []object{signature}})
	if err := series.Store.Put(t.Context(), name, bytes.NewReader(envelope)); err != nil {
		t.Fatal(err)
	}
}
