package dev

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"slices"
	"sync/atomic"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/web/frontend"
	"github.com/edgereel/edgereel/web/stakeengine"
)

// FrontEnd is a game's own front end. The zero value selects the reference page.
type FrontEnd struct {
	// Path names a directory or a zip.
	Path string
	Game gamelogic.Game
}

// localFrontEnd serves a front end from disk in place of the reference page. It reads the
// files again whenever the page is loaded.
type localFrontEnd struct {
	FrontEnd
	policy string
	logs   io.Writer
	loaded atomic.Pointer[loadedFrontEnd]
}

type loadedFrontEnd struct {
	stakeengine.FrontEnd
	frontend.Bundle
}

func (f *localFrontEnd) load() error {
	packed, err := stakeengine.Load(f.Path, f.Game, true)
	if err != nil {
		return err
	}
	bundle := frontend.Bundle{Archive: bytes.NewReader(packed.Zip), Policy: f.policy, Seeks: make(chan struct{}, 1)}
	if bundle.Index, err = frontend.ReadIndex(bundle.Archive, int64(len(packed.Zip))); err != nil {
		return err
	}
	if before := f.loaded.Swap(&loadedFrontEnd{packed, bundle}); before == nil || !slices.Equal(before.Notes, packed.Notes) {
		for _, note := range packed.Notes {
			fmt.Fprintln(f.logs, note)
		}
	}
	return nil
}

func (f *localFrontEnd) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if r.PathValue("file") == "" {
		if err := f.load(); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
	}
	f.loaded.Load().Serve(w, r, r.PathValue("file"))
}

// launchLink returns a secret URL that launches the game anew each time it is opened.
func (w *web) launchLink(c *client.Client, token, game string) string {
	path := "/launch/" + rand.Text()
	w.games.HandleFunc("GET "+path, func(out http.ResponseWriter, r *http.Request) {
		launched, err := c.Operator(token).Launch(r.Context(), &edgereelv1.LaunchRequest{
			Player: previewSite.player, Currency: currency, Game: game, Language: r.URL.Query().Get("language"), Mode: "real",
		})
		if err != nil {
			http.Error(out, err.Error(), http.StatusConflict)
			return
		}
		http.Redirect(out, r, launched.GetUrl(), http.StatusSeeOther)
	})
	return w.gamesOrigin() + path
}
