package config

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"time"
)

// SeamlessWallet tells a voter how to call the wallet server of an operator that keeps its
// players' balances. It is not replicated. Only a takeover restores it, and no backup has the key.
type SeamlessWallet struct {
	// Operator is the id of an operator that was created as seamless.
	Operator string `json:"operator" koanf:"operator" yaml:"operator"`
	// URL precedes /players in every path. It must use https, unless its host is a loopback address.
	URL string `json:"url" koanf:"url" yaml:"url"`
	// KeyFile is the path of the bearer key. A reload reads it again.
	KeyFile string `json:"key_file" koanf:"key_file" yaml:"key_file"`
	// CAFile is the path of the CAs that may sign the server's certificate. The default is the system's.
	CAFile string `json:"ca_file,omitempty" koanf:"ca_file" yaml:"ca_file,omitempty"`
	// Provider is the name by which the casino knows this cluster. The default is "edgereel".
	Provider string `json:"provider,omitempty" koanf:"provider" yaml:"provider,omitempty"`
	// TimeoutMS limits one call. A bet that takes longer is cancelled. The default is 2,000, and
	// the maximum 4,000.
	TimeoutMS int64 `json:"timeout_ms,omitempty" koanf:"timeout_ms" yaml:"timeout_ms,omitempty"`
	// MaxPending is how many of the operator's players may wait for the wallet on this voter, and
	// how many outboxes it delivers at once. The default is 256.
	MaxPending int `json:"max_pending,omitempty" koanf:"max_pending" yaml:"max_pending,omitempty"`
	// RepeatCancelSeconds is how long a cancellation that finds no bet is repeated, in case the bet
	// arrives late. The default is a day.
	RepeatCancelSeconds int64 `json:"repeat_cancel_seconds,omitempty" koanf:"repeat_cancel_seconds" yaml:"repeat_cancel_seconds,omitempty"`
	// PromoTypes sends new free rounds as PROMOWITHDRAW, PROMODEPOSIT and PROMOCANCEL, as Valkyrie
	// does.
	PromoTypes bool `json:"promo_types,omitempty" koanf:"promo_types" yaml:"promo_types,omitempty"`
}

// DefaultWalletTimeout limits a call to a wallet server.
const DefaultWalletTimeout = 2 * time.Second

const (
	// maxWalletTimeoutMS is less than the time for which a node waits for a shard's leader.
	maxWalletTimeoutMS     = 4000
	maxRepeatCancelSeconds = 366 * 24 * 60 * 60
)

// Timeout returns TimeoutMS or its default.
func (w SeamlessWallet) Timeout() time.Duration {
	return cmp.Or(time.Duration(w.TimeoutMS)*time.Millisecond, DefaultWalletTimeout)
}

// Pending returns MaxPending or its default.
func (w SeamlessWallet) Pending() int { return cmp.Or(w.MaxPending, 256) }

// RepeatCancel returns RepeatCancelSeconds or its default.
func (w SeamlessWallet) RepeatCancel() time.Duration {
	return cmp.Or(time.Duration(w.RepeatCancelSeconds)*time.Second, 24*time.Hour)
}

// CheckWalletURL returns an error unless text is an https URL, or an http URL of this host.
func CheckWalletURL(text string) error {
	u, err := url.Parse(text)
	if err != nil || u.Hostname() == "" || u.User != nil || strings.ContainsAny(text, "?#") {
		return errors.New("must be a URL such as https://wallet.casino.example/pam, without a password or a query")
	}
	if !isEncryptedOrLocal(u) {
		return errors.New("must start with https://, unless the host is a loopback address")
	}
	return nil
}

// isEncryptedOrLocal reports whether a secret may be sent to u.
func isEncryptedOrLocal(u *url.URL) bool {
	address, _ := netip.ParseAddr(u.Hostname()) // a name is no loopback address
	isLocal := u.Hostname() == "localhost" || address.IsLoopback()
	return u.Scheme == "https" || u.Scheme == "http" && isLocal
}

func validateSeamlessWallets(v *checks, list []SeamlessWallet) {
	for i, w := range list {
		key := fmt.Sprintf("seamless_wallets[%d].", i)
		twice := slices.ContainsFunc(list[:i], func(other SeamlessWallet) bool { return other.Operator == w.Operator })
		v.want(w.Operator != "" && !twice, key+"operator", "is missing or listed twice")
		if err := CheckWalletURL(w.URL); err != nil {
			v.want(false, key+"url", "%v", err)
		}
		v.want(w.KeyFile != "", key+"key_file", "is missing; set it to a file with the wallet's bearer key")
		v.want(w.TimeoutMS >= 0 && w.TimeoutMS <= maxWalletTimeoutMS, key+"timeout_ms", "must be 1 to %d", maxWalletTimeoutMS)
		v.want(w.MaxPending >= 0, key+"max_pending", "must not be negative")
		v.want(w.RepeatCancelSeconds >= 0 && w.RepeatCancelSeconds <= maxRepeatCancelSeconds, key+"repeat_cancel_seconds", "must be 1 to %d", maxRepeatCancelSeconds)
	}
}
