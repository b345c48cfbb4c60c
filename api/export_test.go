package api

import (
	"net/http"

	"connectrpc.com/connect/v2/connecthttp"
)

// WriteRefusal answers a request in JSON with a code, as [Handler] does.
func WriteRefusal(w http.ResponseWriter, r *http.Request, code string) error {
	r.Header.Set("Content-Type", "application/json")
	return connecthttp.NewErrorWriter().Write(&statusWriter{ResponseWriter: w, code: code}, r, Refuse(code, "text"))
}
