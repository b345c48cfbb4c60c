package verify

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/mod/sumdb/note"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	signed "github.com/edgereel/edgereel/audit/checkpoint"
	"github.com/edgereel/edgereel/audit/fairness"
	"github.com/edgereel/edgereel/audit/roundproof"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/wallet"
)

var updateProofs = flag.Bool("update", false, "write the files in testdata/proofs")

// voterKey derives a voter's checkpoint key from its name.
type voterKey string

func (k voterKey) pair() (private, public string) {
	private, public, _ = note.GenerateKey(rand.NewChaCha8([32]byte{k[0]}), "c/"+string(k))
	return private, public
}

func (k voterKey) CheckpointSigner(context.Context) (note.Signer, error) {
	private, _ := k.pair()
	return note.NewSigner(private)
}

func (voterKey) CheckpointKeys() (keys []string) {
	for _, name := range nodeNames {
		_, public := voterKey(name).pair()
		keys = append(keys, public)
	}
	return keys
}

var pinned = voterKey("").CheckpointKeys()

func (c *casino) prove(ref wallet.Ref) ([]byte, *Proved) {
	c.t.Helper()
	text, err := Proof(c.t.Context(), c.cfg, ref.String())
	if err != nil {
		c.t.Fatal(err)
	}
	proved, err := checkProof(text, pinned)
	if err != nil {
		c.t.Fatal(err)
	}
	if diff := cmp.Diff(c.round(ref), proved.Round); diff != "" {
		c.t.Fatalf("the proof differs from the export: %s", diff)
	}
	return text, proved
}

// restore starts a new epoch, and lets auditors read the seeds of the first.
func (c *casino) restore() {
	c.apply(&wallet.NewEpoch{Cluster: "d", Epoch: 2})
	c.apply(&wallet.DeclareEpoch{Meta: wallet.Meta{Reason: "wiped"}, Epoch: 1, Status: wallet.EpochStopped})
}

// alter calls try after each of many changes to a value of the JSON document, and then undoes it.
func alter(path string, value any, set func(any), try func(what string)) {
	with := func(what string, other any) {
		set(other)
		try(path + " " + what)
		set(value)
	}
	with("removed", nil)
	switch v := value.(type) {
	case map[string]any:
		for name, field := range v {
			alter(path+"."+name, field, func(x any) { v[name] = x }, try)
		}
		v["extra"] = 1
		try(path + " with another field")
		delete(v, "extra")
	case []any:
		with("with its last element twice", append(slices.Clone(v), v[len(v)-1]))
		for i, element := range v {
			alter(fmt.Sprintf("%s[%d]", path, i), element, func(x any) { v[i] = x }, try)
			with(fmt.Sprint("without element ", i), slices.Delete(slices.Clone(v), i, i+1))
			if swapped := slices.Clone(v); i > 0 {
				swapped[i], swapped[i-1] = v[i-1], v[i]
				with(fmt.Sprint("with swapped element ", i), swapped)
			}
		}
	case float64:
		with("plus 1", v+1)
		with("minus 1", v-1)
	case string:
		with("longer", "AAAA"+v)
		// The last digit of padded base64 has unused bits, so changing it need not change the value.
		for i := 0; i < len(v); i += 1 + 6*strings.Count(path, "[") {
			if !strings.HasPrefix(v[i+1:], "=") {
				with(fmt.Sprint("at ", i), v[:i]+map[bool]string{true: "2", false: "1"}[v[i] == '1']+v[i+1:])
			}
		}
	}
}

func TestProof_AlteringAnyFieldFails(t *testing.T) {
	c := newCasino(t, wallet.Version)
	id := c.open("acme", 1)
	c.commit(id)
	c.sit(id, "a", "mine")
	c.spin(id, "a", true)
	c.spin(id, "a", false)
	c.spin(id, "a", false)
	ref := c.spin(id, "a", true)
	c.spin(id, "a", true)
	c.restore()
	text, _ := c.prove(ref)
	var document map[string]any
	if err := json.Unmarshal(text, &document); err != nil {
		t.Fatal(err)
	}
	if first := document["records"].([]any)[0].(map[string]any); len(document) != reflect.TypeFor[roundproof.File]().NumField() ||
		len(first) != reflect.TypeFor[roundproof.Record]().NumField() {
		t.Fatalf("the sample lacks a field: %s", text)
	}
	tried := 0
	alter("proof", document, func(x any) { document, _ = x.(map[string]any) }, func(what string) {
		tried++
		altered, _ := json.Marshal(document)
		// Without its seed the proof is still true, but the round cannot be replayed.
		if proved, err := checkProof(altered, pinned); err == nil && (what != "proof.seed removed" || proved.Round.Seed != "") {
			t.Errorf("%s passes", what)
		}
	})
	t.Logf("%d alterations of a proof of %d bytes", tried, len(text))
	if _, err := checkProof(append(text, "{}"...), pinned); err == nil {
		t.Error("trailing data passes")
	}
	if _, err := checkProof(text, pinned[1:]); !errors.Is(err, signed.ErrUnknownKey) {
		t.Errorf("without the signer's key: %v", err)
	}
}

func TestProof_AcrossARestore(t *testing.T) {
	c := newCasino(t, wallet.Version)
	id := c.open("acme", 1)
	closed := c.visit(id, "first", 2, func() {})
	before, proved := c.prove(closed)
	if r := proved.Round; proved.Origin != "c/1/1" || proved.Signer != "c/eu" || r.SeedFirst() != nil || r.Seed == "" || len(r.Steps) != 3 {
		t.Errorf("got %+v of %+v", proved, r)
	}
	c.sit(id, "a", "second")
	cut := c.spin(id, "a", true)
	if _, proved := c.prove(cut); proved.Round.Seed != "" || proved.Round.SeedDiscarded {
		t.Errorf("a round of an open session: %+v", proved.Round)
	}
	c.restore()
	if _, proved := c.prove(cut); proved.Origin != "d/1/2" || proved.Round.Seed == "" {
		t.Errorf("got %+v of %+v", proved, proved.Round)
	}
	text, err := c.service("eu").ProveToPlayer(t.Context(), cut, "", 0)
	if proved, _ := checkProof([]byte(text), pinned); err != nil || !proved.Round.SeedDiscarded {
		t.Errorf("a player gets a seed that only auditors may read: %s, %v", text, err)
	}
	if after, _ := c.prove(closed); bytes.Equal(after, before) {
		t.Error("the proof names the old origin")
	}
}

func TestProof_DisclosesOnlyThePlayersClosedRound(t *testing.T) {
	c := newCasino(t, wallet.Version)
	id, other := c.open("acme", 1), c.open("acme", 2)
	c.sit(id, "b", "another game")
	open := c.spin(id, "b", false)
	closed := c.visit(id, "mine", 1, func() {
		c.deposit("acme", other)
		c.spin(id, "b", false)
	})
	ask := func(ref wallet.Ref, game, wantCode string) (file roundproof.File) {
		t.Helper()
		text, err := c.service("eu").ProveToPlayer(t.Context(), ref, game, 0)
		if api.DetailOf(err).GetCode() != wantCode || (json.Unmarshal([]byte(text), &file) == nil) != (wantCode == "") {
			t.Fatalf("round %d: got %q, %v; want the code %q", ref.Number, text, err, wantCode)
		}
		return file
	}
	var kinds []string
	for _, r := range ask(closed, "a", "").Records {
		res, err := wallet.DecodeResult(r.Result)
		if err != nil || res.Wallet != id || res.Session != 2 {
			t.Errorf("the proof has %+v, %v", res, err)
		}
		kinds = append(kinds, res.Kind.String())
	}
	if got := strings.Join(kinds, " "); got != "commit_seed open_session play play play close_session" {
		t.Errorf("the proof has %s", got)
	}
	ask(closed, "b", "wrong_game")
	ask(wallet.Ref{Wallet: id, Number: 9}, "", "unknown_round")
	ask(open, "", "round_open")
	c.fail(id, "b")
	if _, err := Proof(t.Context(), c.cfg, open.String()); client.CodeOf(err) != "round_open" {
		t.Errorf("an auditor's proof of a frozen round: %v", err)
	}
	c.refund(open)
	ask(open, "", "no_proof")
	if _, proved := c.prove(open); !proved.Round.Refunded() {
		t.Errorf("got %+v", proved.Round)
	}
}

func TestProof_OfAResolvedRoundNeedsEveryWin(t *testing.T) {
	c := newCasino(t, wallet.Version)
	id := c.open("acme", 1)
	c.sit(id, "a", "mine")
	c.spin(id, "a", false)
	ref := c.spin(id, "a", false)
	c.restore()
	c.resolve(ref, wallet.PayWinSoFar)
	text, _ := c.prove(ref)
	var file roundproof.File
	err := json.Unmarshal(text, &file)
	file.Records = slices.Delete(file.Records, 2, 3)
	if text, _ = json.Marshal(file); err == nil {
		_, err = checkProof(text, pinned)
	}
	if err == nil || !strings.Contains(err.Error(), `BalanceMinor is "999992", but should be "999991"`) {
		t.Errorf("without its last step: %v", err)
	}
}

// The test in tools/transparency checks the same files with other libraries.
func TestProof_Golden(t *testing.T) {
	c := newCasino(t, 6)
	id, other := c.open("acme", 1), c.open("rival", 2)
	ask := func(oldSizes ...uint64) *edgereelv1.GetCheckpointResponse {
		res, err := c.service("us").GetCheckpoint(t.Context(), &edgereelv1.GetCheckpointRequest{Shard: 1, OldSizes: oldSizes})
		if err != nil {
			t.Fatal(err)
		}
		return res
	}
	ref := c.visit(id, "mine", 3, func() { c.deposit("rival", other) })
	oldSize, old := c.copies["us"].shard.Head().Seq, ask()
	c.visit(id, "again", 25, func() {})
	proof, _ := c.prove(ref)
	now := ask(oldSize)
	consistency, err := json.Marshal(map[string]any{"old": old.GetCheckpoint(), "new": now.GetCheckpoint(), "hashes": now.GetProofs()[0].GetHashes()})
	if err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string][]byte{
		"proof.json": proof, "consistency.json": append(consistency, '\n'), "keys": []byte(strings.Join(now.GetKeys(), "\n") + "\n"),
	} {
		path := filepath.Join("testdata", "proofs", name)
		if *updateProofs {
			if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o750), os.WriteFile(path, text, 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		if stored, err := os.ReadFile(path); err != nil || !bytes.Equal(stored, text) {
			t.Errorf("%s has changed, so issued proofs may no longer verify: %v\n%s", path, err, text)
		}
	}
}

// checkProof opens a proof and checks the results of its records.
func checkProof(text []byte, keys []string) (*Proved, error) {
	proved, records, err := OpenProof(text, keys)
	if err == nil {
		err = fairness.CheckRecords(records)
	}
	if err != nil {
		return nil, err
	}
	return proved, nil
}
