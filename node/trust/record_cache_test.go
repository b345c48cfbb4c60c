package trust

import (
	"bytes"
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/edgereel/edgereel/node/trust/keystore"
	"github.com/edgereel/edgereel/transport"
)

// revokedTrio returns three nodes that have revoked the tokens of the holder "former".
func revokedTrio(t *testing.T) *trio {
	t.Helper()
	c := newTrio(t)
	c.must(c.nodes["a"].change(t.Context(), keystore.Event{Action: "tokens revoked"}, func(_ *keystore.View, next *keystore.Record) error {
		next.Holders["former"] = next.Seq
		return nil
	}))
	c.work()
	return c
}

var recordFiles = []string{"record.json", "record.copy.json"}

// storedRecord returns the record that a restart of the node would read.
func storedRecord(s *keystore.Store) (*keystore.Record, error) {
	reopened, err := keystore.Open(s.Config(), time.Now, nil)
	if err != nil {
		return nil, err
	}
	return reopened.View().Record(), nil
}

func flipBit(text []byte, at int) []byte {
	text = bytes.Clone(text)
	text[at] ^= 2
	return text
}

func TestRecordCache_SurvivesAnyFlippedBit(t *testing.T) {
	c := revokedTrio(t)
	s := c.nodes["a"].Store
	want, err := storedRecord(s)
	if err != nil || want.Holders["former"] == 0 {
		t.Fatalf("the stored record is %+v: %v", want, err)
	}
	for _, name := range recordFiles {
		intact, err := os.ReadFile(s.Path(name))
		c.must(err)
		for at := range intact {
			c.must(os.WriteFile(s.Path(name), flipBit(intact, at), 0o600))
			if got, err := storedRecord(s); err != nil || !reflect.DeepEqual(got, want) {
				t.Fatalf("byte %d of %s: read %+v, %v", at, name, got, err)
			}
		}
		c.start("a")
		c.work()
		if repaired, _ := os.ReadFile(s.Path(name)); !bytes.Equal(repaired, intact) {
			t.Errorf("%s was not repaired: %s", name, repaired)
		}
	}
}

// v0.2.0 stored one copy without a checksum.
func TestRecordCache_UncheckedFileNeverOutranksTheRegistry(t *testing.T) {
	c := revokedTrio(t)
	for _, before := range []string{`"holders":{"`, `"cluster":"`, `"seq":`, `{`} {
		for _, asksPeers := range []bool{false, true} {
			s := c.nodes["a"].Store
			text, err := json.Marshal(s.View().Record())
			c.must(err)
			c.must(os.WriteFile(s.Path(recordFiles[0]), flipBit(text, bytes.Index(text, []byte(before))+len(before)), 0o600))
			c.must(os.Remove(s.Path(recordFiles[1])))
			c.start("a")
			if a, err := c.nodes["a"].answer(t.Context(), "b", question{After: new(uint64)}); err != nil || a.Record != nil {
				t.Errorf("after %s: the node passes on its unchecked record: %s, %v", before, a.Record, err)
			}
			if asksPeers {
				c.must(c.nodes["a"].Prepare(t.Context()))
				if c.view("a").Record().LowestNumber("", "former") == 0 {
					t.Errorf("after %s: the node starts to serve without the revocation", before)
				}
			}
			c.must(c.nodes["a"].change(t.Context(), keystore.Event{Action: keystore.ActionIssued}, func(*keystore.View, *keystore.Record) error { return nil }))
			c.work()
			for _, node := range c.Voters() {
				if c.view(node).Record().LowestNumber("", "former") == 0 {
					t.Fatalf("after %s: node %s accepts the revoked tokens", before, node)
				}
			}
			if stored, err := storedRecord(s); err != nil || stored.Unchecked() {
				t.Errorf("after %s: the file still has no checksum: %v", before, err)
			}
		}
	}
}

func TestRecordCache_NodeWithoutARecordDoesNotServe(t *testing.T) {
	c := revokedTrio(t)
	for _, s := range c.nodes {
		for _, name := range recordFiles {
			c.must(os.Truncate(s.Store.Path(name), 100))
		}
	}
	c.start(c.Voters()...)
	if err := c.nodes["a"].Prepare(t.Context()); !errors.Is(err, keystore.ErrRecordCorrupt) {
		t.Errorf("Prepare returned %v", err)
	}
	if _, err := keystore.Open(c.nodes["a"].Store.Config(), time.Now, nil); !errors.Is(err, keystore.ErrRecordCorrupt) {
		t.Errorf("Open returned %v", err)
	}
}

// After a CA rotation, the certificate in identity.cert is no longer a fallback.
func TestRenewedCertificate_ComesFromTheRecordIfItsFileIsCorrupt(t *testing.T) {
	c := newTrio(t)
	c.rotate(keystore.KindAuthority)
	want := c.view("a").Credentials.Leaf()
	path := c.nodes["a"].Store.Path(transport.CertFile)
	intact, err := os.ReadFile(path)
	c.must(err)
	for at := 0; at < len(intact); at += 97 {
		c.must(os.WriteFile(path, flipBit(intact, at), 0o600))
		c.start("a")
		if !c.view("a").Credentials.Leaf().Equal(want) {
			t.Errorf("byte %d: the node uses another certificate", at)
		}
	}
}

// A flipped bit can cost a node the rotated CA, and then it cannot ask anyone.
func TestRecordCache_UnconfirmedFileIsReported(t *testing.T) {
	c := revokedTrio(t)
	for _, s := range c.nodes {
		text, err := json.Marshal(s.Store.View().Record())
		c.must(err)
		c.must(os.WriteFile(s.Store.Path(recordFiles[0]), text, 0o600))
		c.must(os.Remove(s.Store.Path(recordFiles[1])))
	}
	c.start(c.Voters()...)
	var log strings.Builder
	c.nodes["a"].Logger = slog.New(slog.NewTextHandler(&log, nil))
	c.must(c.nodes["a"].Prepare(t.Context()))
	if !strings.Contains(log.String(), "copy trust/record.json") {
		t.Errorf("the log has no remedy: %q", log.String())
	}
}
