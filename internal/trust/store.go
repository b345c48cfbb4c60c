package trust

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/storage"
	"github.com/edgereel/edgereel/transport"
)

// Folder is the subdirectory of the data directory that a Store writes to.
const Folder = "trust"

// Store keeps a node's part of the trust on its disk, and the present View.
type Store struct {
	cfg  *config.Config
	now  func() time.Time
	view atomic.Pointer[View]
	// saved is the Seq of the record on the disk.
	saved atomic.Uint64
	// written is the record that saveRecord stored last. It starts as nil, so every
	// start rewrites both copies and thereby repairs a corrupt one.
	written *Record
	// corrupt is the reason why no cached record could be read at the start, or nil.
	corrupt error
	// changed has a value when there is a view that the service has not looked at.
	changed chan struct{}
}

// Open reads a node's keys and its cached trust record, and writes nothing. If random
// is nil, the system's source is used.
func Open(cfg *config.Config, now func() time.Time, random io.Reader) (*Store, error) {
	s, err := OpenForService(cfg, now, random)
	if err != nil {
		return nil, err
	}
	if s.corrupt != nil {
		return nil, s.corrupt
	}
	return s, nil
}

// OpenForService is like Open, but tolerates a corrupt trust record. The caller must
// call [Service.Prepare], which fetches the record, before it accepts requests.
func OpenForService(cfg *config.Config, now func() time.Time, random io.Reader) (*Store, error) {
	s := &Store{cfg: cfg, now: now, changed: make(chan struct{}, 1)}
	from, err := s.readKeys(random)
	if err != nil {
		return nil, err
	}
	s.readFolder(&from)
	s.saved.Store(from.record.Seq)
	s.view.Store(newView(cfg, from, now))
	return s, nil
}

func (s *Store) readKeys(random io.Reader) (from sources, err error) {
	keys := s.cfg.Keys
	if keys.Seeds != "" {
		if from.ring, err = seeds.LoadRing(keys.Seeds, random); err != nil {
			return from, fmt.Errorf("load seed keys: %w", err)
		}
		from.ring.SetClock(s.now)
	}
	if keys.Directory != "" {
		if from.directory, err = seeds.LoadDirectory(keys.Directory, random); err != nil {
			return from, fmt.Errorf("load directory key: %w", err)
		}
	}
	if keys.Authority != "" {
		if from.authorityKey, err = secretfile.Read(keys.Authority); err != nil {
			return from, fmt.Errorf("load the authority's key: %w", err)
		}
	}
	if from.tokens, err = seeds.LoadTokens(keys.Tokens); err != nil {
		return from, fmt.Errorf("load token keys: %w", err)
	}
	return from, nil
}

// readFolder leaves out a secret or a certificate that it cannot read: the node gets them again.
func (s *Store) readFolder(from *sources) {
	from.record, s.corrupt = s.readRecord()
	from.secrets = map[string][]byte{}
	for _, k := range from.record.Keys {
		if secret := s.readSecret(k.ID); secret != nil {
			from.secrets[k.ID] = secret
		}
	}
	if chain, err := os.ReadFile(s.path(transport.CertFile)); err == nil {
		from.renewed = chain
	}
}

func (s *Store) readSecret(id string) []byte {
	secret, err := secretfile.Read(s.path(id + ".key"))
	if err != nil || idOf(secret) != id {
		return nil
	}
	return secret
}

func (s *Store) path(name string) string { return filepath.Join(s.cfg.Data, Folder, name) }

func (s *Store) makeFolder() error {
	if err := os.MkdirAll(s.path(""), 0o700); err != nil {
		return err
	}
	return storage.SyncDir(s.cfg.Data)
}

// View is the present one.
func (s *Store) View() *View { return s.view.Load() }

// with gives the view after a change, which replaces fields and changes none in place.
func (s *Store) with(v *View, change func(*sources)) *View {
	from := v.from
	change(&from)
	return newView(s.cfg, from, s.now)
}

func (s *Store) update(change func(*sources)) {
	for v := s.View(); !s.view.CompareAndSwap(v, s.with(v, change)); {
		v = s.View()
	}
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// ReadIdentity takes certificate, key and authorities from their files, unless they give
// the node no good certificate.
func (s *Store) ReadIdentity() error {
	files, err := loadConfig(s.cfg).Read()
	if err != nil {
		return err
	}
	change := func(from *sources) { from.identity = files }
	if err := s.with(s.View(), change).Unfit; err != nil {
		return err
	}
	s.update(change)
	return nil
}

// takeRecord uses a newer record at once: a revocation does not wait for a disk.
func (s *Store) takeRecord(text []byte, origin recordOrigin) error {
	r, err := decodeRecord(text, s.cfg.Cluster, origin)
	if err == nil {
		s.update(func(from *sources) {
			if r.outranks(from.record) {
				from.record = r
			}
		})
	}
	return err
}

// saveRecord is called by one goroutine. It removes the secrets that nobody needs any more.
func (s *Store) saveRecord() error {
	r := s.View().from.record
	if r == s.written || r.origin == fromUncheckedFile {
		return nil
	}
	err := s.writeRecord(r)
	if err != nil {
		return fmt.Errorf("store the trust record: %w", err)
	}
	s.written = r
	s.saved.Store(r.Seq)
	for _, k := range r.Keys {
		if !k.needed() {
			err = errors.Join(err, os.RemoveAll(s.path(k.ID+".key")))
		}
	}
	return err
}

func (s *Store) write(name string, text []byte) error {
	if err := s.makeFolder(); err != nil {
		return err
	}
	return storage.WriteFileAtomic(s.path(name), text, 0o600)
}

// takeSecret stores a secret before anything can be sealed with it.
func (s *Store) takeSecret(secret []byte) error {
	id, err := idOf(secret), s.makeFolder()
	if err == nil {
		err = secretfile.Write(s.path(id+".key"), secret, s.cfg.Keys.Seeds)
	}
	if err != nil {
		return fmt.Errorf("store key %s: %w", id, err)
	}
	s.useSecret(secret)
	return nil
}

func (s *Store) useSecret(secret []byte) {
	s.update(func(from *sources) {
		from.secrets = copied(from.secrets)
		from.secrets[idOf(secret)] = secret
	})
}

// takeCertificate stores a renewed certificate, if the node can use it.
func (s *Store) takeCertificate(chain []byte) error {
	v, load := s.View(), loadConfig(s.cfg)
	load.Now, load.CertFile = s.now, "the renewed certificate"
	if _, err := load.Check(&transport.Issued{CAPEM: v.authorities, CertPEM: chain, KeyPEM: v.from.identity.KeyPEM}); err != nil {
		return err
	}
	if err := s.write(transport.CertFile, chain); err != nil {
		return fmt.Errorf("store the renewed certificate: %w", err)
	}
	s.update(func(from *sources) { from.renewed = chain })
	return nil
}
