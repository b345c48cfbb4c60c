package pages

import (
	"html"
	"io"
	"net/http"
	"strings"
)

// SignInRoute is the only route of [Handler] with another method than GET.
const SignInRoute = "POST /console"

const maxSignInBytes = 64 << 10

// signIn serves the console with the token that a brand's own sign-in page has posted. A token in
// a URL would stay in the browser's history, even if the page removed it at once. The page checks
// the token as it checks a pasted one.
func signIn(policy string) http.HandlerFunc {
	page := string(readEmbedded("console.html"))
	return func(w http.ResponseWriter, r *http.Request) {
		protect(w.Header(), policy)
		w.Header().Set("Cache-Control", "no-store")
		r.Body = http.MaxBytesReader(w, r.Body, maxSignInBytes)
		if err := r.ParseForm(); err != nil || r.PostForm.Get("token") == "" {
			http.Error(w, `Not signed in: post a URL-encoded form with the field "token".`, http.StatusBadRequest)
			return
		}
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		meta := `<meta name="token" content="` + html.EscapeString(r.PostForm.Get("token")) + `">`
		_, _ = io.WriteString(w, strings.Replace(page, "</head>", meta+"</head>", 1)) // fails only if the browser disconnected
	}
}
