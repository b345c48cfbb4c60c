//go:build faults

package inject

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/chaos/faults"
)

// maxBody is the maximum size of a request body.
const maxBody = 4 << 10

// Register adds the fault endpoints to the admin server's mux.
func (s *Set) Register(mux *http.ServeMux) {
	mux.HandleFunc("GET "+faults.Path, s.allowed(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(s.list()) // fails only if the caller disconnected
	}))
	mux.HandleFunc("PUT "+faults.Path+"{name}", s.allowed(s.servePut))
	mux.HandleFunc("DELETE "+faults.Path+"{name}", s.allowed(func(_ http.ResponseWriter, r *http.Request) { s.end(r.PathValue("name")) }))
}

func (s *Set) servePut(w http.ResponseWriter, r *http.Request) {
	var f faults.Fault
	if err := json.NewDecoder(io.LimitReader(r.Body, maxBody)).Decode(&f); err != nil && !errors.Is(err, io.EOF) {
		http.Error(w, "the request body is not a valid fault: "+err.Error(), http.StatusBadRequest)
		return
	}
	name := r.PathValue("name")
	if err := s.put(name, f.With); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if name == faults.LoseUnsynced {
		// Respond first, because the crash kills this process.
		w.WriteHeader(http.StatusOK)
		_ = http.NewResponseController(w).Flush() // fails only if the caller disconnected
		s.crash()
	}
}

// allowed wraps next so that it requires a token with the chaos role.
func (s *Set) allowed(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		text, err := token.Bearer(r.Header.Get("Authorization"))
		var claims token.Claims
		if err == nil {
			claims, err = s.cfg.Tokens.Verify(text)
		}
		switch {
		case err != nil:
			http.Error(w, err.Error(), http.StatusUnauthorized)
		case !claims.HasRole(faults.Role):
			http.Error(w, "the token does not have the role "+faults.Role, http.StatusForbidden)
		default:
			next(w, r)
		}
	}
}
