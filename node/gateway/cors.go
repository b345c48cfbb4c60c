package gateway

import (
	"net/http"

	connectcors "connectrpc.com/cors"
	"github.com/rs/cors"
)

// SetOrigins sets the origins that CORS allows. Cross-origin cookies stay disabled,
// because clients send their access token in a header. A page can therefore do only
// what its own token permits.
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
		MaxAge:         7200, // seconds for which a preflight response may be cached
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

// AllowsOrigin checks the allowed origins for requests without a CORS preflight, such
// as WebTransport. A request without an Origin header is not from a web page, and is
// allowed.
func (g *Gateway) AllowsOrigin(r *http.Request) bool {
	origins := g.origins.Load()
	return r.Header.Get("Origin") == "" || origins != nil && origins.OriginAllowed(r)
}
