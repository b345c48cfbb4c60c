package target

import (
	"context"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/edgereel/edgereel/internal/stall"
	"github.com/edgereel/edgereel/internal/textfile"
)

// newTransport returns minio-go's default transport with a stall timeout. Without one,
// a server that stops in the middle of a body would block the caller indefinitely.
func newTransport(caFile string, timeout time.Duration) (*http.Transport, error) {
	transport, err := minio.DefaultTransport(true)
	if err != nil {
		return nil, err
	}
	if caFile != "" {
		text, err := textfile.ReadUnchecked(caFile)
		if err != nil {
			return nil, fmt.Errorf("read ca_file: %w", err)
		}
		transport.TLSClientConfig.RootCAs = x509.NewCertPool()
		if !transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("ca_file %s contains no PEM certificate", caFile)
		}
	}
	dialer := net.Dialer{Timeout: timeout / 3}
	transport.IdleConnTimeout = timeout / 2
	transport.DialContext = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := dialer.DialContext(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return stallConn{conn, timeout}, nil
	}
	return transport, nil
}

// stallConn extends the deadline of both directions on every read and write, because
// the read of a response is already pending during a long upload.
type stallConn struct {
	net.Conn

	timeout time.Duration
}

func (c stallConn) Read(b []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(c.timeout)) // Read reports a closed connection
	return c.Conn.Read(b)
}

func (c stallConn) Write(b []byte) (int, error) {
	_ = c.SetDeadline(time.Now().Add(c.timeout)) // Write reports a closed connection
	return c.Conn.Write(b)
}

// progressTransport reports the bytes of uploads and downloads to the caller's stall timeout.
type progressTransport struct{ next http.RoundTripper }

func (t progressTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	ctx := request.Context()
	moved := func() { stall.Progress(ctx) }
	if request.ContentLength > 0 {
		request = request.WithContext(ctx) // a RoundTripper must not modify its argument
		request.Body = stall.ReadCloser(request.Body, moved)
	}
	response, err := t.next.RoundTrip(request)
	if err == nil && response.StatusCode < http.StatusMultipleChoices {
		response.Body = stall.ReadCloser(response.Body, moved)
	}
	return response, err
}
