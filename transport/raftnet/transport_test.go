package raftnet

import (
	"bytes"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

func TestTransport_Calls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t, 4)
		go func() {
			for rpc := range b.Consumer() {
				switch q := rpc.Command.(type) {
				case *raft.AppendEntriesRequest:
					rpc.Respond(&raft.AppendEntriesResponse{Term: q.Term, Success: true, LastLog: q.Entries[len(q.Entries)-1].Index}, nil)
				case *raft.RequestVoteRequest:
					rpc.Respond(&raft.RequestVoteResponse{Term: q.Term, Granted: true}, nil)
				case *raft.RequestPreVoteRequest:
					rpc.Respond(nil, errors.New("not now"))
				case *raft.TimeoutNowRequest:
					rpc.Respond(&raft.TimeoutNowResponse{}, nil)
					return
				}
			}
		}()
		for range 3 {
			var got raft.AppendEntriesResponse
			if err := a.AppendEntries("b", "b", &raft.AppendEntriesRequest{Term: 3, Entries: entries(5, "x", "y")}, &got); err != nil || got.LastLog != 6 || !got.Success {
				t.Fatalf("append answered %+v, %v", got, err)
			}
		}
		var vote raft.RequestVoteResponse
		if err := a.RequestVote("b", "b", &raft.RequestVoteRequest{Term: 4}, &vote); err != nil || !vote.Granted || vote.Term != 4 {
			t.Fatalf("vote answered %+v, %v", vote, err)
		}
		var pre raft.RequestPreVoteResponse
		if err := a.RequestPreVote("b", "b", &raft.RequestPreVoteRequest{Term: 4}, &pre); err == nil || err.Error() != "not now" {
			t.Fatalf("pre-vote answered %v", err)
		}
		// The stream of an answered error serves again.
		if err := a.TimeoutNow("b", "b", &raft.TimeoutNowRequest{}, &raft.TimeoutNowResponse{}); err != nil {
			t.Fatal(err)
		}
		if len(a.spares["b"]) != 1 || a.streams.Len() != 1 {
			t.Errorf("%d spare streams of %d", len(a.spares["b"]), a.streams.Len())
		}
	})
}

// TestTransport_ReadAhead: while the first request waits for its answer, as
// many more as a pipeline may have are with the consumer already, in order,
// and no answer overtakes another.
func TestTransport_ReadAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t, 4)
		p, err := a.AppendEntriesPipeline("b", "b")
		if err != nil {
			t.Fatal(err)
		}
		const n = 4
		sent := make(chan error, 1)
		go func() {
			for i := range uint64(n) {
				if _, err := p.AppendEntries(&raft.AppendEntriesRequest{Term: 1, Entries: entries(i+1, "x")}, &raft.AppendEntriesResponse{}); err != nil {
					sent <- err
					return
				}
			}
			sent <- nil
		}()
		var held []raft.RPC
		for i := range uint64(n) {
			rpc := <-b.Consumer()
			if got := rpc.Command.(*raft.AppendEntriesRequest).Entries[0].Index; got != i+1 {
				t.Fatalf("request %d came as number %d", got, i+1)
			}
			held = append(held, rpc)
		}
		for i := n - 1; i >= 0; i-- {
			synctest.Wait()
			select {
			case f := <-p.Consumer():
				t.Fatalf("answer %d came while the first was held", f.Response().LastLog)
			default:
			}
			held[i].Respond(&raft.AppendEntriesResponse{LastLog: uint64(i + 1), Success: true}, nil)
		}
		for i := range uint64(n) {
			f := <-p.Consumer()
			if err := f.Error(); err != nil || f.Response().LastLog != i+1 || f.Request().Entries[0].Index != i+1 {
				t.Fatalf("answer %d is %+v, %v", i+1, f.Response(), err)
			}
		}
		if err := <-sent; err != nil {
			t.Fatal(err)
		}
		if err := p.Close(); err != nil {
			t.Fatal(err)
		}
	})
}

// TestTransport_Heartbeat goes past a consumer that takes nothing.
func TestTransport_Heartbeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t, 2)
		b.SetHeartbeatHandler(func(rpc raft.RPC) {
			rpc.Respond(&raft.AppendEntriesResponse{Term: 9, Success: true}, nil)
		})
		var got raft.AppendEntriesResponse
		if err := a.AppendEntries("b", "b", &raft.AppendEntriesRequest{Term: 9}, &got); err != nil || got.Term != 9 {
			t.Fatalf("heartbeat answered %+v, %v", got, err)
		}
		start := time.Now()
		if err := a.AppendEntries("b", "b", &raft.AppendEntriesRequest{Term: 9, Entries: entries(1, "x")}, &got); err == nil {
			t.Fatal("nobody took the entries, yet they were answered")
		}
		if took := time.Since(start); took != time.Second {
			t.Errorf("gave up after %s", took)
		}
	})
}

func TestTransport_Snapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t, 2)
		content := bytes.Repeat([]byte("snapshot"), 100_000)
		go func() {
			rpc := <-b.Consumer()
			got, err := io.ReadAll(rpc.Reader)
			// A state takes longer to restore than one timeout.
			<-time.After(1500 * time.Millisecond)
			rpc.Respond(&raft.InstallSnapshotResponse{Term: 2, Success: bytes.Equal(got, content)}, err)
		}()
		big := &raft.InstallSnapshotRequest{Term: 2, Size: int64(len(content))}
		var got raft.InstallSnapshotResponse
		if err := a.InstallSnapshot("b", "b", big, &got, bytes.NewReader(content)); err == nil {
			t.Fatal("a small snapshot was waited for longer than a timeout")
		}
		big.Size = 8 << 20
		go func() {
			rpc := <-b.Consumer()
			n, err := io.Copy(io.Discard, rpc.Reader)
			<-time.After(1500 * time.Millisecond)
			rpc.Respond(&raft.InstallSnapshotResponse{Term: 2, Success: n == 8<<20}, err)
		}()
		if err := a.InstallSnapshot("b", "b", big, &got, io.LimitReader(zeros{}, 8<<20)); err != nil || !got.Success {
			t.Fatalf("snapshot answered %+v, %v", got, err)
		}
		// One that ends early is an error on both sides.
		heard := make(chan error, 1)
		go func() {
			rpc := <-b.Consumer()
			n, err := io.Copy(io.Discard, rpc.Reader)
			if err == nil && n < 8<<20 {
				err = io.ErrUnexpectedEOF
			}
			rpc.Respond(nil, err)
			heard <- err
		}()
		if err := a.InstallSnapshot("b", "b", big, &got, strings.NewReader("short")); err == nil {
			t.Fatal("half a snapshot was installed")
		}
		if err := <-heard; err == nil {
			t.Error("the consumer took half a snapshot for a whole one")
		}
	})
}

type zeros struct{}

func (zeros) Read(b []byte) (int, error) {
	clear(b)
	return len(b), nil
}

// TestTransport_Foreign: bytes that are not of this protocol end the stream
// and reach no consumer.
func TestTransport_Foreign(t *testing.T) {
	valid, err := encodeRequest(nil, &raft.TimeoutNowRequest{RPCHeader: head})
	if err != nil {
		t.Fatal(err)
	}
	preface := []byte{prefaceMagic, wireVersion}
	for name, b := range map[string][]byte{
		"another version":    {prefaceMagic, wireCompressed + 1, 0, 0},
		"the library's own":  {0, 0x89, 0xA0, 0xA1},
		"unknown kind":       append(bytes.Clone(preface), 0, 0, 0, 1, 99),
		"an answer":          append(bytes.Clone(preface), 0, 0, 0, 1, kindAnswer),
		"bytes behind":       append(bytes.Clone(preface), 0, 0, 0, 5, kindTimeout, 3, 0, 0, 1),
		"endless":            append(bytes.Clone(preface), 0xFF, 0xFF, 0xFF, 0xFF, kindTimeout),
		"entries that lie":   append(bytes.Clone(preface), 0, 0, 0, 13, kindAppend, 3, 0, 0, 1, 0, 0, 0, 0xFF, 0xFF, 0xFF, 0xFF, 0x0F),
		"valid then garbage": append(append(bytes.Clone(preface), valid...), 0, 0, 0, 0, 0),
	} {
		synctest.Test(t, func(t *testing.T) {
			n := newNetwork()
			b1 := New(Config{Stream: n.layer("b"), Timeout: time.Second, MaxInFlight: 2})
			defer func() { _ = b1.Close() }()
			var taken atomic.Int64
			go func() {
				for {
					select {
					case rpc := <-b1.Consumer():
						taken.Add(1)
						rpc.Respond(&raft.TimeoutNowResponse{}, nil)
					case <-b1.closed:
						return
					}
				}
			}()
			conn, err := (&layer{net: n}).Dial("b", time.Second)
			if err != nil {
				t.Fatal(err)
			}
			go func() { _, _ = conn.Write(b) }()
			_ = conn.SetReadDeadline(time.Now().Add(10 * time.Second))
			_, err = io.Copy(io.Discard, conn)
			var late net.Error
			if errors.As(err, &late) && late.Timeout() {
				t.Errorf("%s: the stream goes on", name)
			}
			synctest.Wait()
			if want := strings.Count(name, "valid"); int(taken.Load()) != want {
				t.Errorf("%s: %d requests were taken", name, taken.Load())
			}
			_ = conn.Close()
		})
	}
}

// TestTransport_CloseWhileWaiting: Close ends whatever waits, on either side.
func TestTransport_CloseWhileWaiting(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(t, 2)
		p, err := a.AppendEntriesPipeline("b", "b")
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 2)
		go func() {
			for {
				if _, err := p.AppendEntries(&raft.AppendEntriesRequest{Term: 1, Entries: entries(1, "x")}, &raft.AppendEntriesResponse{}); err != nil {
					ended <- err
					return
				}
			}
		}()
		go func() {
			ended <- a.RequestVote("b", "b", &raft.RequestVoteRequest{Term: 1}, &raft.RequestVoteResponse{})
		}()
		synctest.Wait()
		if err := b.Close(); err != nil {
			t.Fatal(err)
		}
		if err := a.Close(); err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if err := <-ended; err == nil {
				t.Error("a call was answered by a closed replica")
			}
		}
		if _, err := a.AppendEntriesPipeline("b", "b"); err == nil {
			t.Error("a closed transport opened a pipeline")
		}
	})
}

// TestTransport_Restarted: the stream that was kept to a replica ended with its
// process; the next request finds the new one all the same.
func TestTransport_Restarted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork()
		open := func(name raft.ServerAddress) *Transport {
			return New(Config{Stream: n.layer(name), Timeout: time.Second, MaxInFlight: 2})
		}
		a := open("a")
		defer func() { _ = a.Close() }()
		for term := range uint64(3) {
			b := open("b")
			go func() {
				rpc := <-b.Consumer()
				rpc.Respond(&raft.RequestVoteResponse{Term: term, Granted: true}, nil)
			}()
			var vote raft.RequestVoteResponse
			if err := a.RequestVote("b", "b", &raft.RequestVoteRequest{Term: term}, &vote); err != nil || vote.Term != term {
				t.Fatalf("start %d answered %+v, %v", term, vote, err)
			}
			if err := b.Close(); err != nil {
				t.Fatal(err)
			}
		}
	})
}
