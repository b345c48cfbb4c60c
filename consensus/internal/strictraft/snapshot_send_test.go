package strictraft

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// slowSnapshots calls during while a snapshot is on its way.
type slowSnapshots struct {
	*raft.InmemTransport
	during func()
}

func (s slowSnapshots) InstallSnapshot(_ raft.ServerID, _ raft.ServerAddress, _ *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	s.during()
	_, err := io.Copy(io.Discard, data)
	resp.Success = err == nil
	return err
}

func TestSnapshot_KeepsTheLogWhileTheFollowerGains(t *testing.T) {
	_, inner := raft.NewInmemTransport("a")
	network, term := &slowSnapshots{InmemTransport: inner}, uint64(1)
	tr, err := New(Config{Node: "a", Transport: network}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer tr.Close()
	tr.leads.Store(new(func(in uint64) bool { return in == term }))
	expect := func(when string, last, want uint64) {
		t.Helper()
		if got := tr.Compactable(last); got != want {
			t.Errorf("%s: the log can be compacted up to %d, want %d", when, got, want)
		}
	}
	send := func(index uint64, during func()) error {
		network.during = during
		return tr.InstallSnapshot("b", "b", &raft.InstallSnapshotRequest{Term: 1, LastLogIndex: index}, &raft.InstallSnapshotResponse{}, strings.NewReader("state"))
	}
	if err := send(100, func() { expect("sending", 200, 99); expect("still sending", 5000, 99) }); err != nil {
		t.Fatal(err)
	}
	expect("installed", 5100, 99)
	tr.acknowledge("b", acknowledgement{1, 5000})
	expect("gaining", 6000, 4999)
	expect("no longer gaining", 7100, 7100)
	if err := send(4000, func() { expect("sending to an emptied replica", 7200, 3999) }); err != nil {
		t.Fatal(err)
	}
	expect("installed on an emptied replica", 7300, 3999)
	if err := send(7000, func() { term++ }); !errors.Is(err, errDeposed) {
		t.Errorf("a deposed leader's transfer ended with %v", err)
	}
	expect("deposed", 8000, 8000)
}
