package verify

import (
	"fmt"
	"io"
	"os"
)

// spoolBufferBytes is how much of a spool is kept in memory.
const spoolBufferBytes = 256 << 10

// spool is an append-only temporary file. The file is created only when the buffer
// overflows, so a small ledger needs no writable directory.
type spool struct {
	dir     string
	file    *os.File
	flushed int64
	buffer  []byte
	linked  bool // the file still has a name
}

func (s *spool) size() int64 { return s.flushed + int64(len(s.buffer)) }

func (s *spool) Write(p []byte) (int, error) {
	if len(s.buffer)+len(p) > spoolBufferBytes {
		if err := s.flush(); err != nil {
			return 0, fmt.Errorf("write a temporary file (set TMPDIR to a directory with free space): %w", err)
		}
	}
	s.buffer = append(s.buffer, p...)
	return len(p), nil
}

func (s *spool) flush() (err error) {
	if s.file == nil {
		if s.file, err = os.CreateTemp(s.dir, "edgereel-verify-"); err != nil {
			return err
		}
		// Without a name, the file is not left behind if the process is killed.
		s.linked = os.Remove(s.file.Name()) != nil
	}
	if _, err := s.file.Write(s.buffer); err != nil {
		return err
	}
	s.flushed, s.buffer = s.size(), s.buffer[:0]
	return nil
}

func (s *spool) ReadAt(p []byte, offset int64) (n int, err error) {
	if offset < 0 || offset+int64(len(p)) > s.size() {
		return 0, io.ErrUnexpectedEOF
	}
	if offset < s.flushed {
		if n, err = s.file.ReadAt(p[:min(int64(len(p)), s.flushed-offset)], offset); err != nil {
			return n, err
		}
	}
	return n + copy(p[n:], s.buffer[max(offset-s.flushed, 0):]), nil
}

// reader returns what has been written so far.
func (s *spool) reader() io.Reader { return io.NewSectionReader(s, 0, s.size()) }

// close discards the content, so it has no error to report.
func (s *spool) close() {
	if s.file != nil {
		_ = s.file.Close()
	}
	if s.linked {
		_ = os.Remove(s.file.Name())
	}
	*s = spool{dir: s.dir}
}
