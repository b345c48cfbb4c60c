package servers

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/edgereel/edgereel/node/trust/provision"
)

// PgBouncer starts PgBouncer in transaction mode in front of a server from [Postgres]. It
// rotates the server connections, so a client that depends on session state fails soon.
func PgBouncer(t testing.TB, postgres *Server) *Server {
	t.Helper()
	pgbouncer, dir, port := program(t, "/usr/sbin/pgbouncer", "pgbouncer"), serverDir(t), freePort(t)
	location, err := url.Parse(postgres.URL)
	if err != nil {
		t.Fatal(err)
	}
	config := fmt.Appendf(nil, `[databases]
* = host=%[1]s port=%[2]s user=%[3]s
[pgbouncer]
listen_addr = %[1]s
listen_port = %[4]s
unix_socket_dir =
auth_type = any
pool_mode = transaction
server_round_robin = 1
`, provision.Loopback, location.Port(), location.User.Username(), port)
	if err := os.WriteFile(filepath.Join(dir, "pgbouncer.ini"), config, 0o644); err != nil { //nolint:gosec // the server may run as another user
		t.Fatal(err)
	}
	location.Host = net.JoinHostPort(provision.Loopback, port)
	s := &Server{
		URL: location.String(), t: t, dir: dir, attributes: unprivileged(t, dir), crash: syscall.SIGKILL, command: []string{pgbouncer, "pgbouncer.ini"},
		probe: func(ctx context.Context) error {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", location.Host)
			if err != nil {
				return err
			}
			return conn.Close()
		},
	}
	t.Cleanup(s.Stop)
	s.Start()
	return s
}
