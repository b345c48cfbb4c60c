package config

import (
	"fmt"
	"regexp"
	"strings"
)

// Browser configures the listener for browsers. It serves the play page, the console
// and the API over HTTPS, and the play stream over WebTransport.
type Browser struct {
	// Address is the host:port to listen on, for both TCP and UDP. If it is empty, the
	// node serves no pages.
	Address string `koanf:"address" yaml:"address,omitempty"`
	// Cert is the path of a certificate chain that browsers trust, and Key is the path
	// of its private key.
	Cert string `koanf:"cert" yaml:"cert,omitempty"`
	Key  string `koanf:"key" yaml:"key,omitempty"`
	// OpenGames lists the games whose modules any player may download to verify a
	// round; `*` means all games. A module reveals all of a game's maths, so get the
	// studio's consent first.
	OpenGames []string `koanf:"open_games" yaml:"open_games,flow,omitempty"`
	// GamesURL is the origin of launch URLs, such as `https://*.games.example`. A `*`
	// stands for the studio's name and isolates studios from each other. The name must lead
	// to the browser address of any live node. Set the same value on every node.
	GamesURL string `koanf:"games_url" yaml:"games_url,omitempty"`
}

// gamesOrigin allows plain HTTP only behind a proxy on the browser's own machine.
var gamesOrigin = regexp.MustCompile(`^(https://(\*\.)?[a-z0-9][a-z0-9.-]*|http://(127\.0\.0\.1|(\*\.)?([a-z0-9-]+\.)*localhost))(:[1-9][0-9]{0,4})?$`)

// IsGamesHost reports whether a host, with its port unless that is 443, belongs to GamesURL.
func (b Browser) IsGamesHost(host string) bool {
	_, pattern, set := strings.Cut(b.GamesURL, "://")
	domain, wildcard := strings.CutPrefix(pattern, "*")
	return set && (host == pattern || wildcard && strings.HasSuffix(host, domain))
}

func (c Config) validateBrowser(v *checks) {
	for i, p := range c.Peers {
		plain := origin.MatchString(p.Browser) && strings.HasPrefix(p.Browser, "https://") && !strings.Contains(p.Browser, "*") && !strings.HasSuffix(p.Browser, ":443")
		v.want(p.Browser == "" || plain, fmt.Sprintf("peers[%d].browser", i),
			"%q is not an origin such as https://eu.play.example: use lower case, no path, and omit port 443", p.Browser)
		v.want(!c.Browser.IsGamesHost(strings.TrimPrefix(p.Browser, "https://")), "browser.games_url",
			"includes %s, which serves the console; studios' code needs an origin of its own", p.Browser)
	}
	b := c.Browser
	v.want(b.GamesURL == "" || gamesOrigin.MatchString(b.GamesURL) && !strings.HasSuffix(b.GamesURL, ":443") && !strings.HasSuffix(b.GamesURL, ":80"), "browser.games_url",
		"%q is not an origin such as https://*.games.example: use lower case, no path, and omit the default port", b.GamesURL)
	if b.Address == "" {
		v.want(b.Cert == "" && b.Key == "", "browser.address", "is missing; set it to host:port, or remove browser.cert and browser.key")
		return
	}
	v.address("browser.address", b.Address)
	a := c.Addresses
	v.want(b.Address != a.Public && b.Address != a.Mesh && b.Address != a.Admin, "browser.address", "is already used under addresses; browsers need a port of their own")
	v.want(b.Cert != "" && b.Key != "", "browser.cert", "and browser.key are both needed with browser.address")
	v.want(c.Self().Browser != "", "peers", "has no browser URL for %s; add `browser: https://HOST` to its entry", c.Node)
}
