package wallet

import (
	"fmt"
	"slices"
)

// versionPromotions is the first ledger version with free rounds and chargebacks.
const versionPromotions = 6

// Refusal codes of free rounds.
const (
	CodeNoFreeRounds  Code = "no_free_rounds"
	CodeUnknownGrant  Code = "unknown_grant"
	CodeTooManyGrants Code = "too_many_grants"
)

// Limits of grants. Changing one requires a new Version.
const (
	// maxGrants limits a wallet's grants that are active or have an open round.
	maxGrants = 16
	// retainedGrants is the number of other grants that a wallet keeps when it gets a new one.
	retainedGrants = 4
	maxGrantGames  = 32
	maxGrantRounds = 10_000
	maxGrantDays   = 366
)

// GrantTerms are the conditions of a grant of free rounds.
type GrantTerms struct {
	// GrantID is the idempotency key within the wallet.
	GrantID     string
	Games       []string
	StakeMinor  int64
	Rounds      uint32
	ExpiresAtMS int64
	// MaxWinMinor limits the total win of the rounds, unless it is 0.
	MaxWinMinor int64
}

// GrantState says whether a grant can be played, or why not.
type GrantState string

// States of a grant. They appear in the API.
const (
	GrantActive    GrantState = "active"
	GrantUsed      GrantState = "used"
	GrantMaxWin    GrantState = "max_win"
	GrantCancelled GrantState = "cancelled"
	GrantExpired   GrantState = "expired"
)

// GrantView is a grant of a View.
type GrantView struct {
	GrantTerms
	State        GrantState
	RoundsPlayed uint32
	// RoundsLeft is 0 unless the grant is active.
	RoundsLeft uint32
	// WonMinor includes the wins of open rounds.
	WonMinor int64
}

type grant struct {
	GrantTerms
	played    uint32
	won       exact
	cancelled bool
}

func (g *grant) state(nowMS int64) GrantState {
	switch {
	case g.played == g.Rounds:
		return GrantUsed
	case g.MaxWinMinor != 0 && g.won.minor == g.MaxWinMinor:
		return GrantMaxWin
	case g.cancelled:
		return GrantCancelled
	case nowMS >= g.ExpiresAtMS:
		return GrantExpired
	}
	return GrantActive
}

func (g *grant) roundsLeft(nowMS int64) uint32 {
	if g.state(nowMS) != GrantActive {
		return 0
	}
	return g.Rounds - g.played
}

// grants is a wallet's grants, oldest first.
type grants []grant

func (list grants) find(id string) *grant {
	if i := slices.IndexFunc(list, func(g grant) bool { return g.GrantID == id }); i >= 0 {
		return &list[i]
	}
	return nil
}

// grantsOf returns a copy of a wallet's grants. They stay packed in the wallet, so that a paid
// round does not decode them.
func (s *Shard) grantsOf(a *account) grants {
	list, err := unpackGrants(a.packedGrants, s.names.list)
	if err != nil {
		panic(fmt.Sprintf("grants of wallet %s: %v", a.id, err)) // Restore has validated them
	}
	return list
}

func (s *Shard) setGrants(a *account, list grants) {
	w := &writer{}
	for _, g := range list {
		w.string(g.GrantID)
		w.uint(uint64(len(g.Games)))
		for _, game := range g.Games {
			w.uint(s.names.number(game))
		}
		w.int(g.StakeMinor)
		w.uint(uint64(g.Rounds))
		w.int(g.ExpiresAtMS)
		w.int(g.MaxWinMinor)
		w.uint(uint64(g.played))
		w.int(g.won.minor)
		w.fraction(g.won.fraction)
		w.bool(g.cancelled)
	}
	a.packedGrants = w.b
}

func unpackGrants(b []byte, names []string) (list grants, err error) {
	r := reader{b: b}
	for r.more() {
		var g grant
		g.GrantID = r.string()
		for range r.items() {
			g.Games = append(g.Games, r.name(names))
		}
		g.StakeMinor, g.Rounds, g.ExpiresAtMS, g.MaxWinMinor = r.int(), r.uint32(), r.int(), r.int()
		g.played, g.won, g.cancelled = r.uint32(), exact{r.int(), r.fraction()}, r.bool()
		list = append(list, g)
	}
	return list, r.done()
}

// checkGrants validates the grants of a wallet in a snapshot.
func (s *Shard) checkGrants(a *account) error {
	list, err := unpackGrants(a.packedGrants, s.names.list)
	if err != nil {
		return err
	}
	if len(list) != 0 && s.version < versionPromotions {
		return fmt.Errorf("ledger version %d has no grants", s.version)
	}
	for _, ses := range a.sessions {
		if r := ses.round; r != nil && r.grantID != "" && list.find(r.grantID) == nil {
			return fmt.Errorf("the grant of round %d is missing", r.number)
		}
	}
	return nil
}

func (s *Shard) grantViews(a *account) (views []GrantView) {
	for _, g := range s.grantsOf(a) {
		views = append(views, GrantView{
			GrantTerms: g.GrantTerms, State: g.state(s.nowMS), RoundsPlayed: g.played, RoundsLeft: g.roundsLeft(s.nowMS), WonMinor: g.won.minor,
		})
	}
	return views
}
