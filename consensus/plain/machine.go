package plain

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edgereel/edgereel/consensus"
	"github.com/edgereel/edgereel/consensus/internal/busy"
	"github.com/edgereel/edgereel/consensus/internal/strictraft"
	"github.com/edgereel/edgereel/wallet"
)

// machine adapts a Machine to raft's FSM. Raft calls Apply, Snapshot and
// Restore from one goroutine, which owns cfg.Machine. err is set before blown
// is closed.
type machine struct {
	cfg   *Config
	once  sync.Once
	blown chan struct{}
	err   error
	// began is set once Raft has restored, applied or snapshotted anything. Until then
	// an unreadable snapshot is not fatal, because Raft tries the previous one.
	began bool
	// applying times the current command; see Group.Stalled.
	applying busy.Timer

	// mu is held while cfg.Machine changes, and guards position, which is that of the
	// last applied command, or zero after a restore.
	mu       sync.Mutex
	position strictraft.Position
}

var _ raft.FSM = (*machine)(nil)

// failure returns this replica's fatal error, or nil.
func (m *machine) failure() error {
	select {
	case <-m.blown:
		return m.err
	default:
		return nil
	}
}

// die stops this replica and returns the first fatal error.
func (m *machine) die(err error) error {
	m.once.Do(func() {
		m.err = err
		close(m.blown)
		m.cfg.Logger.Error("replica stops", "error", err)
		m.cfg.OnFatal(err)
	})
	return m.err
}

// Apply applies one committed entry.
func (m *machine) Apply(l *raft.Log) any {
	m.applying.Start(time.Now())
	defer m.applying.Stop()
	m.began = true
	err := m.failure()
	if err == nil {
		var data []byte
		if data, err = m.apply(l); err == nil {
			return &answer{data: data}
		}
		err = m.die(fmt.Errorf("apply entry %d of %s: %w", l.Index, m.cfg.Name, err))
	}
	// The entry is committed, so other replicas or a restart may still apply it.
	return &answer{err: &consensus.Error{Effect: wallet.Unknown, Code: consensus.CodeUnresolved, Err: err}}
}

func (m *machine) apply(l *raft.Log) ([]byte, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	data, err := m.cfg.Machine.Apply(l.Data)
	if err == nil {
		m.position = strictraft.Position{Index: l.Index, Term: l.Term}
	}
	return data, err
}

func (m *machine) restore(state []byte) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.position = strictraft.Position{}
	return m.cfg.Machine.Restore(state)
}

// Stalled returns an error if this replica is stuck applying a command. It never blocks.
func (g *Group) Stalled() error {
	return g.machine.applying.Check("apply loop", time.Now(), busy.Limit)
}

// freezer is a Machine that can be encoded while further commands are applied.
type freezer interface {
	// Freeze returns a function that encodes the present state. Any goroutine may call it.
	Freeze() func() ([]byte, error)
}

// Snapshot copies the state, so that it can be written while new entries are applied.
func (m *machine) Snapshot() (raft.FSMSnapshot, error) {
	m.began = true
	if err := m.failure(); err != nil {
		return nil, err
	}
	if f, ok := m.cfg.Machine.(freezer); ok {
		return image{m.cfg.Name, f.Freeze()}, nil
	}
	state, err := m.cfg.Machine.Snapshot()
	if err != nil {
		return nil, fmt.Errorf("snapshot %s: %w", m.cfg.Name, err)
	}
	return image{m.cfg.Name, func() ([]byte, error) { return state, nil }}, nil
}

// Restore replaces the state. An unreadable snapshot from the leader stops this
// replica, because the leader would resend it forever.
func (m *machine) Restore(rc io.ReadCloser) error {
	defer func() { _ = rc.Close() }()
	data, err := io.ReadAll(rc)
	var state []byte
	if err == nil {
		state, err = decodeImage(m.cfg.Name, data)
	}
	if err == nil {
		err = m.restore(state)
	}
	if err == nil {
		m.began = true
		return nil
	}
	err = fmt.Errorf("restore %s: %w", m.cfg.Name, err)
	if m.began {
		return m.die(err)
	}
	return err
}

// A snapshot consists of the following, with big-endian integers:
//   - the magic and a version byte;
//   - the length of the group's name, and the name;
//   - the length of the state (uint64), and the state;
//   - the CRC-32C of all preceding bytes.
const (
	imageMagic   = "ERPLAIN"
	imageVersion = 1
)

var errImage = errors.New("snapshot is corrupt")

func encodeImage(name string, state []byte) []byte {
	b := make([]byte, 0, len(imageMagic)+len(name)+len(state)+16)
	b = append(b, imageMagic...)
	b = append(b, imageVersion, byte(len(name)))
	b = append(b, name...)
	b = binary.BigEndian.AppendUint64(b, uint64(len(state)))
	b = append(b, state...)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)))
}

func decodeImage(name string, b []byte) ([]byte, error) {
	head := len(imageMagic) + 2
	if len(b) < head+12 || !bytes.HasPrefix(b, []byte(imageMagic)) {
		return nil, fmt.Errorf("no header: %w", errImage)
	}
	if v := b[len(imageMagic)]; v != imageVersion {
		return nil, fmt.Errorf("snapshot of version %d needs a newer build", v)
	}
	body, sum := b[:len(b)-4], binary.BigEndian.Uint32(b[len(b)-4:])
	if crc32.Checksum(body, crc32.MakeTable(crc32.Castagnoli)) != sum {
		return nil, fmt.Errorf("checksum mismatch: %w", errImage)
	}
	n := int(body[head-1])
	body = body[head:]
	if len(body) < n+8 {
		return nil, fmt.Errorf("truncated: %w", errImage)
	}
	if got := string(body[:n]); got != name {
		return nil, fmt.Errorf("the snapshot belongs to %q", got)
	}
	size, body := binary.BigEndian.Uint64(body[n:]), body[n+8:]
	if size != uint64(len(body)) {
		return nil, fmt.Errorf("%d bytes of state instead of %d: %w", len(body), size, errImage)
	}
	return body, nil
}

// image is a snapshot that has not been written yet.
type image struct {
	name   string
	encode func() ([]byte, error)
}

// Persist writes the snapshot to sink.
func (i image) Persist(sink raft.SnapshotSink) error {
	state, err := i.encode()
	if err == nil {
		_, err = sink.Write(encodeImage(i.name, state))
	}
	if err != nil {
		return errors.Join(fmt.Errorf("write snapshot: %w", err), sink.Cancel())
	}
	if err := sink.Close(); err != nil {
		return fmt.Errorf("finish snapshot: %w", err)
	}
	return nil
}

// Release does nothing, because the snapshot is a copy.
func (image) Release() {}
