package gateway

import (
	"net/http"

	connectcors "connectrpc.com/cors"
	"github.com/rs/cors"
)

// crossOrigin lets the scripts of pages from these origins call next. Tokens travel in
// a header and never as a cookie, so a browser is told to bring no credentials of its
// own, and a page can do no more than its script was given a token for.
func crossOrigin(origins []string, next http.Handler) http.Handler {
	if len(origins) == 0 {
		return next
	}
	return cors.New(cors.Options{
		AllowedOrigins: origins,
		AllowedMethods: connectcors.AllowedMethods(),
		AllowedHeaders: append(connectcors.AllowedHeaders(), "Authorization", "Traceparent", "Tracestate"),
		ExposedHeaders: append(connectcors.ExposedHeaders(), "Www-Authenticate"),
		MaxAge:         7200, // seconds; no browser keeps an answer for longer
	}).Handler(next)
}

// AllowsOrigin holds a request to the same list where a browser does not ask first, as
// with WebTransport. A request without an origin comes from no page.
func (g *Gateway) AllowsOrigin(r *http.Request) bool {
	origins := g.cfg.AllowedOrigins
	return r.Header.Get("Origin") == "" || len(origins) > 0 && cors.New(cors.Options{AllowedOrigins: origins}).OriginAllowed(r)
}
