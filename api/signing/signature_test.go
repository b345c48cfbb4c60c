package signing

import (
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
)

// vectors is the published file. Node.js produced it, so it is independent of this package.
type vectors struct {
	PrivateKey json.RawMessage `json:"private_key"`
	PublicKey  string          `json:"public_key"`
	KeyID      string          `json:"key_id"`
	Now        int64
	Rejected   []struct{ Reason, Error, Signature string }

	Cluster, Operator, Token, Path, Body, Signature string

	key     ed25519.PrivateKey
	policy  Policy
	request Request
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func readVectors(t *testing.T) (v vectors) {
	t.Helper()
	text, err := os.ReadFile("../../docs/reference/signature-vectors.json")
	must(t, err)
	must(t, json.Unmarshal(text, &v))
	v.key, err = ParsePrivateKey(v.PrivateKey)
	must(t, err)
	public, err := ParsePublicKey([]byte(v.PublicKey))
	must(t, err)
	v.policy = Policy{Keys: []Key{{ID: KeyID(public), Public: public}}}
	v.request = Request{Cluster: v.Cluster, Operator: v.Operator, Token: v.Token, Path: v.Path, Body: []byte(v.Body)}
	return v
}

func TestVerify_PublishedVectors(t *testing.T) {
	v := readVectors(t)
	now := time.Unix(v.Now, 0)
	own, err := Sign(v.key, v.request, now)
	must(t, err)
	for _, signature := range []string{v.Signature, own} {
		got, err := v.policy.Verify(signature, v.request, now)
		if err != nil || got.KeyID != v.KeyID || !got.Expires.Equal(now.Add(time.Minute)) {
			t.Errorf("got %v, %v", got, err)
		}
	}
	if len(v.Rejected) == 0 {
		t.Fatal("there are no rejected signatures")
	}
	for _, c := range v.Rejected {
		if _, err := v.policy.Verify(c.Signature, v.request, now); !strings.Contains(fmt.Sprint(err), c.Error) {
			t.Errorf("%s: got %v, want %q", c.Reason, err, c.Error)
		}
	}
}

func TestParsePublicKey(t *testing.T) {
	v := readVectors(t)
	for text, want := range map[string]string{
		"\ufeff# back office\r\n\r\n" + strings.ReplaceAll(v.PublicKey, "\n", "\r\n"): v.KeyID,
		strings.Replace(string(v.PrivateKey), `"d"`, `"kid"`, 1):                      v.KeyID,

		string(v.PrivateKey):                                         "a private key",
		v.PublicKey + v.PublicKey:                                    "several",
		"ssh-ed25519 AAAA":                                           "neither PEM nor a JWK",
		`{"kty":"oct","k":"AAAA"}`:                                   "not an Ed25519 key",
		`{"kty":"OKP","crv":"Ed25519","x":"AAAA"}`:                   "malformed",
		strings.ReplaceAll(v.PublicKey, "PUBLIC KEY", "CERTIFICATE"): "CERTIFICATE",
	} {
		key, err := ParsePublicKey([]byte(text))
		if got := fmt.Sprint(KeyID(key), err); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}

func TestParseNetworks(t *testing.T) {
	for text, want := range map[string]string{
		"any": "[] <nil>",
		"2001:db8::1, 192.0.2.7/24,::ffff:192.0.2.0/120": "[192.0.2.0/24 2001:db8::1/128] <nil>",
		"any,192.0.2.1":                    "not an IP address",
		"":                                 "not an IP address",
		strings.Repeat("::1,", 64) + "::1": "at most 64",
	} {
		if got := fmt.Sprint(ParseNetworks(strings.Split(text, ","))); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
