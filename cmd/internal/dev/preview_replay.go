package dev

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"github.com/edgereel/edgereel/gamelogic/table"
)

// replayLink serves a table's books to the Stake Engine adapter under a secret path. It returns
// a URL that opens the front end in replay mode.
func (w *web) replayLink(game *table.Game) string {
	path, manifest := "/books/"+rand.Text(), game.Manifest()
	w.games.HandleFunc("GET "+path+"/{mode}/{id}", func(out http.ResponseWriter, r *http.Request) {
		mode, _ := manifest.Mode(r.PathValue("mode")) // Book reports an unknown mode
		id, err := strconv.ParseUint(r.PathValue("id"), 10, 64)
		var parts [][]byte
		if err == nil {
			parts, err = game.Book(r.PathValue("mode"), id)
		}
		if err != nil {
			http.Error(out, err.Error(), http.StatusNotFound)
			return
		}
		raw := make([]json.RawMessage, len(parts))
		for i, part := range parts {
			raw[i] = part
		}
		out.Header().Set("Content-Type", "application/json")
		_ = json.NewEncoder(out).Encode(map[string]any{"costX100": mode.CostX100, "parts": raw}) // the page reports a missing body
	})
	return fmt.Sprintf("%s/play/%s/?replay=true&rgs_url=%s%s&game=%s&version=1&currency=%s&amount=1000000&mode=%s&event=1",
		w.gamesOrigin(), operatorID, w.gamesListener.Addr(), path, manifest.ID, currency, url.QueryEscape(game.OriginalName(manifest.Modes[0].Name)))
}
