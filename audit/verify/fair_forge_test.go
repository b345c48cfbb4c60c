package verify

import (
	"encoding/binary"
	"reflect"
	"slices"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	signed "github.com/edgereel/edgereel/audit/checkpoint"
	"github.com/edgereel/edgereel/audit/roundproof"
	"github.com/edgereel/edgereel/wallet"
)

// draft is a record that the house can edit before it signs it.
type draft struct {
	roundproof.Record

	op  wallet.Op
	res *wallet.Result
}

func (h *house) drafts(file roundproof.File) (list []draft) {
	for _, r := range file.Records {
		op, err := wallet.DecodeOp(r.Input)
		succeed(h.t, err)
		res, err := wallet.DecodeResult(r.Result)
		succeed(h.t, err)
		list = append(list, draft{r, op, res})
	}
	return list
}

// sign builds a ledger around the records, and signs it with a trusted key.
func (h *house) sign(file roundproof.File, list []draft) roundproof.File {
	leaves := make([]tlog.Hash, file.Records[len(file.Records)-1].ShardSeq)
	epoch := file.Records[len(file.Records)-1].Epoch
	file.Records = nil
	for _, d := range list {
		d.Input, d.Result = wallet.EncodeOp(d.op), encodeResult(d.res)
		leaves[d.ShardSeq-1] = tlog.Hash(wallet.Leaf(1, d.Epoch, d.ShardSeq, wallet.Commitment(wallet.Hash(d.Salt), d.Input, d.Result)))
		file.Records = append(file.Records, d.Record)
	}
	var stored []tlog.Hash
	reader := tlog.HashReaderFunc(func(indexes []int64) (found []tlog.Hash, _ error) {
		for _, i := range indexes {
			found = append(found, stored[i])
		}
		return found, nil
	})
	for i, leaf := range leaves {
		more, err := tlog.StoredHashesForRecordHash(int64(i), leaf, reader)
		if stored = append(stored, more...); err != nil {
			h.t.Fatal(err)
		}
	}
	size := int64(len(leaves))
	for i, r := range file.Records {
		path, err := tlog.ProveRecord(size, int64(r.ShardSeq)-1, reader)
		succeed(h.t, err)
		file.Records[i].Path = signed.Bytes(path)
	}
	root, err := tlog.TreeHash(size, reader)
	succeed(h.t, err)
	signer, err := voterKey("eu").CheckpointSigner(h.t.Context())
	succeed(h.t, err)
	file.Checkpoint, err = signed.Checkpoint{Origin: signed.Origin{Cluster: "c", Shard: 1, Epoch: epoch}, Size: size, Root: root}.Sign(signer)
	succeed(h.t, err)
	return file
}

// encodeResult follows wallet/FORMAT.md, because the ledger encodes only its own results. It drops
// a field that it does not know, so altering that field goes unnoticed and fails the test.
func encodeResult(r *wallet.Result) []byte {
	b, v := []byte{2, byte(r.Kind), byte(r.Effect), 0, 0, 0, 0}, reflect.ValueOf(r).Elem()
	for bit, name := range strings.Fields(`Code Epoch Seq TimeMS Wallet WalletSeq Currency Jurisdiction BalanceBeforeMinor BalanceMinor
		HeldMinor CostMinor WinMinor RoundWinMinor Game Session Round Step Nonce RoundOpen NextActions Digest DrawsDigest Tombstone
		ShortfallMinor Incident Commitment Seed Resolved DebtMinor Back BackFar`) {
		if field := v.FieldByName(name); !field.IsZero() {
			b[6-bit/8] |= 1 << (bit % 8)
			b = appendValue(b, name, field)
		}
	}
	for i, name := range []string{"Free", "Reality", "Carry", "SeedSeq", "Casino", "Jackpot", "PotMinor"} {
		if field := v.FieldByName(name); !field.IsZero() {
			b = appendValue(append(b, "\x40\x51\x58\x5a\x5c\x5e\x5f"[i]), name, field)
		}
	}
	return b
}

func appendValue(b []byte, name string, v reflect.Value) []byte {
	const hundredth = wallet.FractionsPerMinor / 100
	switch {
	case strings.HasSuffix(name, "Fraction") && v.Int()%hundredth == 0:
		return append(b, byte(v.Int()/hundredth))
	case strings.HasSuffix(name, "Fraction"):
		return binary.AppendVarint(append(b, 100), v.Int())
	case name == "Pending" && v.Bool():
		return append(b, 1)
	case name == "Pending":
		return append(b, 0)
	case v.CanInt():
		return binary.AppendVarint(b, v.Int())
	case v.CanUint():
		return binary.AppendUvarint(b, v.Uint())
	case v.Kind() == reflect.String:
		return append(binary.AppendUvarint(b, uint64(v.Len())), v.String()...)
	case v.Kind() == reflect.Array:
		return append(b, v.Bytes()...)
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			b = appendValue(b, v.Type().Field(i).Name, v.Field(i))
		}
	}
	return b
}

// fields returns every field of the operation and its result, by names such as "result.Carry.Fraction".
func (d draft) fields() map[string]reflect.Value {
	found := map[string]reflect.Value{}
	var walk func(name string, v reflect.Value)
	walk = func(name string, v reflect.Value) {
		if v.Kind() != reflect.Struct {
			found[name] = v
			return
		}
		for i := range v.NumField() {
			if f := v.Type().Field(i); f.Anonymous {
				walk(name, v.Field(i))
			} else {
				walk(name+"."+f.Name, v.Field(i))
			}
		}
	}
	walk("input", reflect.ValueOf(d.op).Elem())
	walk("result", reflect.ValueOf(d.res).Elem())
	for _, unencoded := range []string{"Hash", "Salt", "Detail", "View", "Resume", "Repeat", "Recall"} {
		delete(found, "result."+unencoded)
	}
	return found
}

// change gives a field another value. It panics on a type that it does not know.
func change(v reflect.Value) {
	switch {
	case v.CanInt():
		v.SetInt(v.Int() + 1)
	case v.CanUint():
		v.SetUint(v.Uint() + 1)
	case v.Kind() == reflect.Bool:
		v.SetBool(!v.Bool())
	case v.Kind() == reflect.String:
		v.SetString(v.String() + "x")
	case v.Kind() == reflect.Array:
		v.Bytes()[v.Len()-1]++
	default:
		v.SetBytes(append(slices.Clone(v.Bytes()), 1))
	}
}
