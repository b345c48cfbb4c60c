package dev

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestPreview_FrontEnd(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	dir := t.TempDir()
	write := func(content string) {
		if err := os.WriteFile(filepath.Join(dir, "index.html"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("first")
	ctx, stop := context.WithCancel(t.Context())
	printed, out := io.Pipe()
	go func() { out.CloseWithError(Preview(ctx, games.All()[0], FrontEnd{Path: dir}, nil, 0, out, io.Discard)) }()
	defer func() {
		stop()
		if _, err := io.Copy(io.Discard, printed); err != nil {
			t.Error(err)
		}
	}()
	var link string
	for lines := bufio.NewScanner(printed); !strings.HasPrefix(link, "http") && lines.Scan(); {
		link = strings.TrimSpace(lines.Text())
	}
	expect := func(url, want string) string {
		t.Helper()
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			t.Fatal(err)
		}
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		if body, err := io.ReadAll(res.Body); err != nil || !strings.Contains(string(body), want) {
			t.Errorf("%s returned %.200q, %v; want %q", url, body, err, want)
		}
		return res.Request.URL.Fragment
	}
	first := expect(link, "first")
	write("edited")
	if second := expect(link, "edited"); !strings.HasPrefix(first, "code=") || first == second {
		t.Errorf("the link led to the fragments %q and %q, want two launch codes", first, second)
	}
	origin, _, _ := strings.Cut(link, "/launch/")
	expect(origin+"/nodes.json", origin+"/nodes/")
	expect(origin+"/icon.svg", "<svg")
	expect(origin+"/console", "not found")
}
