package blobs

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"
	"strings"
	"time"
)

// partial is an unfinished upload. The goroutine that set busy owns next and the file.
// Store.mu guards busy and touched.
type partial struct {
	size    int64
	next    int64
	busy    bool
	touched time.Time
}

// partialName returns the file name of an upload. It contains the digest and declared
// size, so that both survive a restart.
func partialName(d Digest, size int64) string {
	return partialDir + "/" + d.String() + "." + strconv.FormatInt(size, 10)
}

// loadPartials restores the unfinished uploads of an earlier process. Any corruption
// from a power loss is caught by the final digest check.
func (s *Store) loadPartials() error {
	names, err := s.list(partialDir)
	if err != nil {
		return err
	}
	for _, name := range names {
		digest, sizeText, _ := strings.Cut(name, ".")
		d, err := ParseDigest(digest)
		size, serr := strconv.ParseInt(sizeText, 10, 64)
		name = partialDir + "/" + name
		have, herr := s.sizeOf(name)
		if errors.Join(err, serr, herr) != nil || have > size || s.partials[d] != nil || s.Has(d) {
			if err := s.files.Remove(name); err != nil {
				return err
			}
			continue
		}
		s.partials[d] = &partial{size: size, next: have, touched: s.cfg.Now()}
	}
	return nil
}

func (s *Store) sizeOf(name string) (int64, error) {
	f, err := s.files.Open(name, false)
	if err != nil {
		return 0, err
	}
	defer func() { _ = f.Close() }() // nothing was written
	return f.Size()
}

// Next returns the offset at which to resume an upload, and whether the blob is
// already stored. The offset of a new upload is 0.
func (s *Store) Next(d Digest) (offset int64, stored bool) {
	if size, err := s.Stat(d); err == nil {
		return size, true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.partials[d]; p != nil && !p.busy {
		return p.next, false
	}
	return 0, false
}

// Append adds one chunk to the upload of a blob of size bytes and returns the offset
// of the next chunk. It returns an *OffsetError for an unexpected offset. A first
// chunk with a different size restarts the upload.
//
// The last chunk causes the blob to be verified and stored, and stored is then true.
// If that fails, the upload is discarded and must start again. A digest mismatch is
// reported as a *DigestError.
func (s *Store) Append(d Digest, size, offset int64, data []byte) (next int64, stored bool, err error) {
	if have, err := s.Stat(d); err == nil {
		if err := s.settle(d); err != nil {
			return 0, false, fmt.Errorf("upload blob: %w", err)
		}
		return have, true, nil
	}
	if offset == 0 && s.otherSize(d, size) {
		// An earlier upload with the wrong size must not block this one.
		if err := s.Abort(d); err != nil {
			return 0, false, err
		}
	}
	p, err := s.take(d, size, offset, int64(len(data)))
	if err != nil {
		return 0, false, fmt.Errorf("upload blob: %w", err)
	}
	next, err = s.write(d, p, data)
	whole := err == nil && next == size
	if whole {
		err = s.complete(d, size)
		stored = err == nil
	}
	s.giveBack(d, p, next, whole || err != nil && next == 0)
	if err != nil {
		if whole {
			next = 0
		}
		return next, false, fmt.Errorf("upload blob: %w", err)
	}
	return next, stored, nil
}

func (s *Store) otherSize(d Digest, size int64) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.partials[d]
	return p != nil && p.size != size
}

// take starts or resumes an upload and gives the caller exclusive access to it.
func (s *Store) take(d Digest, size, offset, length int64) (*partial, error) {
	if size < 0 || size > s.cfg.MaxBytes {
		return nil, fmt.Errorf("%w: %d bytes, at most %d", ErrTooLarge, size, s.cfg.MaxBytes)
	}
	if err := s.ExpireUploads(); err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, ErrClosed
	}
	p := s.partials[d]
	switch {
	case p == nil && offset != 0:
		return nil, &OffsetError{Digest: d, Want: 0, Got: offset}
	case p == nil:
		if err := s.room(size); err != nil {
			return nil, err
		}
		p = &partial{size: size}
		s.partials[d] = p
	case p.busy:
		return nil, fmt.Errorf("%s: %w", d, ErrBusy)
	case p.size != size:
		return nil, &SizeError{Digest: d, Want: p.size, Got: size}
	case p.next != offset:
		return nil, &OffsetError{Digest: d, Want: p.next, Got: offset}
	}
	if offset+length > size {
		return nil, &SizeError{Digest: d, Want: size, Got: offset + length}
	}
	p.busy, p.touched = true, s.cfg.Now()
	return p, nil
}

// room returns ErrTooMany if another upload would exceed the limits. The caller holds
// mu.
func (s *Store) room(size int64) error {
	total := size
	for _, p := range s.partials {
		total += p.size
	}
	if len(s.partials) >= s.cfg.MaxPartials || total > s.cfg.MaxPartialBytes {
		return fmt.Errorf("%w: %d of at most %d, %d bytes of at most %d with this one; finish one or try again in %v",
			ErrTooMany, len(s.partials), s.cfg.MaxPartials, total, s.cfg.MaxPartialBytes, s.cfg.PartialTTL)
	}
	return nil
}

// write appends a chunk to an upload that the caller acquired with take. If it
// fails and returns 0, it has removed the file.
func (s *Store) write(d Digest, p *partial, data []byte) (int64, error) {
	name := partialName(d, p.size)
	f, err := s.files.Open(name, false)
	if errors.Is(err, fs.ErrNotExist) {
		f, err = s.files.Open(name, true)
	}
	if err != nil {
		return p.next, err
	}
	w := &stepWriter{store: s, file: f, size: p.size, next: p.next}
	_, err = w.Write(data)
	if cerr := f.Close(); err == nil {
		err = cerr
	}
	if w.syncFailed || err != nil && p.next == 0 {
		return 0, errors.Join(err, s.files.Remove(name))
	}
	if err != nil {
		return p.next, err
	}
	return p.next + int64(len(data)), nil
}

// complete verifies and stores a fully received upload. It removes the file on
// failure, because after a failed fsync a second fsync can succeed even though the
// data never reached the disk.
func (s *Store) complete(d Digest, size int64) error {
	name := partialName(d, size)
	f, err := s.files.Open(name, false)
	if err != nil {
		return err
	}
	sum := sha256.New()
	_, err = io.Copy(sum, io.NewSectionReader(f, 0, size))
	if got := Digest(sum.Sum(nil)); err == nil && got != d {
		err = &DigestError{Want: d, Got: got, Size: size}
	}
	if err = finish(f, err); err == nil {
		err = s.install(name, d)
	}
	if err != nil {
		_ = s.files.Remove(name)
	}
	return err
}

// giveBack releases an upload acquired with take. If gone is set, it discards the
// upload.
func (s *Store) giveBack(d Digest, p *partial, next int64, gone bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p.busy, p.touched, p.next = false, s.cfg.Now(), next
	if gone {
		delete(s.partials, d)
	}
}

// ExpireUploads removes uploads that have been idle for longer than PartialTTL.
func (s *Store) ExpireUploads() error {
	limit := s.cfg.Now().Add(-s.cfg.PartialTTL)
	old := map[Digest]int64{}
	s.mu.Lock()
	for d, p := range s.partials {
		if !p.busy && p.touched.Before(limit) {
			old[d] = p.size
			p.busy = true // prevent a resume while the file is being removed
		}
	}
	s.mu.Unlock()
	var failures []error
	for d, size := range old {
		err := s.files.Remove(partialName(d, size))
		s.mu.Lock()
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			s.partials[d].busy = false
			failures = append(failures, fmt.Errorf("remove an expired upload: %w", err))
		} else {
			delete(s.partials, d)
		}
		s.mu.Unlock()
	}
	return errors.Join(failures...)
}

// Abort discards an unfinished upload.
func (s *Store) Abort(d Digest) error {
	s.mu.Lock()
	p := s.partials[d]
	if p == nil || p.busy {
		s.mu.Unlock()
		if p != nil {
			return fmt.Errorf("abort upload: %s: %w", d, ErrBusy)
		}
		return nil
	}
	p.busy = true
	s.mu.Unlock()
	err := s.files.Remove(partialName(d, p.size))
	s.mu.Lock()
	p.busy = false
	if err == nil || errors.Is(err, fs.ErrNotExist) {
		delete(s.partials, d)
		err = nil
	}
	s.mu.Unlock()
	if err != nil {
		return fmt.Errorf("abort upload: %w", err)
	}
	return nil
}
