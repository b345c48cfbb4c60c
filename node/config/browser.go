package config

import (
	"fmt"
	"strings"
)

// Browser gives a node an address for browsers. It serves the play page, the console and
// the API over HTTPS, and the play stream over WebTransport.
type Browser struct {
	// Address is host:port, on TCP and UDP. Without it the node serves no pages.
	Address string `koanf:"address" yaml:"address,omitempty"`
	// Cert is the file of a certificate chain that browsers trust, Key that of its private key.
	Cert string `koanf:"cert" yaml:"cert,omitempty"`
	Key  string `koanf:"key" yaml:"key,omitempty"`
	// OpenGames are the games whose modules every player may download to verify a round;
	// `*` is all. A module shows a game's whole maths, so ask its studio.
	OpenGames []string `koanf:"open_games" yaml:"open_games,flow,omitempty"`
}

func (c Config) validateBrowser(v *checks) {
	for i, p := range c.Peers {
		plain := origin.MatchString(p.Browser) && strings.HasPrefix(p.Browser, "https://") && !strings.Contains(p.Browser, "*") && !strings.HasSuffix(p.Browser, ":443")
		v.want(p.Browser == "" || plain, fmt.Sprintf("peers[%d].browser", i),
			"%q is not an origin such as https://eu.play.example: lower case, no path, and no port where it is 443", p.Browser)
	}
	b := c.Browser
	if b.Address == "" {
		v.want(b.Cert == "" && b.Key == "", "browser.address", "is missing; name host:port, or leave browser.cert and browser.key out")
		return
	}
	v.address("browser.address", b.Address)
	a := c.Addresses
	v.want(b.Address != a.Public && b.Address != a.Mesh && b.Address != a.Admin, "browser.address", "is also one of addresses; browsers need a port of their own")
	v.want(b.Cert != "" && b.Key != "", "browser.cert", "and browser.key are both needed with browser.address")
	v.want(c.Self().Browser != "", "peers", "does not say where browsers reach %s; add `browser: https://HOST` to its entry", c.Node)
}
