package raftnet

import (
	"bytes"
	"math/rand/v2"
	"net"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/klauspost/compress/flate"
)

// recordedConn keeps what is written to it.
type recordedConn struct {
	net.Conn
	written bytes.Buffer
}

func (c *recordedConn) Write(b []byte) (int, error)    { return c.written.Write(b) }
func (*recordedConn) SetWriteDeadline(time.Time) error { return nil }

func TestMask_SizeDoesNotConfirmAGuess(t *testing.T) {
	random := func(seed byte) []byte {
		b := make([]byte, 32)
		_, _ = rand.NewChaCha8([32]byte{seed}).Read(b)
		return b
	}
	size := func(secrets func([]byte) [][2]int, guess byte) int {
		conn := new(recordedConn)
		s := &stream{conn: conn, compress: true, secrets: secrets}
		q := &raft.AppendEntriesRequest{Term: 1, Entries: []*raft.Log{
			{Data: slices.Concat(random(1), random(0), make([]byte, 200))},
			{Type: raft.LogNoop},
			{Data: slices.Concat(random(2), random(guess), make([]byte, 200))},
		}}
		if err := s.send(q); err != nil {
			t.Fatal(err)
		}
		kind, b, err := readFrame(flate.NewReader(bytes.NewReader(conn.written.Bytes())))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := decodeRequest(kind, b); err != nil || !reflect.DeepEqual(got, q) {
			t.Fatalf("sent %+v, received %+v, %v", q, got, err)
		}
		return conn.written.Len()
	}
	if saved := size(nil, 3) - size(nil, 0); saved < 16 {
		t.Errorf("without masks, the right guess saves only %d bytes", saved)
	}
	secrets := func([]byte) [][2]int { return [][2]int{{32, 40}, {41, 64}} }
	if saved := size(secrets, 3) - size(secrets, 0); saved > 4 {
		t.Errorf("the right guess saves %d bytes", saved)
	}
}

func TestMask_RejectsPositionsOutsideTheEntry(t *testing.T) {
	q := raft.AppendEntriesRequest{Entries: []*raft.Log{{Data: make([]byte, 8)}}}
	for _, secrets := range [][][2]int{{{4, 9}}, {{9, 9}}, {{4, 2}}, {{4, 6}, {0, 2}}} {
		frame, err := encodeRequest(nil, &maskedAppend{q, [][][2]int{secrets}})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := decodeRequest(frame[4], frame[frameHead:]); err == nil {
			t.Errorf("%v was accepted", secrets)
		}
	}
}
