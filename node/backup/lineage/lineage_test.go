package lineage

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/node/backup"
	"github.com/edgereel/edgereel/storage/objectstore"
)

// grow applies steps such as "b a takeover", which restores a as b. The parent "-" only changes the role.
func grow(t *testing.T, steps string) (tree Tree) {
	t.Helper()
	for step := range strings.SplitSeq(steps, ",") {
		fields := append(strings.Fields(step), "")
		r := Record{Cluster: fields[0], Role: Role(fields[2])}
		if fields[1] != "-" {
			r.Origin = Origin{Parent: fields[1], Merged: map[string]Positions{}}
			for _, known := range tree.Clusters("a") {
				r.Merged[known] = Positions{}
			}
		}
		r, err := tree.Declare(r, []string{"a"})
		if err != nil {
			t.Fatal(err)
		}
		tree = tree.With(r)
	}
	return tree
}

// summary writes a>b if b has replaced a, and a?b if a alerts about b.
func summary(tree Tree) string {
	var parts []string
	for _, cluster := range tree.Clusters() {
		if by := tree.ReplacedBy(cluster); by != "" {
			parts = append(parts, cluster+">"+by)
		}
		for _, successor := range tree.Successors(cluster) {
			parts = append(parts, cluster+"?"+successor)
		}
	}
	return strings.Join(parts, " ")
}

func TestTree_WhoStopsWhom(t *testing.T) {
	for steps, want := range map[string]string{
		"b a":                         "a?b",
		"b a copy":                    "",
		"b a takeover":                "a>b",
		"b a, c a":                    "a?b a?c b?c",
		"b a, b - copy":               "",
		"b a, b - takeover":           "a>b",
		"b a takeover, c b":           "a>b b?c",
		"b a takeover, c a":           "a>b b?c",
		"b a takeover, c a takeover":  "a>c b>c",
		"b a copy, c a takeover":      "a>c",
		"b a copy, c b takeover":      "b>c",
		"b a copy, b - takeover":      "a>b",
		"b a takeover, a - takeover":  "b>a",
		"b a takeover, b - copy":      "",
		"b a, c a takeover, b - copy": "a>c",
	} {
		tree := grow(t, steps)
		records := tree.Records()
		slices.Reverse(records)
		if got := summary(tree); got != want || summary(Tree{}.With(records...)) != want {
			t.Errorf("%s: got %q, want %q in any order", steps, got, want)
		}
	}
}

func TestTree_OneOfTwoConcurrentTakeoversServes(t *testing.T) {
	if got := summary(grow(t, "b a takeover").With(grow(t, "c a takeover").Records()...)); got != "a>c b>c" {
		t.Error(got)
	}
}

func TestDeclare_ProductionCannotDescendFromACopy(t *testing.T) {
	_, err := grow(t, "b a, c b takeover").Declare(Record{Cluster: "b", Role: Copy}, nil)
	if !strings.Contains(fmt.Sprint(err), "descends") {
		t.Error(err)
	}
}

func TestTarget_IgnoresForgedRecords(t *testing.T) {
	key, other := ed25519.NewKeyFromSeed(make([]byte, 32)), ed25519.NewKeyFromSeed(bytes.Repeat([]byte{1}, 32))
	store, tree := objectstore.Dir{Root: t.TempDir()}, grow(t, "b a takeover")
	for i, signingKey := range []ed25519.PrivateKey{other, key} {
		target := Target{Store: store, Signer: backup.SignerOf(key)}
		if err := target.Write(t.Context(), signingKey, tree); err != nil {
			t.Fatal(err)
		}
		if got, err := target.Read(t.Context()); err != nil || got.Len() != i {
			t.Errorf("key %d: read %d records: %v", i, got.Len(), err)
		}
	}
}

func TestDecode_DetectsEveryFlippedByte(t *testing.T) {
	text := grow(t, "b a takeover").Encode()
	if tree, err := Decode(text); err != nil || summary(tree) != "a>b" {
		t.Fatal(tree, err)
	}
	for i := range text {
		damaged := bytes.Clone(text)
		damaged[i] ^= 1
		if _, err := Decode(damaged); err == nil {
			t.Errorf("accepted %s", damaged)
		}
	}
}

func TestTree_NextEpoch(t *testing.T) {
	tree := Tree{}.WithEpoch(4)
	tree = tree.With(tree.DeclareArea(AreaTakeover{Cluster: "a", Name: "us", Epoch: 3, Shards: []uint32{1}}, 0))
	for shown, want := range map[uint32]uint32{1: 5, 4: 5, 9: 10} {
		if got := tree.NextEpoch(shown); got != want {
			t.Errorf("epoch %d is followed by %d, want %d", shown, got, want)
		}
	}
	// A verification has no new ID, and these records have no parent.
	if tree.AreaEpoch("a") != 3 || len(tree.Clusters()) > 0 || tree.IsSource("") {
		t.Errorf("an epoch's record describes an area or a cluster: %+v", tree.Records())
	}
}
