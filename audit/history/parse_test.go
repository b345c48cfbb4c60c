package history

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"
)

// full has another value in every field.
func full() Record {
	var r Record
	v := reflect.ValueOf(&r).Elem()
	for i := range v.NumField() {
		switch f := v.Field(i); f.Kind() {
		case reflect.String:
			f.SetString(strings.Repeat("x", i+1))
		case reflect.Bool:
			f.SetBool(true)
		case reflect.Int, reflect.Int64:
			f.SetInt(int64(i) * 1_000_003)
		case reflect.Uint32, reflect.Uint64:
			f.SetUint(uint64(i) * 101)
		default:
			panic(f.Kind())
		}
	}
	return r
}

// TestPlain: every field that a Writer writes is read by hand.
func TestPlain(t *testing.T) {
	for _, want := range []Record{full(), {}, sample(7)} {
		line, err := json.Marshal(want)
		if err != nil {
			t.Fatal(err)
		}
		var got Record
		if !plain(string(line)+"\n", &got) || got != want {
			t.Errorf("%s is read as %+v", line, got)
		}
	}
}

// FuzzPlain: what is read by hand is what encoding/json reads.
func FuzzPlain(f *testing.F) {
	line, err := json.Marshal(full())
	if err != nil {
		f.Fatal(err)
	}
	for _, seed := range []string{
		string(line), `{}`, `{"schema":1}`, `{"schema":01}`, `{"schema":-0}`, `{"wallet":"a\"b"}`, `{"wallet":"ä"}`, `{"shard":4294967296}`,
		`{"schema":1}{}`, `{"schema":1,}`, `{"Schema":1}`, `{"step":-1}`, `{"round_open":1}`, `{"schema":1} `, `{"wallet":null}`, `{"call_ns":9223372036854775807}`, `{"call_ns":9223372036854775808}`, `{"call_ns":-9223372036854775808}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, line string) {
		var byHand, want Record
		if !plain(line, &byHand) {
			return
		}
		if err := json.Unmarshal([]byte(line), &want); err != nil || byHand != want {
			t.Errorf("%q is read as %+v, encoding/json says %+v, %v", line, byHand, want, err)
		}
	})
}

// BenchmarkRead reads a history of plays.
func BenchmarkRead(b *testing.B) {
	r := full()
	r.Schema, r.Kind, r.Effect, r.CallNS, r.ReturnNS = Schema, KindPlay, Applied, 1_787_000_000_000_000_000, 1_787_000_000_000_000_001
	line, err := json.Marshal(r)
	if err != nil {
		b.Fatal(err)
	}
	text := strings.Repeat(string(line)+"\n", 10_000)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		if _, err := Read(strings.NewReader(text)); err != nil {
			b.Fatal(err)
		}
	}
}
