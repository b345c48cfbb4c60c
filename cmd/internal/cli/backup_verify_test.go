package cli

import (
	"bytes"
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/api/dsse"
	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// A newer version is no defect, unless its signature is wrong.
func TestBackupVerify_TooOldToJudge(t *testing.T) {
	const payloadType = "application/vnd.edgereel.backup+json"
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	name := backup.Series{Cluster: "prod", ID: backup.SignerOf(key) + "-" + strings.Repeat("0", 16)}.HeadsName("eu")
	payload := fmt.Appendf(nil, `{"version":99,"name":%q,"body":{}}`, name)
	for _, c := range []struct {
		signed        []byte
		code          int
		says, saysNot string
	}{
		{payload, ExitFailed, "too old to judge", "intact"},
		{nil, ExitVerdict, "bad_signature", "too old"},
	} {
		store := objectstore.Dir{Root: t.TempDir()}
		text, _ := json.Marshal(map[string]any{"payloadType": payloadType, "payload": payload, "signatures": []map[string]any{
			{"keyid": key.Public(), "sig": ed25519.Sign(key, dsse.PAE(payloadType, c.signed))},
		}})
		if err := store.Put(t.Context(), name, bytes.NewReader(text)); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		code := Main(t.Context(), []string{"backup", "verify", "--target", store.Root, "--cluster-id", "prod"}, strings.NewReader(""), &out, &out)
		if code != c.code || !strings.Contains(out.String(), c.says) || strings.Contains(out.String(), c.saysNot) {
			t.Errorf("exit code %d, want %d with %q:\n%s", code, c.code, c.says, &out)
		}
	}
}
