package sandbox

import (
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/edgereel/edgereel/node/seamless/pam"
	"github.com/edgereel/edgereel/wallet/moneytext"
)

const maxRequestBytes = 16 << 10

func pamToken(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:16])
}

// ServeHTTP serves GET /players/{id}/balance and POST /players/{id}/transactions.
func (w *Wallet) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	escaped, resource, _ := strings.Cut(strings.TrimPrefix(r.URL.EscapedPath(), "/players/"), "/")
	player, _ := url.PathUnescape(escaped)
	var req *pam.Request
	switch r.Method + " " + resource {
	case "GET balance":
	case "POST transactions":
		req = new(pam.Request)
		err := json.NewDecoder(http.MaxBytesReader(out, r.Body, maxRequestBytes)).Decode(req)
		req.Type = strings.TrimPrefix(req.Type, pam.PromoPrefix)
		if err != nil || req.RoundID == "" || !slices.Contains([]string{pam.TypeWithdraw, pam.TypeDeposit, pam.TypeCancel}, req.Type) {
			http.Error(out, "the body is not a bet, a win or a cancellation", http.StatusBadRequest)
			return
		}
	default:
		http.NotFound(out, r)
		return
	}
	res, code := w.respond(r, player, req)
	writeResponse(out, res, code)
}

func hasKey(r *http.Request, key string) bool {
	return subtle.ConstantTimeCompare([]byte(r.Header.Get("Authorization")), []byte("Bearer "+key)) == 1
}

// writeResponse writes res, or a refusal if there is a code.
func writeResponse(out http.ResponseWriter, res pam.Response, code pam.Code) {
	out.Header().Set("Content-Type", "application/json")
	if code != "" {
		res = pam.Response{Status: pam.StatusError, Error: &pam.ErrorDetail{Code: code, Message: "refused by the sandbox"}}
	}
	if code == pam.WrongKey || code == pam.SessionNotFound {
		out.WriteHeader(http.StatusUnauthorized)
	}
	if err := json.NewEncoder(out).Encode(res); err != nil {
		return // the caller has gone
	}
}

// respond books req, or reads the balance if it is nil.
func (w *Wallet) respond(r *http.Request, player string, req *pam.Request) (res pam.Response, code pam.Code) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.requests++
	a := w.accounts[r.Header.Get(pam.TokenHeader)]
	switch res.Status = pam.StatusOK; {
	case !hasKey(r, w.key):
		return res, pam.WrongKey
	case r.URL.Query().Get("provider") == "":
		return res, pam.MissingProvider
	case a == nil || a.player != player:
		return res, pam.SessionNotFound
	case req == nil && a.expired:
		return res, pam.SessionExpired
	case req == nil:
		res.Balance = a.balance()
		return res, ""
	}
	amountMinor, exact, err := pam.ParseAmount(req.Cash, a.currency.Exponent)
	if err != nil || !exact {
		return res, pam.BetNotAllowed
	}
	var prize pam.Prize
	for _, j := range req.Jackpots {
		prizeMinor, exact, err := pam.ParseAmount(j.Amount, a.currency.Exponent)
		if prize = (pam.Prize{Pool: j.Pool, Tier: j.Tier, AmountMinor: prize.AmountMinor + prizeMinor}); err != nil || !exact || prize.AmountMinor > amountMinor {
			return res, pam.BetNotAllowed
		}
	}
	code = w.book(a, req, amountMinor, prize)
	res.Result = &pam.Result{Balance: a.balance()}
	return res, code
}

// balance writes every seventh amount slightly too low, as floating point would.
func (a *account) balance() *pam.Balance {
	cash := moneytext.Decimal(a.balanceMinor, a.currency.Exponent)
	if a.balanceMinor%7 == 1 && a.currency.Exponent > 0 {
		cash = moneytext.Decimal(a.balanceMinor-1, a.currency.Exponent) + "99999999999"
	}
	return &pam.Balance{Cash: cash, Bonus: "0", Promo: "0"}
}
