package gateway

import (
	"net/http"

	connectcors "connectrpc.com/cors"
	"github.com/rs/cors"
)

// SetOrigins lets the scripts of pages from these origins call. Tokens travel in
// a header and never as a cookie, so a browser is told to bring no credentials of its
// own, and a page can do no more than its script was given a token for.
func (g *Gateway) SetOrigins(origins []string) {
	if len(origins) == 0 {
		g.origins.Store(nil)
		return
	}
	g.origins.Store(cors.New(cors.Options{
		AllowedOrigins: origins,
		AllowedMethods: connectcors.AllowedMethods(),
		AllowedHeaders: append(connectcors.AllowedHeaders(), "Authorization", "Traceparent", "Tracestate"),
		ExposedHeaders: append(connectcors.ExposedHeaders(), "Www-Authenticate"),
		MaxAge:         7200, // seconds; no browser keeps an answer for longer
	}))
}

func (g *Gateway) crossOrigin(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if origins := g.origins.Load(); origins != nil {
			origins.ServeHTTP(w, r, next.ServeHTTP)
		} else {
			next.ServeHTTP(w, r)
		}
	})
}

// AllowsOrigin holds a request to the same list where a browser does not ask first, as
// with WebTransport. A request without an origin comes from no page.
func (g *Gateway) AllowsOrigin(r *http.Request) bool {
	origins := g.origins.Load()
	return r.Header.Get("Origin") == "" || origins != nil && origins.OriginAllowed(r)
}
