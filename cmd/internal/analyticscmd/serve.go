package analyticscmd

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"time"

	"github.com/edgereel/edgereel/analytics/settings"
	"github.com/edgereel/edgereel/internal/textfile"
)

const shutdownTimeout = 5 * time.Second

// serve serves HTTP or HTTPS until ctx is done. setting is the key that holds the address.
func (in *instance) serve(ctx context.Context, setting, address string, files settings.TLS, handler http.Handler) error {
	server := &http.Server{
		Handler: handler, ReadHeaderTimeout: 5 * time.Second, ReadTimeout: 30 * time.Second, IdleTimeout: 2 * time.Minute,
		ErrorLog: slog.NewLogLogger(in.log.Handler(), slog.LevelWarn),
	}
	accept := server.Serve
	if files.CertFile != "" {
		// Each handshake reads the files, so that a renewed certificate needs no restart.
		load := func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			cert, certErr := textfile.ReadUnchecked(files.CertFile)
			key, keyErr := textfile.ReadUnchecked(files.KeyFile)
			if err := errors.Join(certErr, keyErr); err != nil {
				return nil, err
			}
			pair, err := tls.X509KeyPair(cert, key)
			return &pair, err
		}
		if _, err := load(nil); err != nil {
			return fmt.Errorf("tls: %w", err)
		}
		server.TLSConfig = &tls.Config{GetCertificate: load, MinVersion: tls.VersionTLS12}
		accept = func(l net.Listener) error { return server.ServeTLS(l, "", "") }
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return fmt.Errorf("%w; set %s to a free HOST:PORT", err, setting)
	}
	in.log.InfoContext(ctx, "listening", "setting", setting, "address", listener.Addr().String())
	stopped := make(chan error, 1)
	go func() { stopped <- accept(listener) }()
	select {
	case err := <-stopped:
		return err
	case <-ctx.Done():
	}
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownTimeout)
	defer cancel()
	_ = server.Shutdown(grace) // Close ends the requests that outlast it
	if err := <-stopped; !errors.Is(err, http.ErrServerClosed) {
		return errors.Join(err, server.Close())
	}
	return server.Close()
}
