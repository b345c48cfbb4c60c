package gateway

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"net/url"
	"slices"
	"time"

	"golang.org/x/text/language"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/wallet"
)

const (
	launchCodeTTL = time.Minute
	// A launched player's token lasts launchedTokenTTL, and can be renewed until launchTTL
	// has passed since the launch.
	launchedTokenTTL = 30 * time.Minute
	launchTTL        = 12 * time.Hour

	maxLobbyURLBytes = 1024
	maxLanguageBytes = 35
	// maxURLBytes limits both URLs together, so that the token fits into maxTokenBytes.
	maxURLBytes   = 1536
	maxTokenBytes = 4 << 10
)

// launches implements LaunchService and RoundLinkService.
type launches struct{ *Gateway }

func (l launches) Launch(ctx context.Context, req *edgereelv1.LaunchRequest) (*edgereelv1.LaunchResponse, error) {
	issuer, err := l.issuer()
	if err != nil {
		return nil, err
	}
	launch, err := parseLaunch(req)
	if err != nil {
		return nil, err
	}
	if err := l.cfg.Brands.CheckCurrency(ctx, admitted(ctx).principal.GetOperator(), req.GetCurrency()); err != nil {
		return nil, err
	}
	login := &edgereelv1.SetCasinoTokenRequest{Player: req.GetPlayer(), CasinoToken: req.GetCasinoToken(), Game: launch.Game}
	checked := &edgereelv1.CheckLaunchResponse{}
	check := func(id string) error {
		launch.Wallet = id
		return l.route(ctx, &edgereelv1.CheckLaunchRequest{Wallet: id, Game: launch.Game}, checked)
	}
	if launch.DemoCurrency != "" {
		admitted(ctx).principal.Game, admitted(ctx).principal.DemoCurrency = launch.Game, launch.DemoCurrency
		err = l.checkDemoWallet(ctx, req.GetDemoRegion(), check)
	} else if err = l.checkCasinoToken(ctx, login); err == nil {
		err = l.checkWallet(ctx, req, check)
	}
	if err != nil {
		return nil, err
	}
	if launch.DemoCurrency != "" {
		err = l.bindDemo(ctx, req.GetPlayer(), &launch)
	} else if _, err = l.linkWallet(ctx, req.GetPlayer(), launch.Wallet, anyReplica); err == nil {
		login.Wallet = launch.Wallet
		launch.SealedCasinoToken, err = l.storeCasinoToken(ctx, login)
	}
	if err != nil {
		return nil, err
	}
	if err := binary.Read(l.cfg.Rand, binary.BigEndian, &launch.Code); err != nil {
		return nil, fmt.Errorf("generate a launch code: %w", err)
	}
	by, now := ClaimsOf(ctx), l.cfg.Now().Truncate(time.Second) // tokens count whole seconds
	launch.Code, launch.EndsAtMS = max(launch.Code, 1), now.Add(launchTTL).UnixMilli()
	launch.BySubject, launch.ByNumber, launch.ByKeyID, launch.ByCluster = by.Subject, by.Generation, by.KeyID, by.Tenant() == token.TenantCluster
	if latestMS := checked.GetLatestCodeMs(); latestMS > now.Add(launchCodeTTL).UnixMilli() {
		launch.OrderMS = latestMS + 1
	}
	issuer.Now = func() time.Time { return now }
	code, err := issuer.Launched(by.Operator, launch, checked.GetTokenGeneration(), launchCodeTTL)
	if len(code) > maxTokenBytes {
		// This needs the URLs, the casino's token and several ids to be near their limits.
		l.cfg.Logger.WarnContext(ctx, "a launch code has no space for the casino's token, so its bets use the stored one; shorten lobby_url", "operator", by.Operator)
		launch.SealedCasinoToken = nil
		code, err = issuer.Launched(by.Operator, launch, checked.GetTokenGeneration(), launchCodeTTL)
	}
	if err != nil {
		return nil, fmt.Errorf("sign a launch code: %w", err)
	}
	return &edgereelv1.LaunchResponse{
		Url: l.cfg.PageURL(by.Operator, launch.Game, checked.GetModuleDigest()) + "#code=" + code, ExpiresAtMs: now.Add(launchCodeTTL).UnixMilli(),
	}, nil
}

func (l launches) issuer() (token.Issuer, error) {
	issuer := l.cfg.Keys.Issuer()
	switch {
	case issuer == nil:
		return token.Issuer{}, absent("sign tokens")
	case l.cfg.PageURL == nil:
		return token.Issuer{}, api.Refuse("no_games_url", "node %s does not know where games are served", l.cfg.Node)
	}
	return *issuer, nil
}

func parseLaunch(req *edgereelv1.LaunchRequest) (token.Launch, error) {
	launch := token.Launch{Game: req.GetGame(), LobbyURL: []byte(req.GetLobbyUrl()), CashierURL: []byte(req.GetCashierUrl())}
	switch {
	case req.GetMode() != "real" && !isDemoLaunch(req):
		return launch, invalid(`mode must be "real" or "demo"`)
	case launch.Game == "" || len(launch.Game) > 64:
		return launch, invalid("game must have 1 to 64 bytes")
	case len(launch.LobbyURL) > maxLobbyURLBytes:
		return launch, invalid("lobby_url may have at most %d bytes", maxLobbyURLBytes)
	case len(launch.LobbyURL)+len(launch.CashierURL) > maxURLBytes:
		return launch, invalid("lobby_url and cashier_url may have at most %d bytes together", maxURLBytes)
	case !isOptionalWebURL(req.GetCashierUrl()):
		return launch, invalid("cashier_url must be a complete http or https URL")
	}
	if !isOptionalWebURL(req.GetLobbyUrl()) {
		return launch, invalid("lobby_url must be a complete http or https URL")
	}
	tag, err := parseLanguage(req.GetLanguage())
	if launch.Language = tag; isDemoLaunch(req) {
		launch.DemoCurrency = req.GetCurrency()
	}
	return launch, err
}

func parseLanguage(text string) (string, error) {
	if len(text) > maxLanguageBytes {
		return "", invalid("language may have at most %d bytes", maxLanguageBytes)
	}
	tag, err := language.Raw.Parse(cmp.Or(text, "en"))
	if err != nil {
		return "", invalid("language %q is not a tag such as en or pt-BR", text)
	}
	return tag.String(), nil
}

func isOptionalWebURL(text string) bool {
	u, err := url.Parse(text)
	return text == "" || err == nil && u.Host != "" && (u.Scheme == "https" || u.Scheme == "http")
}

// checkWallet calls check with the player's wallet. It first tries this node's replica of the player
// directory. Only an erasure outdates an entry, and that closes the wallet first (PROTOCOL 52), so a
// wallet that passes the check is still the player's.
func (l launches) checkWallet(ctx context.Context, req *edgereelv1.LaunchRequest, check func(id string) error) error {
	if id := l.walletInReplica(ctx, req); id != "" {
		if err := check(id); err == nil || api.DetailOf(err).GetEffect() != edgereelv1.Effect_EFFECT_NOT_APPLIED {
			return err
		}
	}
	id, err := l.findWallet(ctx, req)
	if err != nil {
		return err
	}
	return check(id)
}

// walletInReplica returns "" if the directory's leader has to be asked.
func (l launches) walletInReplica(ctx context.Context, req *edgereelv1.LaunchRequest) (id string) {
	if req.GetCasinoToken() != "" || l.cfg.Directory == nil {
		return ""
	}
	lookup, shard, err := l.findEntry(ctx, req.GetPlayer(), req.GetCurrency())
	if err != nil {
		return ""
	}
	if replica := l.cfg.Replica(shard.ID); replica != nil {
		replica.View(func(sh *wallet.Shard) {
			if claimed, ok := sh.Claimed(lookup); ok && !claimed.IsZero() {
				id = claimed.String()
			}
		})
	}
	return id
}

func (l launches) findWallet(ctx context.Context, req *edgereelv1.LaunchRequest) (string, error) {
	if req.GetCasinoToken() != "" {
		return l.openSeamless(ctx, req)
	}
	player, currency := req.GetPlayer(), req.GetCurrency()
	if l.cfg.Directory == nil {
		return "", absent("the directory of players")
	}
	if err := checkPlayer(player); err != nil {
		return "", err
	}
	_, shard, err := l.findEntry(ctx, player, currency)
	if err != nil {
		return "", err
	}
	found := &edgereelv1.ClaimResponse{}
	err = l.routeTo(ctx, shard, &edgereelv1.ClaimRequest{Player: player, Currency: currency}, found)
	if err == nil && found.GetWallet() == "" {
		err = api.RefuseWithHint("unknown_wallet", "Open the player's wallet first, or launch a demo.", "player %q has no wallet in %s", player, currency)
	}
	return found.GetWallet(), err
}

func (l launches) Redeem(ctx context.Context, req *edgereelv1.RedeemRequest) (*edgereelv1.RedeemResponse, error) {
	if n := len(req.GetKey()); n < 16 || n > 64 {
		return nil, invalid("key must have 16 to 64 random bytes")
	}
	access, err := l.grantAccess(ctx, req.GetKey())
	return &edgereelv1.RedeemResponse{Access: access}, err
}

func (l launches) Renew(ctx context.Context, _ *edgereelv1.RenewRequest) (*edgereelv1.RenewResponse, error) {
	access, err := l.grantAccess(ctx, "")
	return &edgereelv1.RenewResponse{Access: access}, err
}

// grantAccess exchanges the caller's launch code or token for a new token.
func (l launches) grantAccess(ctx context.Context, key string) (*edgereelv1.GameAccess, error) {
	claims, now := ClaimsOf(ctx), l.cfg.Now()
	switch {
	case claims.Launch == nil:
		return nil, invalid("the token does not come from a launch")
	case l.cfg.Keys.Revoked(claims.Launch.Launcher(claims.Operator)):
		return nil, api.Refuse("token_revoked", "an administrator has revoked the token that launched this game")
	case now.Sub(claims.Expires).Milliseconds() >= wallet.RedeemRetryMS, now.UnixMilli() >= claims.Launch.EndsAtMS:
		return nil, tokenError(token.ErrExpired)
	}
	issuer, err := l.issuer()
	if err != nil {
		return nil, err
	}
	launch, checked := *claims.Launch, &edgereelv1.CheckLaunchResponse{}
	check := &edgereelv1.CheckLaunchRequest{
		Wallet: launch.Wallet, Game: launch.Game, Code: launch.Code, CodeExpiresAtMs: max(claims.Expires.UnixMilli(), launch.OrderMS), Key: key,
	}
	if err := l.route(ctx, check, checked); err != nil {
		return nil, err
	}
	if err := l.checkDemoOwner(ctx, &launch); err != nil {
		return nil, err
	}
	start := now.Truncate(time.Second)
	ttl := min(launchedTokenTTL, time.UnixMilli(launch.EndsAtMS).Sub(start))
	launch.Code, launch.OrderMS = 0, 0
	issuer.Now = func() time.Time { return start }
	text, err := issuer.Launched(claims.Operator, launch, claims.Generation, ttl)
	if err != nil {
		return nil, fmt.Errorf("sign a player token: %w", err)
	}
	revision := ""
	if l.cfg.Revision != nil {
		revision = l.cfg.Revision(launch.Game, checked.GetModuleDigest())
	}
	return &edgereelv1.GameAccess{
		Token: text, ExpiresInMs: start.Add(ttl).UnixMilli() - now.UnixMilli(), EndsInMs: launch.EndsAtMS - now.UnixMilli(),
		Wallet: launch.Wallet, Game: launch.Game, Language: launch.Language, LobbyUrl: string(launch.LobbyURL), Demo: launch.DemoCurrency != "",
		PageUrl: l.cfg.PageURL(claims.Operator, launch.Game, checked.GetModuleDigest()), ModuleDigest: checked.GetModuleDigest(),
		CashierUrl: string(launch.CashierURL), Revision: revision,
	}, nil
}

// hideOtherGames removes from w what a token that is bound to one game must not see.
func hideOtherGames(by *edgereelv1.Principal, w *edgereelv1.Wallet) {
	game := by.GetGame()
	if game == "" || w == nil {
		return
	}
	w.Sessions = slices.DeleteFunc(w.Sessions, func(s *edgereelv1.Session) bool { return s.GetGame() != game })
	isOther := func(f *edgereelv1.FreeRounds) bool { return !slices.Contains(f.GetGames(), game) }
	w.FreeRounds, w.EndedFreeRounds = slices.DeleteFunc(w.FreeRounds, isOther), slices.DeleteFunc(w.EndedFreeRounds, isOther)
	for _, grant := range slices.Concat(w.GetFreeRounds(), w.GetEndedFreeRounds()) {
		grant.Games = []string{game}
	}
}
