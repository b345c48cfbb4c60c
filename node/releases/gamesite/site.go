// Package gamesite serves launched games on the origin browser.games_url: each release's own
// front end, or else the reference page. The Host header separates them from the console,
// so no origin ever serves both.
//
// # Concurrency
//
// A Site is safe for concurrent use.
package gamesite

import (
	"context"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/node/releases"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/web/frontend"
	"github.com/edgereel/edgereel/web/pages"
)

// These limit the memory that anonymous downloads hold. A download may take downloadTimeout,
// and a further second for every minBytesPerSecond that it has delivered.
const (
	maxDownloads      = 4096
	downloadTimeout   = 10 * time.Minute
	minBytesPerSecond = 16 << 10
)

// roundLinkQuery marks the URL of a round link. The play page shows the rounds of any game.
const roundLinkQuery = "edgereel-round"

// Site serves the pages of games. All its exported fields are required.
type Site struct {
	Browser  config.Browser
	Nodes    pages.RegionMap
	Registry func() *registry.State
	Blobs    *blobs.Store
	// Fetch downloads a blob from another node, unless it is stored already.
	Fetch func(ctx context.Context, digest blobs.Digest) error
	Log   *slog.Logger

	published atomic.Pointer[published]
	indexes   indexCache
	downloads atomic.Int64
}

// published is the set of front ends that one state of the registry allows the site to serve.
type published struct {
	state     *registry.State
	frontEnds map[location]bool
}

type location struct {
	host   string
	digest blobs.Digest
}

// PageURL returns the page on which an operator's players play a module of a game.
func (s *Site) PageURL(operator, game, moduleDigest string) string {
	studio, path := releases.BuiltinStudio, playPath(operator)
	for _, r := range s.Registry().Releases(game) {
		studio = r.Studio
		if r := r.InForce(); r.ServesFrontEnd() && r.Module.String() == moduleDigest {
			path = "/games/" + url.PathEscape(operator) + "/" + r.FrontEnd.String() + "/"
		}
	}
	return s.origin(studio) + path
}

func playPath(operator string) string { return "/play/" + url.PathEscape(operator) + "/" }

func (s *Site) origin(studio string) string {
	return strings.Replace(s.Browser.GamesURL, "*", studio, 1)
}

// Handler serves the requests for the games' origin, and passes all others to next.
func (s *Site) Handler(next http.Handler) http.Handler {
	mux, seeks := http.NewServeMux(), make(chan struct{}, 1)
	mux.Handle("GET /", pages.GamesHandler(s.Nodes, s.frameOrigins))
	mux.HandleFunc("GET /games/{operator}/{digest}/{file...}", func(w http.ResponseWriter, r *http.Request) { s.serveFrontEnd(w, r, seeks) })
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.Browser.IsGamesHost(hostOf(r)) {
			w.Header().Del("Alt-Svc") // it names this node's port, not the load balancer's
			mux.ServeHTTP(w, r)
		} else {
			next.ServeHTTP(w, r)
		}
	})
}

func hostOf(r *http.Request) string { return strings.TrimSuffix(strings.ToLower(r.Host), ":443") }

func (s *Site) frameOrigins(operator string) []string {
	return s.Registry().Operator(operator).FrameOrigins()
}

func (s *Site) serveFrontEnd(w http.ResponseWriter, r *http.Request, seeks chan struct{}) {
	digest, err := blobs.ParseDigest(r.PathValue("digest"))
	if err != nil || !s.isPublished(location{hostOf(r), digest}) {
		http.NotFound(w, r)
		return
	}
	defer s.downloads.Add(-1)
	busy := s.downloads.Add(1) > maxDownloads
	zip, err := s.index(r.Context(), digest)
	if canReplay := !busy && zip.adapterPage != nil; r.URL.Query().Has(roundLinkQuery) && !canReplay {
		// The browser keeps the fragment, which has the link's token.
		http.Redirect(w, r, playPath(r.PathValue("operator"))+"?"+roundLinkQuery, http.StatusFound) //nolint:gosec // the path begins with /play/, and the operator is escaped
		return
	}
	if busy || err != nil {
		s.Log.DebugContext(r.Context(), "cannot serve a front end", "digest", digest.String(), "busy", busy, "error", err)
		w.Header().Set("Retry-After", "1")
		http.Error(w, "The game is temporarily unavailable. Please try again.", http.StatusServiceUnavailable)
		return
	}
	name, bundle := r.PathValue("file"), frontend.Bundle{Archive: archive{s.Blobs, digest}, Index: zip.index}
	if zip.adapterPage != nil && (name == "" || name == "index.html") {
		bundle = *zip.adapterPage
	}
	bundle.Policy, bundle.Immutable, bundle.Seeks = s.Nodes.FrontEndPolicy(s.frameOrigins(r.PathValue("operator"))), true, seeks
	bundle.Serve(newDownload(w), r, name)
}

// download is a response whose deadline moves as the client receives it.
type download struct {
	http.ResponseWriter

	deadline time.Time
}

func newDownload(w http.ResponseWriter) *download {
	d := &download{w, time.Now()}
	d.extend(downloadTimeout)
	return d
}

func (d *download) Write(p []byte) (int, error) {
	n, err := d.ResponseWriter.Write(p)
	d.extend(time.Duration(n) * time.Second / minBytesPerSecond)
	return n, err
}

// extend never allows a stall longer than downloadTimeout, however fast the client was before.
func (d *download) extend(by time.Duration) {
	d.deadline = time.Now().Add(min(time.Until(d.deadline)+by, downloadTimeout))
	_ = http.NewResponseController(d.ResponseWriter).SetWriteDeadline(d.deadline) // fails only on a closed connection
}

// isPublished reports whether a blob is an approved front end of the host's studio. A replaced one
// stays published, because open pages still load its files.
func (s *Site) isPublished(at location) bool {
	known, state := s.published.Load(), s.Registry()
	if known == nil || known.state.Seq() != state.Seq() {
		known = &published{state, map[location]bool{}}
		for _, r := range state.ReleasesAndRevisions() {
			if r.ServesFrontEnd() {
				_, host, _ := strings.Cut(s.origin(r.Studio), "://")
				known.frontEnds[location{host, blobs.Digest(r.FrontEnd)}] = true
			}
		}
		s.published.Store(known)
	}
	return known.frontEnds[at]
}
