// Package testcasino plays the casino for a seamless operator in chaos runs, benchmarks and
// end-to-end tests. It serves a sandbox wallet on loopback, and compares its books with the ledger.
package testcasino

import (
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/seamless/sandbox"
)

// repeatCancel outlasts the latest bet, and still lets the outboxes empty during a test.
const repeatCancel = 2 * sandbox.MaxDelay

// Server is a sandbox wallet on a free loopback port. It is safe for concurrent use.
type Server struct {
	*sandbox.Wallet

	url, keyFile string
	server       *http.Server
	ended        chan error
}

// Start writes the wallet's key into dir and serves the handler that front puts before the wallet.
func Start(dir string, front func(wallet http.Handler) http.Handler) (*Server, error) {
	key := rand.Text()
	s := &Server{Wallet: sandbox.New(key), keyFile: filepath.Join(dir, "casino.key"), ended: make(chan error, 1)}
	if err := os.WriteFile(s.keyFile, []byte(key), 0o600); err != nil {
		return nil, fmt.Errorf("write the key of the casino's wallet: %w", err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // binding a local address does not wait
	if err != nil {
		return nil, fmt.Errorf("start the casino's wallet: %w", err)
	}
	s.url, s.server = "http://"+listener.Addr().String(), &http.Server{Handler: front(s.Wallet), ReadHeaderTimeout: time.Minute}
	go func() { s.ended <- s.server.Serve(listener) }()
	return s, nil
}

// Settings returns the seamless_wallets of a voter that calls this wallet for an operator.
func (s *Server) Settings(operator string) []config.SeamlessWallet {
	return []config.SeamlessWallet{{Operator: operator, URL: s.url, KeyFile: s.keyFile, RepeatCancelSeconds: int64(repeatCancel / time.Second)}}
}

// Close stops the server. The books remain readable.
func (s *Server) Close() error {
	err := s.server.Close()
	if ended := <-s.ended; !errors.Is(ended, http.ErrServerClosed) {
		err = errors.Join(err, ended)
	}
	if err != nil {
		return fmt.Errorf("close the casino's wallet: %w", err)
	}
	return nil
}
