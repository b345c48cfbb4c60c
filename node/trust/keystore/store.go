package keystore

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/internal/bounded"
	"github.com/edgereel/edgereel/internal/durable"
	"github.com/edgereel/edgereel/internal/secretfile"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seeds"
	"github.com/edgereel/edgereel/transport"
)

// Folder is the subdirectory of the data directory that a Store writes to.
const Folder = "trust"

// Store persists a node's keys, certificate and trust record, and holds the current
// View.
type Store struct {
	cfg  *config.Config
	now  func() time.Time
	view atomic.Pointer[View]
	// tokens is nil on a node without the audit log.
	tokens atomic.Pointer[TokenLog]
	// saved is the Seq of the record on the disk.
	saved atomic.Uint64
	// written is the record that SaveRecord stored last. It starts as nil, so every
	// start rewrites both copies and thereby repairs a corrupt one.
	written *Record
	// corrupt is the reason why no cached record could be read at the start, or nil.
	corrupt error
	// changed signals the trust service that there is a new view.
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
// call the trust service's Prepare, which fetches the record, before it accepts requests.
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
		if from.authorityKey, err = secretfile.ReadText(keys.Authority); err != nil {
			return from, fmt.Errorf("load the CA key: %w", err)
		}
	}
	if from.tokens, err = seeds.LoadTokens(keys.Tokens); err != nil {
		return from, fmt.Errorf("load token keys: %w", err)
	}
	return from, nil
}

// readFolder loads the trust directory. It skips an unreadable secret or certificate,
// which the node then fetches again.
func (s *Store) readFolder(from *sources) {
	from.record, s.corrupt = s.readRecord()
	from.secrets = map[string][]byte{}
	for _, k := range from.record.Keys {
		if secret := s.readSecret(k.ID); secret != nil {
			from.secrets[k.ID] = secret
		}
	}
	from.nodeKeys, from.nodeKeysErr = s.readNodeKeys()
	if chain, err := bounded.ReadFile(s.Path(transport.CertFile), bounded.TextBytes); err == nil {
		from.renewed = chain
	}
}

func (s *Store) readSecret(id string) []byte {
	secret, err := secretfile.Read(s.Path(id + ".key"))
	if err != nil || KeyID(secret) != id {
		return nil
	}
	return secret
}

// Path returns the path of a file in the trust directory.
func (s *Store) Path(name string) string { return filepath.Join(s.cfg.Data, Folder, name) }

func (s *Store) makeFolder() error {
	if err := os.MkdirAll(s.Path(""), 0o700); err != nil {
		return err
	}
	return durable.SyncDir(s.cfg.Data)
}

// View returns the current view.
func (s *Store) View() *View { return s.view.Load() }

// Config returns the node's configuration.
func (s *Store) Config() *config.Config { return s.cfg }

// Now returns the time by which keys and tokens expire. On a running node, that is cluster time.
func (s *Store) Now() time.Time { return s.now() }

// SavedSeq returns the sequence number of the record on disk.
func (s *Store) SavedSeq() uint64 { return s.saved.Load() }

// Changed returns a channel that signals a new view. It supports only one receiver.
func (s *Store) Changed() <-chan struct{} { return s.changed }

// Corruption returns the reason why no cached record was readable at startup, or nil.
func (s *Store) Corruption() error { return s.corrupt }

// Refresh rebuilds the view, which validates the certificate against the current time.
func (s *Store) Refresh() { s.update(func(*sources) {}) }

// with returns a new view with change applied. change must replace fields instead of
// modifying the values that they point to.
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

// ReadIdentity reloads the certificate, private key and CAs from their files. If they
// yield no valid certificate, it returns an error and changes nothing.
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

// UpdateRecord adopts a newer record in memory, so that a revocation does not wait for
// the disk. SaveRecord persists it.
func (s *Store) UpdateRecord(text []byte, origin Origin) error {
	r, err := decodeRecord(text, s.cfg.Cluster, origin)
	if err == nil {
		s.update(func(from *sources) {
			if r.Outranks(from.record) {
				from.record = r
			}
		})
	}
	return err
}

// SaveRecord writes the current record to disk and deletes secrets that are no longer
// needed. It must not be called concurrently.
func (s *Store) SaveRecord() error {
	r := s.View().from.record
	if r == s.written || r.Origin == FromUncheckedFile {
		return nil
	}
	err := s.writeRecord(r)
	if err != nil {
		return fmt.Errorf("store the trust record: %w", err)
	}
	s.written = r
	s.saved.Store(r.Seq)
	for _, k := range r.Keys {
		if !k.Needed() {
			err = errors.Join(err, os.RemoveAll(s.Path(k.ID+".key")))
		}
	}
	return err
}

func (s *Store) write(name string, text []byte) error {
	if err := s.makeFolder(); err != nil {
		return err
	}
	return durable.WriteFile(s.Path(name), text, 0o600)
}

// SaveSecret writes a secret to disk, and only then makes it available for use.
func (s *Store) SaveSecret(secret []byte) error {
	id, err := KeyID(secret), s.makeFolder()
	if err == nil {
		err = secretfile.Write(s.Path(id+".key"), secret, s.cfg.Keys.Seeds)
	}
	if err != nil {
		return fmt.Errorf("store key %s: %w", id, err)
	}
	s.useSecret(secret)
	return nil
}

// LoadMissingSecrets loads the secrets that are on disk but not in the view. This happens
// if the node restarted after storing a secret and before storing the record that lists it.
func (s *Store) LoadMissingSecrets() {
	for _, id := range s.View().MissingSecrets() {
		if secret := s.readSecret(id); secret != nil {
			s.useSecret(secret)
		}
	}
}

func (s *Store) useSecret(secret []byte) {
	s.update(func(from *sources) {
		from.secrets = copied(from.secrets)
		from.secrets[KeyID(secret)] = secret
	})
}

// SaveCertificate validates a renewed certificate, stores it and starts using it.
func (s *Store) SaveCertificate(chain []byte) error {
	v, load := s.View(), loadConfig(s.cfg)
	load.Now, load.CertFile = s.now, "the renewed certificate"
	if _, err := load.Check(&transport.Issued{CAPEM: v.Authorities, CertPEM: chain, KeyPEM: v.keyOf(chain)}); err != nil {
		return err
	}
	if err := s.write(transport.CertFile, chain); err != nil {
		return fmt.Errorf("store the renewed certificate: %w", err)
	}
	s.update(func(from *sources) { from.renewed = chain })
	return s.dropOtherNodeKeys(v.keyOf(chain))
}
