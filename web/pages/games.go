package pages

import (
	"net/http"

	"github.com/klauspost/compress/gzhttp"
)

// AnyOrigin is the frame origin that lets every site and app frame an operator's games.
const AnyOrigin = "*"

// GamesHandler serves the play page at /play/OPERATOR/ on the origin for games. It never
// serves the console. frameOrigins returns the origins that may frame an operator's games.
func GamesHandler(m RegionMap, frameOrigins func(operator string) []string) http.Handler {
	mux, page := m.playFiles(), embedded("play.html")
	mux.HandleFunc("GET /play/{operator}/{$}", func(w http.ResponseWriter, r *http.Request) {
		page.withPolicy(m.policy(frameOrigins(r.PathValue("operator")))).ServeHTTP(w, r)
	})
	return gzhttp.GzipHandler(mux)
}

// StakeEngineAdapter returns the script that runs a Stake Engine front end.
func StakeEngineAdapter() ([]byte, error) { return files.ReadFile("dist/stake-engine.js") }

// FrontEndPolicy returns the content security policy of a studio's front end. It allows what
// game engines need, but loads nothing from outside the cluster.
func (m RegionMap) FrontEndPolicy(frameOrigins []string) string {
	// A game may frame its own pages. Browsers check every ancestor, so this admits no other site.
	frameOrigins = append([]string{"'self'"}, frameOrigins...)
	return "default-src 'self' data: blob: 'unsafe-inline' 'unsafe-eval'; object-src 'none'; form-action 'none'; " + m.originRules(frameOrigins) + " data: blob:"
}
