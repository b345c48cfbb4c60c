package signing

import (
	"crypto/ed25519"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"
	"time"
)

func TestVerify_BothNamesOfTheAlgorithm(t *testing.T) {
	v, encode := readVectors(t), base64.RawURLEncoding.EncodeToString
	for name, valid := range map[string]bool{"EdDSA": true, "Ed25519": true, "Ed448": false, "none": false} {
		input := encode(fmt.Appendf(nil, `{"alg":%q,"kid":%q}`, name, v.KeyID)) + "." + strings.Split(v.Signature, ".")[1]
		for _, signed := range []string{input, "something else"} {
			_, err := v.policy.Verify(input+"."+encode(ed25519.Sign(v.key, []byte(signed))), v.request, time.Unix(v.Now, 0))
			if (err == nil) != (valid && signed == input) {
				t.Errorf("%s over %.20q: %v", name, signed, err)
			}
		}
	}
}
