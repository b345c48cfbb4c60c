package cli

import (
	"context"
	"os"

	"github.com/edgereel/edgereel/internal/bounded"
)

// isInteractive reports whether a person can read a question and answer it.
func (s *streams) isInteractive() bool {
	in, ok := s.in.(*os.File)
	return ok && isTerminal(in) && isTerminal(s.out) && isTerminal(s.err)
}

// readLine returns the next line that the user types, or "" if ctx ends first.
func (s *streams) readLine(ctx context.Context) string {
	typed := make(chan string, 1)
	go func() {
		line, _ := bounded.Answer(s.in)
		typed <- line
	}()
	select {
	case line := <-typed:
		return line
	case <-ctx.Done():
		return ""
	}
}
