package play

import (
	"bytes"
	"encoding/hex"
	"errors"
	"io"
	"os"
	"reflect"
	"strings"
	"testing"
	"testing/iotest"
)

// frames are one of each kind, as golden as the file they are compared with.
func frames() []struct {
	name string
	wire []byte
} {
	trace := Trace{TraceID: [16]byte{0xaa, 1}, SpanID: [8]byte{0xbb, 2}, Flags: 1}
	return []struct {
		name string
		wire []byte
	}{
		{"hello", appendHello(nil, Version, "token")},
		{"auth", appendAuth(nil, 300, "renewed")},
		{"request", appendRequest(nil, &requestFrame{id: 1, method: 4, credential: 300, budgetMS: 500, body: []byte("body")})},
		{"request traced", appendRequest(nil, &requestFrame{id: 1 << 40, method: 4, trace: trace, body: []byte("body")})},
		{"cancel", appendCancel(nil, 128)},
		{"welcome", appendWelcome(nil, welcomeFrame{version: Version, maxRequest: 65536, maxInFlight: 1024, maxCredentials: 4096})},
		{"answer", appendAnswer(nil, 7, StatusOK, []byte("message"))},
		{"answer error", appendAnswer(nil, 8, StatusError, []byte("error"))},
		{"goaway", appendGoaway(nil, ReasonIdle)},
	}
}

// TestWire_Golden holds the wire of version 1: clients of it stay in use.
func TestWire_Golden(t *testing.T) {
	var text strings.Builder
	for _, f := range frames() {
		text.WriteString(f.name + " " + hex.EncodeToString(f.wire) + "\n")
	}
	want, err := os.ReadFile("testdata/wire-v1.txt")
	if err != nil {
		t.Fatal(err)
	}
	if text.String() != string(want) {
		t.Errorf("the wire of version 1 has changed:\n%s\nwant\n%s", text.String(), want)
	}
}

// reread parses a frame and writes it again; frames that carry what was not
// parsed are given back as they are.
func reread(kind byte, payload []byte) (out []byte, err error) {
	switch kind {
	case typeHello:
		version, token, err := parseHello(payload)
		return appendHello(nil, version, token), err
	case typeAuth:
		credential, token, err := parseAuth(payload)
		return appendAuth(nil, credential, token), err
	case typeRequest:
		r, err := parseRequest(payload)
		return appendRequest(nil, &r), err
	case typeCancel:
		id, err := parseCancel(payload)
		return appendCancel(nil, id), err
	case typeWelcome:
		w, err := parseWelcome(payload)
		return appendWelcome(nil, w), err
	case typeAnswer:
		id, status, body, err := parseAnswer(payload)
		return appendAnswer(nil, id, status, body), err
	case typeGoaway:
		reason, err := parseGoaway(payload)
		return appendGoaway(nil, reason), err
	}
	start := begin(nil, kind)
	return end(append(start, payload...), 0), unknownFrame(kind)
}

func TestWire_RoundTrip(t *testing.T) {
	var all []byte
	for _, f := range frames() {
		all = append(all, f.wire...)
	}
	// Whatever pieces the network brings, the frames are the same.
	for name, src := range map[string]io.Reader{
		"whole": bytes.NewReader(all), "bytes": iotest.OneByteReader(bytes.NewReader(all)), "halves": iotest.HalfReader(bytes.NewReader(all)),
	} {
		r := newReader(src, 1<<10)
		for _, f := range frames() {
			kind, payload, err := r.next()
			if err != nil {
				t.Fatal(name, f.name, err)
			}
			again, err := reread(kind, payload)
			if err != nil || !bytes.Equal(again, f.wire) {
				t.Errorf("%s: %s became %x, %v", name, f.name, again, err)
			}
		}
		if _, _, err := r.next(); !errors.Is(err, io.EOF) {
			t.Errorf("%s: after the last frame: %v", name, err)
		}
	}
}

func TestWire_Strict(t *testing.T) {
	cut := func(wire []byte, n int) []byte { return wire[lengthBytes+1 : len(wire)-n] }
	request := frames()[3].wire
	for name, err := range map[string]error{
		"cancel with more":      second(parseCancel([]byte{1, 0})),
		"cancel of nothing":     second(parseCancel(nil)),
		"long form of a number": second(parseCancel([]byte{0x81, 0})),
		"number without end":    second(parseCancel(bytes.Repeat([]byte{0xff}, 11))),
		"goaway with more":      second(parseGoaway([]byte{0, 0})),
		"unknown flag":          second(parseRequest([]byte{1, 1, 0, 0, 2})),
		"no trace behind flag":  second(parseRequest(cut(request, 10))),
		"zero trace":            second(parseRequest(append([]byte{1, 1, 0, 0, 1}, make([]byte, traceBytes)...))),
		"method beyond 32 bits": second(parseRequest([]byte{1, 0xff, 0xff, 0xff, 0xff, 0x1f, 0, 0, 0})),
		"welcome of a newer":    second(parseWelcome([]byte{2, 1, 1, 1})),
		"welcome without room":  second(parseWelcome([]byte{1, 0, 1, 1})),
		"type of nobody":        unknownFrame(0x3f),
		"type of the old":       unknownFrame(0x80),
	} {
		if !errors.Is(err, errMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if _, _, _, err := parseAnswer([]byte{1, 2}); !errors.Is(err, errMalformed) {
		t.Errorf("unknown status: %v", err)
	}
	for kind := range 256 {
		ignorable := kind >= 0x40 && kind <= 0x7f
		if err := unknownFrame(byte(kind)); (err == nil) != ignorable {
			t.Errorf("type %#x: %v", kind, err)
		}
	}
	r := newReader(bytes.NewReader([]byte{0, 0, 0, 0}), 10)
	if _, _, err := r.next(); !errors.Is(err, errMalformed) {
		t.Errorf("frame without a type: %v", err)
	}
	r = newReader(bytes.NewReader([]byte{0, 0, 0, 11}), 10)
	if _, _, err := r.next(); !errors.Is(err, errTooLarge) {
		t.Errorf("frame too large: %v", err)
	}
	r = newReader(bytes.NewReader([]byte{0, 0, 0, 10, 1}), 10)
	if _, _, err := r.next(); !errors.Is(err, io.ErrUnexpectedEOF) {
		t.Errorf("frame cut off: %v", err)
	}
}

func second[T any](_ T, err error) error { return err }

// FuzzFrames: whatever a stream brings, its frames are refused or mean one
// thing that is written in one way, and memory follows what arrived.
func FuzzFrames(f *testing.F) {
	for _, frame := range frames() {
		f.Add(frame.wire)
	}
	f.Add([]byte{0, 1, 0, 0, 3})
	f.Add(end(append(begin(nil, 0x40), "push"...), 0))
	f.Fuzz(func(t *testing.T, data []byte) {
		r := newReader(bytes.NewReader(data), 1<<20)
		used := 0
		for {
			kind, payload, err := r.next()
			if len(r.buf) > max(restingBytes, 2*len(data)) {
				t.Fatalf("%d bytes of memory for %d", len(r.buf), len(data))
			}
			if err != nil {
				return
			}
			wire := data[used : used+lengthBytes+1+len(payload)]
			used += len(wire)
			again, err := reread(kind, payload)
			if err == nil && !bytes.Equal(again, wire) {
				t.Fatalf("%x is written again as %x", wire, again)
			}
		}
	})
}

// FuzzHello lets any bytes follow, or be, a client's hello.
func FuzzHello(f *testing.F) {
	f.Add([]byte{1}, "token")
	f.Add([]byte{}, "")
	f.Fuzz(func(t *testing.T, payload []byte, token string) {
		version, got, err := parseHello(payload)
		if err == nil && version == Version && len(got) > maxTokenBytes {
			t.Fatalf("a token of %d bytes", len(got))
		}
		if len(token) > maxTokenBytes {
			return
		}
		wire := appendHello(nil, Version, token)
		if _, got, err := parseHello(wire[lengthBytes+1:]); err != nil || got != token {
			t.Fatalf("token %q became %q, %v", token, got, err)
		}
	})
}

// TestOutbox_Coalesces: what is added beside a write goes out in the next one.
func TestOutbox_Coalesces(t *testing.T) {
	s := &gatedSink{entered: make(chan struct{}), gate: make(chan struct{})}
	o := newOutbox(s, 0, nil)
	o.mu.Lock()
	o.buf = appendCancel(o.buf, 1)
	o.addedAsync(len(o.buf))
	<-s.entered
	want := [][]byte{appendCancel(nil, 1), nil}
	for id := range uint64(50) {
		o.mu.Lock()
		before := len(o.buf)
		o.buf = appendCancel(o.buf, id)
		o.added(len(o.buf) - before)
		want[1] = appendCancel(want[1], id)
	}
	close(s.gate)
	<-s.entered
	if err := o.drained(); err != nil || !reflect.DeepEqual(s.writes, want) || o.queued != o.handed {
		t.Errorf("%d writes, %d of %d bytes, %v", len(s.writes), o.handed, o.queued, err)
	}
	o.work.Wait()
}

// TestReader_BufferFollowsTheStream: a player's frames come one by one and need little
// memory while he does nothing; a server's that has many players come by the dozen, and few
// reads should take them.
func TestReader_BufferFollowsTheStream(t *testing.T) {
	frame := appendRequest(nil, &requestFrame{id: 1, method: 1, body: make([]byte, 100)})
	src := &pieces{}
	r := newReader(src, 1<<20)
	take := func(frames int) {
		t.Helper()
		src.waiting = append(src.waiting, bytes.Repeat(frame, frames)...)
		for range frames {
			if _, _, err := r.next(); err != nil {
				t.Fatal(err)
			}
		}
	}
	for range 100 {
		take(1)
	}
	if len(r.buf) != restingBytes {
		t.Errorf("a player's buffer has %d bytes", len(r.buf))
	}
	take(1000)
	src.reads = 0
	take(1000)
	if most := 1000*len(frame)/busyBytes + 2; src.reads > most {
		t.Errorf("%d reads for a thousand frames, want at most %d", src.reads, most)
	}
}

// pieces gives what waits, and counts how often it was asked.
type pieces struct {
	waiting []byte
	reads   int
}

func (p *pieces) Read(b []byte) (int, error) {
	n := copy(b, p.waiting)
	p.waiting, p.reads = p.waiting[n:], p.reads+1
	return n, nil
}
