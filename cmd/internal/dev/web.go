package dev

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"sync"
	"time"

	"github.com/edgereel/edgereel/api/openapi"
	"github.com/edgereel/edgereel/cmd/internal/clusterfile"
	"github.com/edgereel/edgereel/web/pages"
)

// demo holds the credentials that the pages use instead of a login.
type demo struct {
	Players []clusterfile.Player `json:"players"`
	Token   string               `json:"token"`
	// Kills is true if the pages may kill and restart nodes.
	Kills bool `json:"kills"`
}

// web serves the play page and the console on loopback. It runs in this process, so
// that the pages stay available when a node is killed.
//
// Browsers do not trust the cluster's CA. The pages therefore pin certificate hashes
// for WebTransport, and use this server as a proxy for HTTPS calls.
type web struct {
	listener net.Listener
	// key is a secret in the printed URL. It keeps other web pages and other local
	// users away from the /dev/ endpoints.
	key    string
	server *http.Server
	toNode *http.Transport
	work   sync.WaitGroup

	gamesListener net.Listener
	gamesServer   *http.Server
	games         *http.ServeMux
}

func listenWeb(ctx context.Context, port int) (*web, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address(port))
	if err != nil {
		return nil, fmt.Errorf("serve the pages: %w; choose another --web-port", err)
	}
	gamesListener, err := new(net.ListenConfig).Listen(ctx, "tcp", address(0))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("serve the games: %w", err), listener.Close())
	}
	games := http.NewServeMux()
	return &web{
		listener: listener, key: rand.Text(), server: &http.Server{ReadHeaderTimeout: 5 * time.Second}, toNode: &http.Transport{ForceAttemptHTTP2: true},
		gamesListener: gamesListener, gamesServer: &http.Server{ReadHeaderTimeout: 5 * time.Second, Handler: games}, games: games,
	}, nil
}

func (w *web) origin() string { return "http://" + w.listener.Addr().String() }

// link returns the URL to open in a browser.
func (w *web) link() string { return w.origin() + "/#key=" + w.key }

// showClientConfig prints what a studio's own page passes to the TypeScript client.
func (w *web) showClientConfig(out io.Writer, p clusterfile.Player) {
	fmt.Fprintf(out, "To play from your own page on localhost, with the TypeScript client:\n\n")
	fmt.Fprintf(out, "  new Player({ nodes: await regionMap([%q]), wallet: %q, token: %q })\n\n", w.origin(), p.Wallet, p.Token)
}

// serve starts the server. c is nil if there are no node processes to control.
func (w *web) serve(m pages.RegionMap, roots *x509.CertPool, d demo, c *cluster) {
	w.toNode.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots}
	mux := http.NewServeMux()
	w.serveGames(m)
	m = w.proxyNodes(mux, m, w.origin())
	m.Dev, d.Kills = true, c != nil
	site := pages.Handler(m)
	mux.Handle("GET /", site)
	mux.Handle(pages.SignInRoute, site)
	mux.Handle("POST /dev/demo", w.keyed(func(*http.Request) (any, error) { return d, nil }))
	if d.Kills {
		mux.Handle("POST /dev/running", w.keyed(func(r *http.Request) (any, error) { return c.running(r.Context()) }))
		for verb, running := range map[string]bool{"kill": false, "start": true} {
			mux.Handle("POST /dev/"+verb+"/{node}", w.keyed(func(r *http.Request) (any, error) {
				return struct{}{}, c.setRunning(r.Context(), r.PathValue("node"), running)
			}))
		}
	}
	w.server.Handler = openapi.Handler(m.Nodes[0].URL, mux)
	w.work.Go(func() { _ = w.server.Serve(w.listener) }) // Serve returns when close is called
}

func (w *web) proxy(origin string) http.Handler {
	target, _ := url.Parse(origin) // this package built the URL, so it is valid
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }, Transport: w.toNode, ErrorLog: log.New(io.Discard, "", 0),
	}
}

func (w *web) keyed(answer func(*http.Request) (any, error)) http.HandlerFunc {
	return func(out http.ResponseWriter, r *http.Request) {
		if subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+w.key)) != 1 {
			http.Error(out, "Open the full URL that was printed in the terminal, including its key.", http.StatusForbidden)
			return
		}
		value, err := answer(r)
		if err != nil {
			http.Error(out, err.Error(), http.StatusConflict)
			return
		}
		out.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(out).Encode(value) // fails only if the browser disconnected
	}
}

func (w *web) close() {
	_ = errors.Join(w.server.Close(), w.listener.Close(), w.gamesServer.Close(), w.gamesListener.Close())
	w.work.Wait()
	w.toNode.CloseIdleConnections()
}
