package stakeengine

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/web/pages"
)

// releasedPage is the part of the adapter's page in which v0.4.0 to v0.7.0 start the adapter.
const releasedPage = `<script type="application/json" id="settings">{"page":"edgereel-game.html","modes":[],"webSDK":true,"preview":false}</script>
<script src="edgereel-adapter.js"></script>
`

func TestCurrentPage_RunsThisAdapter(t *testing.T) {
	script := string(must(pages.StakeEngineAdapter()))
	if found := regexp.MustCompile(`(?i)</script|<!--`).FindString(script); found != "" {
		t.Errorf("the adapter contains %q, so it cannot be inline", found)
	}
	for name, archive := range map[string][]byte{
		"released": pack("index.html", releasedPage, "edgereel-game.html", stakePage, "edgereel-adapter.js", "an earlier adapter"),
		"new":      must(load(t, pack("index.html", stakePage+"wageredBetAmount"), releasedTable(t))).Zip,
	} {
		page := unpack(must(CurrentPage(bytes.NewReader(archive), int64(len(archive)))), entryPage)
		if !strings.Contains(page, `"webSDK":true,"preview":false}</script>`+"\n<script>"+script+"</script>") || strings.Contains(page, adapterElement) {
			t.Errorf("%s: the page is %.500s", name, page)
		}
		if !must(IsAdapted(bytes.NewReader(archive), int64(len(archive)))) {
			t.Errorf("%s: the front end does not count as adapted", name)
		}
	}
}

func TestCurrentPage_LeavesOtherFrontEnds(t *testing.T) {
	for name, archive := range map[string][]byte{
		"plain":                pack("index.html", stakePage),
		"with the same script": pack("index.html", releasedPage, "edgereel-adapter.js", "the studio's own"),
		"with the same page":   pack("index.html", stakePage, "edgereel-game.html", stakePage),
	} {
		r := bytes.NewReader(archive)
		if must(CurrentPage(r, r.Size())) != nil || must(IsAdapted(r, r.Size())) {
			t.Errorf("%s: the front end counts as adapted", name)
		}
	}
	if _, err := IsAdapted(strings.NewReader("no zip"), 6); err == nil {
		t.Error("a file that is no zip has a verdict")
	}
}
