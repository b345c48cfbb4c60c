package wallet

import (
	"bytes"
	"testing"
)

func TestEntrySecrets(t *testing.T) {
	encode := func(secret byte) []byte {
		hash, public := Hash(bytes.Repeat([]byte{secret}, 32)), Hash(bytes.Repeat([]byte{9}, 32))
		open := &Play{Basis: Basis{Nonce: 1, StateHash: hash, Digest: public}, State: bytes.Repeat([]byte{secret}, 200), DrawsDigest: hash, Draws: 3}
		closed := &Play{Basis: Basis{StateHash: public}, Closed: true, DrawsDigest: public}
		return (&Entry{Version: Version, Proposer: "eu", Salt: public, Ops: []Op{open, &Deposit{}, closed, open}}).Encode()
	}
	entry := encode(7)
	for size := range entry {
		if secrets := EntrySecrets(entry[:size]); len(secrets) > 0 && secrets[len(secrets)-1][1] > size {
			t.Fatalf("the first %d bytes have the secrets %v", size, secrets)
		}
	}
	for _, s := range EntrySecrets(entry) {
		clear(entry[s[0]:s[1]])
	}
	if want := encode(0); !bytes.Equal(entry, want) {
		t.Errorf("without its secrets, the entry is\n%x, want\n%x", entry, want)
	}
}
