package stakeengine

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

const (
	maxWarnings = 20
	maxURLBytes = 300
)

var (
	// assetURL matches the address of a file or a font service. Libraries also contain many links
	// to their documentation, which they never load.
	assetURL = regexp.MustCompile(`^https?://(use\.typekit\.net|[\w.:-]+/[^?#]*\.(m?js|css|json|wasm|woff2?|[ot]tf|png|jpe?g|webp|avif|gif|svg|mp[34]|ogg|wav|webm)($|\?)|fonts\.googleapis\.com/css2?\?)`)
	styleURL = regexp.MustCompile(`(?:url\(\s*["']?|@import\s*["'])([^"')\s]+)`)
	loadsRel = regexp.MustCompile(`(?i)stylesheet|icon|preload|manifest`)
	// outsideRoot matches a URL's site, or the slash of a path that leaves the front end's directory.
	outsideRoot = regexp.MustCompile(`^((https?:)?//[^/]+|/)`)
)

// findings is what the text of a front end's pages, scripts and styles reveals.
type findings struct {
	stakeEngine, webSDK, ownClient bool
	// unreachable has up to maxWarnings + 1 sites.
	unreachable []reference
}

type reference struct{ site, file, url string }

func scan(files []*zip.File) (*findings, error) {
	f := new(findings)
	scanners := map[string]func(string, []byte){".html": f.page, ".htm": f.page, ".js": f.script, ".mjs": f.script, ".css": f.style}
	for _, file := range files {
		scanner := scanners[strings.ToLower(path.Ext(file.Name))]
		if scanner == nil {
			continue
		}
		r, err := file.Open()
		if err != nil {
			return nil, err
		}
		text, err := io.ReadAll(r)
		if err := errors.Join(err, r.Close()); err != nil {
			return nil, err
		}
		// Minifiers keep strings and the names of properties.
		has := func(marker string) bool { return bytes.Contains(text, []byte(marker)) }
		f.stakeEngine = f.stakeEngine || has("rgs_url") || has("wallet/authenticate")
		f.webSDK = f.webSDK || has("wageredBetAmount")
		f.ownClient = f.ownClient || has("/edgereel.v1.")
		scanner(file.Name, text)
	}
	return f, nil
}

func (f *findings) page(file string, text []byte) {
	for tokens := html.NewTokenizer(bytes.NewReader(text)); tokens.Next() != html.ErrorToken; {
		tag, attributes := tokens.Token(), map[string]string{}
		if tag.Type != html.StartTagToken && tag.Type != html.SelfClosingTagToken {
			continue
		}
		for _, a := range tag.Attr {
			attributes[a.Key] = a.Val
		}
		f.loads(file, attributes["src"])
		switch {
		case tag.Data == "link" && loadsRel.MatchString(attributes["rel"]):
			f.loads(file, attributes["href"])
		case tag.Data == "script" && tokens.Next() == html.TextToken:
			f.script(file, tokens.Raw())
		case tag.Data == "style" && tokens.Next() == html.TextToken:
			f.style(file, tokens.Raw())
		}
	}
}

func (f *findings) style(file string, text []byte) {
	for _, match := range styleURL.FindAllSubmatch(text, -1) {
		f.loads(file, string(match[1]))
	}
}

// script finds the strings that are the URL of an asset.
func (f *findings) script(file string, text []byte) {
	isQuote := func(r rune) bool { return r == '"' || r == '\'' || r == '`' }
	for quoted := range bytes.FieldsFuncSeq(text, isQuote) {
		if len(quoted) <= maxURLBytes && assetURL.Match(quoted) {
			f.loads(file, string(quoted))
		}
	}
}

// loads records the first URL of each site, so that one site's many files do not hide another.
func (f *findings) loads(file, url string) {
	site := outsideRoot.FindString(url)
	if site != "" && len(f.unreachable) <= maxWarnings && !slices.ContainsFunc(f.unreachable, func(r reference) bool { return r.site == site }) {
		f.unreachable = append(f.unreachable, reference{site, file, url})
	}
}

func (f *findings) warnings() []string {
	if len(f.unreachable) == 0 {
		return nil
	}
	lines := []string{"Warning: nothing outside the front end will load. Bundle what the game needs, and use relative URLs. One example per site:"}
	for i, r := range f.unreachable {
		if i == maxWarnings {
			return append(lines, "  and more")
		}
		lines = append(lines, fmt.Sprintf("  %s: %.*q", r.file, maxURLBytes, r.url))
	}
	return lines
}
