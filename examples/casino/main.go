// Command casino is an example of an operator's lobby. It calls Edgereel's operator API as
// JSON over HTTPS, and needs only the standard library.
package main

import (
	"context"
	"flag"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

func main() {
	clusterFile := flag.String("cluster", os.Getenv("EDGEREEL_CLUSTER"), "the cluster `file` that edgereel dev prints")
	player := flag.String("player", "casino-guest", "the `ID` of the player")
	port := flag.Int("port", 0, "the lobby's port (default: a free one)")
	flag.Parse()
	if *clusterFile == "" {
		flag.Usage()
		os.Exit(2)
	}
	if err := run(context.Background(), *clusterFile, *player, *port); err != nil {
		fmt.Fprintln(os.Stderr, "casino:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, clusterFile, player string, port int) error {
	// The lobby replaces the catalogue and deposits money that nobody paid.
	if _, err := os.Stat(filepath.Join(filepath.Dir(clusterFile), "dev.json")); err != nil { //nolint:gosec // whoever starts the lobby names the file
		return fmt.Errorf("%s is not in the directory of a dev cluster: pass the file that edgereel dev prints", clusterFile)
	}
	api, err := newOperatorAPI(clusterFile)
	if err != nil {
		return err
	}
	// The lobby has no login, so it serves only this machine.
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port))
	if err != nil {
		return err
	}
	l := &lobby{api: api, player: player, origin: "http://" + listener.Addr().String()}
	if err := l.setUp(ctx); err != nil {
		return err
	}
	fmt.Printf("The lobby is at %s/\n", l.origin)
	server := &http.Server{Handler: l.handler(), ReadHeaderTimeout: 5 * time.Second}
	return server.Serve(listener)
}
