package token

import (
	"slices"
	"time"
)

// roleLaunched marks a launch code or a launched player's token, and grants nothing by itself.
// Valid tokens are signed with it, so it cannot change.
const roleLaunched = "launched"

// Launch describes a player's visit to one game. It does not contain the player's ID,
// because a studio's front end can read it.
type Launch struct {
	Wallet   string `json:"wallet"`
	Game     string `json:"game"`
	Language string `json:"language"`
	// LobbyURL is stored as bytes, because JSON escapes could make it six times as long.
	LobbyURL []byte `json:"lobby,omitempty"`
	// CashierURL is where the player can deposit.
	CashierURL []byte `json:"cashier,omitempty"`
	// SealedCasinoToken becomes [Claims.SealedCasinoToken].
	SealedCasinoToken []byte `json:"casino,omitempty"`
	// DemoCurrency is set if Wallet holds play money.
	DemoCurrency string `json:"demo,omitempty"`
	// OwnerWallet is a real wallet of a demo's player, if they have one. The demo is not renewed
	// once that wallet's tokens of OwnerGeneration are revoked.
	OwnerWallet     string `json:"owner,omitempty"`
	OwnerGeneration uint64 `json:"owner_generation,omitempty"`
	// Code is the random number of a launch code. It is 0 in a player's token.
	Code uint64 `json:"code,string,omitempty"`
	// OrderMS replaces the code's expiry in the ledger, which orders a wallet's codes by it. It is
	// set only if an earlier code expires later, because the clocks were set back.
	OrderMS int64 `json:"order,string,omitempty"`
	// EndsAtMS is the time beyond which no token is renewed.
	EndsAtMS int64 `json:"ends,string"`
	// These identify the operator's token that launched the game.
	BySubject string `json:"by,omitempty"`
	ByNumber  uint64 `json:"by_number,omitempty"`
	ByKeyID   string `json:"by_key"`
	ByCluster bool   `json:"by_cluster,omitempty"`
}

// Launched issues a launch code if launch.Code is set, and otherwise a player's token that is
// bound to the game. See [Claims.Generation] for generation.
func (i Issuer) Launched(operator string, launch Launch, generation uint64, ttl time.Duration) (string, error) {
	return i.issue(privateClaims{Operator: operator, Roles: []string{roleLaunched}, Generation: generation, Launch: &launch}, ttl)
}

// Launcher returns the claims that decide whether the token that launched the game has been
// revoked.
func (l *Launch) Launcher(operator string) *Claims {
	claims := (&issuedBy{Subject: l.BySubject, Number: l.ByNumber, Cluster: l.ByCluster}).claims(operator)
	claims.KeyID = l.ByKeyID
	return claims
}

// addTo sets the role and the wallet, which also stands in for the player's ID. It does
// nothing if l is nil.
func (l *Launch) addTo(claims *Claims) error {
	if l == nil {
		return nil
	}
	if !slices.Equal(claims.Roles, []string{roleLaunched}) || l.Wallet == "" || l.Game == "" {
		return ErrMalformed
	}
	claims.Launch, claims.Player, claims.Wallet, claims.Roles = l, l.Wallet, l.Wallet, []string{RolePlayer}
	claims.SealedCasinoToken = l.SealedCasinoToken
	if l.Code != 0 {
		claims.Roles = []string{RoleLaunch}
	}
	return nil
}
