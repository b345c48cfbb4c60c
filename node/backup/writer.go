package backup

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"

	"github.com/edgereel/edgereel/storage/objectstore"
)

// windowBytes is the zstd window, which bounds the memory of writers and readers.
const windowBytes = 1 << 20

// WriterConfig configures a Writer. All fields are required.
type WriterConfig struct {
	Store         objectstore.Store
	Cluster, Node string
	Recipients    []string
	SigningKey    ed25519.PrivateKey
}

// Writer adds to a series. Several nodes may write to the same series at once.
type Writer struct {
	Series

	cfg        WriterConfig
	recipients []age.Recipient
	history    historyKey
	encoders   sync.Pool
	// sentBytes has a *sharedCount for each group.
	sentBytes sync.Map
}

// NewWriter returns a writer for the series that belongs to the signing key and the
// recipients. It does not contact the target.
func NewWriter(cfg WriterConfig) (*Writer, error) {
	cfg.Recipients = slices.Compact(slices.Sorted(slices.Values(cfg.Recipients)))
	lines := strings.Join(cfg.Recipients, "\n")
	recipients, err := age.ParseRecipients(strings.NewReader(lines))
	if err != nil {
		return nil, fmt.Errorf("read the backup recipients: %w", err)
	}
	history, err := newHistoryKey(recipients)
	if err != nil {
		return nil, fmt.Errorf("create the history key: %w", err)
	}
	sum := sha256.Sum256([]byte(lines))
	id := fmt.Sprintf("%s-%x", Fingerprint(publicOf(cfg.SigningKey)), sum[:8])
	return &Writer{Series: Series{Store: cfg.Store, Cluster: cfg.Cluster, ID: id}, cfg: cfg, recipients: recipients, history: history}, nil
}

// Put streams the output of write to a new object, and then stores its manifest. It
// returns m with Name, Node and Object set.
func (w *Writer) Put(ctx context.Context, m Manifest, write func(io.Writer) error) (Manifest, error) {
	m.Name, m.Node = w.NameOf(m), w.cfg.Node
	more, err := w.addHistoryKey(ctx, &m)
	if err != nil {
		return m, err
	}
	name := newObjectName(m.Name)
	from, to := io.Pipe()
	encoded := make(chan error, 1)
	go func() {
		var err error
		m.Object, err = w.encode(w.counting(to, m), write, more...)
		to.CloseWithError(err)
		encoded <- err
	}()
	err = w.Store.Put(ctx, name, from)
	_ = from.CloseWithError(err) // always nil
	if cause := <-encoded; cause != nil {
		err = cause
	}
	if err != nil {
		return m, err
	}
	m.Object.Name = name
	return m, w.PutManifest(ctx, m)
}

// newObjectName returns an unused name next to a manifest. Encryption is randomized, so two
// nodes that upload the same content need different names.
func newObjectName(manifest string) string {
	return strings.TrimSuffix(manifest, manifestSuffix) + "." + strings.ToLower(rand.Text()[:12]) + ".zst.age"
}

// PutManifest signs and stores the manifest of an existing object.
func (w *Writer) PutManifest(ctx context.Context, m Manifest) error {
	return putSigned(ctx, w.Store, w.cfg.SigningKey, w.NameOf(m), m)
}

// Ensure is like Put, but keeps an object that is already stored.
func (w *Writer) Ensure(ctx context.Context, m Manifest, write func(io.Writer) error) (Manifest, error) {
	stored, err := w.Stored(ctx, w.NameOf(m))
	if m.Kind == KindSegment && errors.Is(err, objectstore.ErrCold) {
		return m, nil
	}
	if DefectOf(err) != "" || err == nil && stored.Digest != m.Digest {
		return w.Put(ctx, m, write)
	}
	return stored, err
}

// RequestSnapshots asks the uploading nodes for snapshots taken at or after a time.
func (w *Writer) RequestSnapshots(ctx context.Context, atMS int64) error {
	return putSigned(ctx, w.Store, w.cfg.SigningKey, w.prefix()+"request.json", atMS)
}

// Requested returns the time of the last valid RequestSnapshots, or 0.
func (w *Writer) Requested(ctx context.Context) (atMS int64, err error) {
	if err = getSigned(ctx, w.Store, w.Signer(), w.prefix()+"request.json", &atMS); DefectOf(err) != "" {
		return 0, nil //nolint:nilerr // a missing or invalid request is ignored
	}
	return atMS, err
}

func (w *Writer) encode(to io.Writer, write func(io.Writer) error, more ...age.Recipient) (Object, error) {
	digest := sha256.New()
	var stored, plain byteCount
	encrypted, err := age.Encrypt(io.MultiWriter(to, digest, &stored), slices.Concat(w.recipients, more)...)
	if err != nil {
		return Object{}, err
	}
	compressed, ok := w.encoders.Get().(*zstd.Encoder)
	if !ok {
		compressed, err = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(windowBytes))
		if err != nil {
			return Object{}, err
		}
	}
	defer w.encoders.Put(compressed)
	compressed.Reset(encrypted)
	if err := write(io.MultiWriter(compressed, &plain)); err != nil {
		return Object{}, err
	}
	if err := errors.Join(compressed.Close(), encrypted.Close()); err != nil {
		return Object{}, err
	}
	return Object{Bytes: int64(stored), SHA256: hex.EncodeToString(digest.Sum(nil)), PlainBytes: int64(plain)}, nil
}

// byteCount is a writer that only counts.
type byteCount int64

func (n *byteCount) Write(b []byte) (int, error) {
	*n += byteCount(len(b))
	return len(b), nil
}
