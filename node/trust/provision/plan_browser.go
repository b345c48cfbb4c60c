package provision

import (
	"cmp"
	"net/url"

	"github.com/edgereel/edgereel/node/config"
)

// planBrowser holds the settings for browsers that all nodes of a plan share.
type planBrowser struct {
	GamesURL  string   `yaml:"games_url,omitempty"`
	Cert      string   `yaml:"cert,omitempty"`
	Key       string   `yaml:"key,omitempty"`
	OpenGames []string `yaml:"open_games,omitempty"`
}

// of returns a node's settings. A node that serves no browsers still launches games and
// supplies modules to edges.
func (b planBrowser) of(n planNode) config.Browser {
	browser := config.Browser{GamesURL: b.GamesURL, OpenGames: b.OpenGames, Address: n.BrowserListen}
	if u, err := url.Parse(n.Browser); err == nil && n.Browser != "" { // the node's validation reports an error
		browser.Address, browser.Cert, browser.Key = cmp.Or(n.BrowserListen, "0.0.0.0:"+cmp.Or(u.Port(), "443")), b.Cert, b.Key
	}
	return browser
}
