package registry

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/edgereel/edgereel/internal/zstdblock"
)

// signIns returns the events of the staff of 500 brands, who get a token for each shift.
func signIns(count int) (events []Event) {
	random, at := rand.New(rand.NewPCG(1, 2)), time.Unix(1_800_000_000, 0).UTC()
	for i := range uint64(count) {
		brand := fmt.Sprintf("casino-%03d", random.IntN(500))
		at = at.Add(time.Duration(random.IntN(60_000)-1000) * time.Millisecond)
		events = append(events, Event{
			Seq: i + 1, AtMS: at.UnixMilli(), Actor: brand + "/portal", Action: "token issued", Reason: "console sign-in", Operator: brand, Outcome: OutcomeApplied, TrustSeq: i + 7,
			About: fmt.Sprintf("%s/agent-%d as support until %s", brand, random.IntN(20), at.Add(8*time.Hour).Format(time.RFC3339)),
		})
	}
	return events
}

func TestAuditLog_ReadsAcrossPackedChunks(t *testing.T) {
	for _, count := range []int{chunkEvents - 1, chunkEvents, 3*chunkEvents + 5} {
		want := signIns(count)
		want[3].Person, want[3].Node, want[4].AtMS = "Zoë", "eu-1", -1
		s := &State{log: auditLog{}.with(want...)}
		for _, after := range []int{0, 1, chunkEvents - 1, chunkEvents, chunkEvents + 1, count, count + 4*chunkEvents} {
			if got := slices.Collect(s.Events(uint64(after))); !slices.Equal(got, want[min(after, count):]) {
				t.Errorf("%d events: read %d after %d, or other ones", count, len(got), after)
			}
		}
		if slices.Reverse(want); !slices.Equal(slices.Collect(s.log.newestFirst), want) {
			t.Errorf("%d events differ in reverse", count)
		}
	}
}

func TestAuditLog_ASignInTakesAtMost30Bytes(t *testing.T) {
	size := len(pack(signIns(chunkEvents))) / chunkEvents
	if t.Log(size); size > 30 {
		t.Errorf("an event takes %d bytes", size)
	}
}

func TestUnpack_RefusesAMalformedChunk(t *testing.T) {
	events := signIns(chunkEvents + 1)
	whole := pack(events[1:])
	for name, chunk := range map[string]packedEvents{
		"empty": nil, "truncated": whole[:len(whole)-1], "too few": pack(events[2:]), "too many": pack(events),
		"long text": zstdblock.Compress([]byte{0, 0, 100}),
	} {
		if _, err := chunk.unpack(0); err == nil {
			t.Errorf("%s: no error", name)
		}
	}
}

func TestSnapshot_PacksTheAuditLogOnceEveryVoterReadsThat(t *testing.T) {
	want := signIns(2*chunkEvents + 5)
	for rules, packed := range map[int]bool{roomRules - 1: false, roomRules: true} {
		s := NewState()
		s.rules, s.log = rules, auditLog{}.with(want...)
		b, err := s.Snapshot()
		if err != nil || bytes.Contains(b, []byte("packed_log")) != packed || packed && len(b) > 40*len(want) {
			t.Fatalf("rules %d: %d bytes, %v", rules, len(b), err)
		}
		restored, err := Restore(b)
		if err != nil || !slices.Equal(slices.Collect(restored.Events(0)), want) {
			t.Fatalf("rules %d: the restored events differ: %v", rules, err)
		}
		if _, err := Restore(bytes.Replace(b, []byte(`"packed_log":["`), []byte(`"packed_log":["AAAA`), 1)); (err != nil) != packed {
			t.Errorf("rules %d: a malformed chunk gives %v", rules, err)
		}
	}
}

// BenchmarkAuditLog has a million sign-ins.
func BenchmarkAuditLog(b *testing.B) {
	s := NewState()
	s.log = auditLog{}.with(signIns(1_000_000)...)
	for _, s.rules = range []int{roomRules - 1, roomRules} {
		b.Run(fmt.Sprint("snapshot and restore under rules ", s.rules), func(b *testing.B) {
			for b.Loop() {
				encoded, err := s.Snapshot()
				if _, failed := Restore(encoded); err != nil || failed != nil {
					b.Fatal(err, failed)
				}
				b.ReportMetric(float64(len(encoded)), "snapshot-bytes")
			}
		})
	}
}
