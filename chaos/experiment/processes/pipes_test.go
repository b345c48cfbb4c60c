package processes

import (
	"fmt"
	"io"
	"net"
	"testing"

	"github.com/edgereel/edgereel/node/trust/provision"
)

// TestPipes: what comes over TCP goes both ways, and close ends connections in use.
func TestPipes(t *testing.T) {
	echo, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer echo.Close()
	go func() {
		for {
			conn, err := echo.Accept()
			if err != nil {
				return
			}
			go func() {
				_, _ = io.Copy(conn, conn)
				_ = conn.Close()
			}()
		}
	}()
	port, err := provision.FreePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	at := fmt.Sprint("127.0.0.1:", port)
	p := &pipes{}
	if err := p.open(at, echo.Addr().String()); err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", at) //nolint:noctx // an address of this machine answers at once
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	back := make([]byte, 4)
	if _, err := conn.Write([]byte("spin")); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(conn, back); err != nil || string(back) != "spin" {
		t.Errorf("%q, %v", back, err)
	}
	if err := p.close(); err != nil {
		t.Error(err)
	}
	if _, err := conn.Read(back); err == nil {
		t.Error("the connection outlived the pipes")
	}
	if late, err := net.Dial("tcp", at); err == nil { //nolint:noctx // the same
		_ = late.Close()
		t.Error("somebody listens still")
	}
}
