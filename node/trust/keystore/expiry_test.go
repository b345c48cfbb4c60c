package keystore

import (
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/trust/provision"
	"github.com/edgereel/edgereel/transport"
)

const day = 24 * time.Hour

func TestTokenEnds_OutlastAFullLog(t *testing.T) {
	now := time.Now()
	issued := func(holder string, at time.Time, life time.Duration) Event {
		return Event{AtMS: at.UnixMilli(), Action: ActionIssued, About: DescribeToken(holder, []string{"admin"}, at.Add(life))}
	}
	routine := issued("bob", now, time.Hour)
	r := &Record{Log: []Event{issued("gone", now.Add(-100*day), 90*day), {Action: "key active", About: "tokens k2"}, issued("ann", now, 90*day)}}
	r.Log = append(r.Log, slices.Repeat([]Event{routine}, maxEvents-len(r.Log))...)
	for range 5 {
		if _, err := r.Note(routine); err != nil {
			t.Fatal(err)
		}
	}
	if got := r.lastingTokens(); len(r.Log) != maxEvents || len(got) != 1 || got[0].holder != "ann" || got[0].keyID != "k2" {
		t.Errorf("%d events tell of %+v, want ann's token of key k2", len(r.Log), got)
	}
}

func TestTokenEnds_TheFirstReleaseMadeNoToken(t *testing.T) {
	ca, err := provision.NewAuthority("test", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	v := View{Authorities: ca.CertPEM(), from: sources{record: &Record{}}}
	first := v.firstAuthority()
	first.MaxPathLen, first.MaxPathLenZero = 0, true
	signer, err := transport.NewKeyPEM()
	if err != nil {
		t.Fatal(err)
	}
	block, _ := pem.Decode(signer)
	private, err := x509.ParsePKCS8PrivateKey(block.Bytes)
	if err != nil {
		t.Fatal(err)
	}
	der, err := x509.CreateCertificate(rand.Reader, first, &x509.Certificate{}, first.PublicKey, private)
	if err != nil {
		t.Fatal(err)
	}
	v.Authorities = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	if got := v.firstToken("acme"); got != nil {
		t.Errorf("a token is made up: %+v", got)
	}
}

// Who reads of a token in the log must also read that it was revoked.
func TestNote_KeepsNoTokenLongerThanItsRevocation(t *testing.T) {
	now := time.Now()
	issued := Event{Seq: 1, AtMS: now.UnixMilli(), Action: ActionIssued, About: DescribeToken("ann", []string{"admin"}, now.Add(90*day))}
	revoked, routine := Event{Seq: 2, Action: "tokens revoked", About: "ann"}, Event{AtMS: now.UnixMilli()}
	r := &Record{Holders: map[string]uint64{"ann": revoked.Seq}, Log: append([]Event{issued, revoked}, slices.Repeat([]Event{routine}, maxEvents-2)...)}
	if _, err := r.Note(routine); err != nil {
		t.Fatal(err)
	}
	if r.Log[0] != revoked {
		t.Errorf("the log begins with %+v, want the revocation", r.Log[0])
	}
}

// Without the event of their key, all later tokens would pass for those of an earlier one.
func TestNote_KeepsTheSignerInALogFullOfTokens(t *testing.T) {
	now := time.Now()
	issued := Event{AtMS: now.UnixMilli(), Action: ActionIssued, About: DescribeToken("ann", []string{"admin"}, now.Add(90*day))}
	r := &Record{Log: append([]Event{{Action: "key active", About: "tokens k2"}}, slices.Repeat([]Event{issued}, maxEvents-1)...)}
	if _, err := r.Note(issued); err != nil {
		t.Fatal(err)
	}
	if got := r.lastingTokens()[0].keyID; len(r.Log) != maxEvents || got != "k2" {
		t.Errorf("%d events tell of tokens of key %q, want k2", len(r.Log), got)
	}
}
