package main

import (
	"context"
	"crypto/rand"
	"embed"
	"fmt"
	"html/template"
	"net/http"
	"time"
)

const currency = "EUR"

// games is the casino's catalogue. A game ID also selects the RTP variant.
var games = []struct{ ID, Name, Feature string }{
	{"comet-spins", "Comet Spins", "Free spins with a multiplier"},
	{"ember-vault", "Ember Vault", "Hold and respin"},
	{"harbor-lines", "Harbor Lines", "Classic paylines"},
	{"quarry-falls", "Quarry Falls", "Cascading wins"},
}

//go:embed frame.js pages.html style.css
var files embed.FS

var pages = template.Must(template.ParseFS(files, "pages.html"))

// cents is an amount that is not negative.
type cents int64

func (c cents) String() string { return fmt.Sprintf("€%d.%02d", c/100, c%100) }

// wallet is the part of the API's Wallet that the lobby shows. JSON has 64-bit numbers as strings.
type wallet struct {
	Wallet       string
	BalanceMinor cents `json:",string"`
	FreeRounds   []struct{ RoundsLeft int }
	Limits       []struct {
		Kind         string
		Value        cents `json:",string"`
		PendingValue cents `json:",string"`
	}
}

// lobby serves one player. A real casino takes the player from its own login.
type lobby struct {
	api                    *operatorAPI
	origin, player, wallet string
}

// setUp configures the brand and opens the player's wallet. Both calls can be repeated.
func (l *lobby) setUp(ctx context.Context) error {
	var offered []object
	for _, game := range games {
		offered = append(offered, object{"game": game.ID})
	}
	bets := object{"currency": currency, "levelsMinor": []int{20, 40, 100, 200, 500}, "defaultMinor": 40, "maxRoundCostMinor": 5000}
	err := l.api.call(ctx, "BrandService/SetBrand", object{
		"reason":                 "the example casino started",
		"frameOrigins":           []string{l.origin},
		"realityCheckIntervalMs": (30 * time.Minute).Milliseconds(),
		"catalogue":              object{"games": offered, "bets": []object{bets}},
	}, nil)
	if err != nil {
		return err
	}
	var opened struct{ Wallet wallet }
	err = l.api.call(ctx, "OperatorService/OpenWallet", object{"player": l.player, "currency": currency, "homeRegion": l.api.Nodes[0].Region}, &opened)
	l.wallet = opened.Wallet.Wallet
	return err
}

func (l *lobby) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET /style.css", http.FileServerFS(files))
	mux.Handle("GET /frame.js", http.FileServerFS(files))
	mux.Handle("GET /{$}", page(l.home))
	mux.Handle("GET /play/{game}/{mode}", page(l.play))
	mux.Handle("POST /deposit", form(l.deposit))
	mux.Handle("POST /free-rounds", form(l.grantFreeRounds))
	mux.Handle("POST /limit", form(l.setLossLimit))
	return http.NewCrossOriginProtection().Handler(mux)
}

func (l *lobby) home(w http.ResponseWriter, r *http.Request) error {
	var read struct{ Wallet wallet }
	if err := l.api.call(r.Context(), "OperatorService/GetWallet", object{"wallet": l.wallet}, &read); err != nil {
		return err
	}
	// The forms carry their idempotency key, so submitting one twice has the effect of once.
	return pages.ExecuteTemplate(w, "home", object{"Wallet": read.Wallet, "Games": games, "Key": rand.Text()})
}

// play launches the game on every visit, because a launch URL works only once.
func (l *lobby) play(w http.ResponseWriter, r *http.Request) error {
	var launched struct{ URL string }
	err := l.api.call(r.Context(), "LaunchService/Launch", object{
		"player": l.player, "currency": currency, "game": r.PathValue("game"), "mode": r.PathValue("mode"),
		"language": "en-IE", "lobbyUrl": l.origin + "/", "cashierUrl": l.origin + "/#cashier",
	}, &launched)
	if err != nil {
		return err
	}
	return pages.ExecuteTemplate(w, "play", launched)
}

// deposit stands in for the callback of a payment provider.
func (l *lobby) deposit(r *http.Request) error {
	return l.api.call(r.Context(), "OperatorService/Deposit", object{
		"wallet": l.wallet, "transactionId": r.FormValue("key"), "amountMinor": 10_000, "currency": currency,
	}, nil)
}

// grantFreeRounds sends the same request all day, so a player gets one grant a day.
func (l *lobby) grantFreeRounds(r *http.Request) error {
	today := time.Now().UTC().Truncate(24 * time.Hour)
	return l.api.call(r.Context(), "PromotionService/GrantFreeRounds", object{
		"wallet": l.wallet, "grantId": "daily-" + today.Format(time.DateOnly), "games": []string{"comet-spins"}, "rounds": 3,
		"stakeMinor": 20, "maxWinMinor": 50_000, "currency": currency, "expiresAtMs": today.AddDate(0, 0, 7).UnixMilli(),
	}, nil)
}

func (l *lobby) setLossLimit(r *http.Request) error {
	return l.api.call(r.Context(), "ProtectionService/SetLimits", object{
		"wallet": l.wallet, "key": r.FormValue("key"), "dailyLossMinor": r.FormValue("cents"), "currency": currency, "reason": "set by the player",
	}, nil)
}

// page shows a handler's error as it is, for the developer who is trying the example.
func page(serve func(http.ResponseWriter, *http.Request) error) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "no-store")
		if err := serve(w, r); err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
		}
	}
}

// form runs an action and returns to the home page.
func form(act func(*http.Request) error) http.HandlerFunc {
	return page(func(w http.ResponseWriter, r *http.Request) error {
		err := act(r)
		if err == nil {
			http.Redirect(w, r, "/", http.StatusSeeOther)
		}
		return err
	})
}
