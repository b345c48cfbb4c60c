package verify

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/crypto/chacha20"

	"github.com/edgereel/edgereel/audit/fairness"
)

// stranger decodes records with nothing but the tables of wallet/FORMAT.md.
type stranger struct {
	t      *testing.T
	format string
	rest   []byte
	// values holds the latest bytes of each field, and lines holds a listing of all fields.
	values map[string][]byte
	lines  []string
}

var typedField = regexp.MustCompile("([a-z][a-z ]*) `(\\w+)`")

// row returns the names and types in the table row that starts with the label.
func (s *stranger) row(label string) [][]string {
	row := regexp.MustCompile(`(?m)^\| ` + label + `\b[^|]*\|(.*)`).FindStringSubmatch(s.format)
	if row == nil {
		s.t.Fatalf("wallet/FORMAT.md has no row %q", label)
	}
	return typedField.FindAllStringSubmatch(row[1], -1)
}

func (s *stranger) field(name, kind string) []byte {
	number, size := binary.Uvarint(s.rest)
	start, text := 0, fmt.Sprint(number)
	switch kind {
	case "u":
	case "i":
		value, _ := binary.Varint(s.rest)
		text = fmt.Sprint(value)
	case "f":
		if number == 100 {
			_, more := binary.Varint(s.rest[1:])
			size += more
		}
	case "s":
		start, size = size, size+int(number)
		if text = fmt.Sprintf("%q", s.rest[start:size]); number > 20 {
			text = fmt.Sprint(number, " bytes")
		}
	default:
		_, err := fmt.Sscan(kind, &size)
		succeed(s.t, err)
		text = ""
	}
	raw := fmt.Sprintf("%x", s.rest[:size])
	if size > 8 {
		raw = raw[:14] + ".."
	}
	s.lines = append(s.lines, strings.TrimRight(fmt.Sprintf("  %-16s  %s %s", raw, name, text), " "))
	s.values[name], s.rest = s.rest[start:size], s.rest[size:]
	return s.values[name]
}

func (s *stranger) fields(label string) {
	for _, f := range s.row(label) {
		if len(s.rest) > 0 || label != "step end" {
			s.field(f[1], f[2])
		}
	}
}

func (s *stranger) tags(of string) {
	for len(s.rest) > 0 {
		s.fields(fmt.Sprintf("%s tag 0x%x", of, s.field("tag", "1")))
	}
}

func (s *stranger) input(b []byte) {
	s.rest = b
	s.fields("every input")
	if b[0] == 13 || b[0] == 14 {
		s.fields("step start")
	}
	s.fields(fmt.Sprint("kind ", b[0]))
	s.fields("step end")
	s.tags("step")
}

func (s *stranger) result(b []byte) {
	s.rest = b
	s.fields("every result")
	for bit, f := range s.row("masked fields") {
		if binary.BigEndian.Uint32(s.values["mask"])>>bit&1 != 0 {
			s.field(f[1], f[2])
		}
	}
	s.tags("result")
}

func (s *stranger) say(format string, args ...any) {
	s.lines = append(s.lines, fmt.Sprintf(format, args...))
}

func newStranger(t *testing.T) *stranger {
	format, err := os.ReadFile("../../wallet/FORMAT.md")
	succeed(t, err)
	return &stranger{t: t, format: string(format), values: map[string][]byte{}}
}

func TestFormat_DecodesEveryRecordOfARound(t *testing.T) {
	for _, sample := range samples {
		h := newHouse(t, sample)
		for _, d := range h.drafts(h.find()) {
			s := newStranger(t)
			s.input(d.Input)
			s.result(d.Result)
			if cost, _ := binary.Varint(s.values["cost"]); cost != d.res.CostMinor || string(s.values["game"]) != d.res.Game {
				t.Errorf("%s: %+v is read as\n%s", sample.name, d.res, strings.Join(s.lines, "\n"))
			}
		}
	}
}

// The example's values are computed as the pages describe, and compared with those in its records.
func TestFormat_WorkedExample(t *testing.T) {
	h, s := newHouse(t, samples[0]), newStranger(t)
	file := h.find()
	judged := h.judge(file, h.module)
	s.say("key         %s", pinned[0])
	for _, r := range file.Records {
		s.say("\nrecord %d, input", r.ShardSeq)
		if s.input(r.Input); r.Input[0] == 13 {
			s.say("\nrecord %d, result", r.ShardSeq)
			s.result(r.Result)
		}
	}
	be := binary.BigEndian
	field := func(text string) []byte { return append(be.AppendUint32(nil, uint32(len(text))), text...) }
	seed := s.values["seed"]
	commitment := sha256.Sum256(append(field("edgereel/seed-commitment/1"), seed...))
	nonce, _ := binary.Uvarint(s.values["step"])
	context := be.AppendUint64(slices.Concat(field("edgereel/draws/1"), []byte{0, 2}, field(string(s.values["client seed"]))), nonce)
	mac := hmac.New(sha256.New, seed)
	mac.Write(context)
	stream, err := chacha20.NewUnauthenticatedCipher(mac.Sum(nil), make([]byte, 12))
	succeed(t, err)
	s.say("\nseed        %x\ncommitment  %x\ncontext     %x\nHMAC        %x", seed, commitment, context, mac.Sum(nil))
	log := be.AppendUint32(append(field("edgereel/draw-log/1"), 0, 2), uint32(len(judged.Replayed[0].Draws)))
	for i, d := range judged.Replayed[0].Draws {
		raw := make([]byte, 4)
		stream.XORKeyStream(raw, raw)
		word := binary.LittleEndian.Uint32(raw)
		value := uint32(uint64(word) * uint64(d.Bound) >> 32)
		s.say("draw %d      word %d, bound %d, value %d", i, word, d.Bound, value)
		log, err = binary.Append(log, be, []uint32{uint32(i), d.Bound, value, 0})
		succeed(t, err)
	}
	digest := sha256.Sum256(log)
	s.say("digest      %x", digest)
	if judged.Verdict != fairness.Fair || digest != [32]byte(s.values["draws digest"]) || commitment != [32]byte(s.values["commitment"]) {
		t.Errorf("the round is %s, and the pages lead to\n%s", judged.Verdict, strings.Join(s.lines, "\n"))
	}

	text, err := json.MarshalIndent(file, "", "  ")
	succeed(t, err)
	golden(t, "../../docs/data/example-proof.json", append(text, '\n'))
	page, err := os.ReadFile("../../docs/reference/proofs.md")
	succeed(t, err)
	before, _, _ := strings.Cut(string(page), "```text\nkey ")
	golden(t, "../../docs/reference/proofs.md", []byte(before+"```text\n"+strings.Join(s.lines, "\n")+"\n```\n"))
}
