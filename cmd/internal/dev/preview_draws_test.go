package dev

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/gamelogic/roundscript"
	"github.com/edgereel/edgereel/games"
	"github.com/edgereel/edgereel/node"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/node/rounds/previewdraws"
	"github.com/edgereel/edgereel/testkit/tier"
)

func TestPreview_NoOtherNodePlaysChosenDraws(t *testing.T) {
	preview := config.Config{Cluster: "preview", Node: "a", Data: t.TempDir(), Addresses: config.Addresses{Public: address(1), Mesh: address(1), Admin: address(2)}}
	preview.Browser.Address, preview.Registry.Voters = address(3), []string{"a"}
	if err := previewdraws.CheckNode(&preview); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*config.Config){
		"another name":    func(c *config.Config) { c.Cluster = "prod" },
		"other voters":    func(c *config.Config) { c.Registry.Voters = []string{"a", "b", "c"} },
		"a peer":          func(c *config.Config) { c.Peers = []config.Peer{{Node: "b"}} },
		"joins a cluster": func(c *config.Config) { c.Registry.Join = true },
		"remote players":  func(c *config.Config) { c.Addresses.Public = ":1" },
		"remote browsers": func(c *config.Config) { c.Browser.Address = "0.0.0.0:3" },
		"remote peers":    func(c *config.Config) { c.Addresses.Mesh = "[::]:1" },
		"existing data":   func(c *config.Config) { c.Data = filepath.Dir(c.Data) },
	} {
		opts := node.Options{Config: preview, PreviewDraws: previewdraws.New(roundscript.Round{})} // without sockets
		change(&opts.Config)
		if _, err := node.New(t.Context(), opts); !errors.Is(err, previewdraws.ErrRealNode) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestPreview_RepeatsABonus(t *testing.T) {
	tier.CI(t)
	t.Parallel()
	game := games.All()[1]
	round, shown := recordBonus(t, game)
	ctx, stop := context.WithCancel(t.Context())
	printed, out := io.Pipe()
	go func() { out.CloseWithError(Preview(ctx, game, FrontEnd{}, &round, 0, out, io.Discard)) }()
	defer func() {
		stop()
		if _, err := io.Copy(io.Discard, printed); err != nil {
			t.Error(err)
		}
	}()
	var found []string
	for lines := bufio.NewScanner(printed); found == nil; {
		if !lines.Scan() {
			t.Fatal(lines.Err())
		}
		found = regexp.MustCompile(`\["(.+)"\]\), wallet: "(.+)", token: "(.+)"`).FindStringSubmatch(lines.Text())
	}
	origin, wallet, token := found[1], found[2], found[3]
	call := func(procedure string, request, response proto.Message) {
		t.Helper()
		url := origin + "/nodes/" + previewSite.node + "/edgereel.v1.PlayerService/" + procedure
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader(protojson.Format(request)))
		if err != nil {
			t.Fatal(err)
		}
		req.Header = http.Header{"Content-Type": {"application/json"}, "Authorization": {"Bearer " + token}}
		res, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		var body json.RawMessage
		if err := errors.Join(json.NewDecoder(res.Body).Decode(&body), protojson.Unmarshal(body, response)); err != nil {
			t.Fatalf("%s returned %s: %v", procedure, body, err)
		}
	}
	var opened edgereelv1.OpenSessionResponse
	call("OpenSession", &edgereelv1.OpenSessionRequest{Wallet: wallet, Game: game.ID, Key: "key"}, &opened)
	for i := range 2 * len(shown) {
		request := &edgereelv1.PlayRequest{Wallet: wallet, Session: opened.GetSession().GetSession(), Step: opened.GetSession().GetNextStep() + uint64(i), Action: 1}
		if i%len(shown) == 0 {
			request.Mode, request.StakeMinor = round.Mode, round.StakeMinor
		}
		var played edgereelv1.PlayResponse
		if call("Play", request, &played); string(played.GetPresentation()) != shown[i%len(shown)] {
			t.Fatalf("step %d shows %s, want %s", i+1, played.GetPresentation(), shown[i%len(shown)])
		}
	}
}

// recordBonus buys free spins, and returns the round and its presentations.
func recordBonus(t *testing.T, game games.Game) (round roundscript.Round, shown []string) {
	t.Helper()
	host, err := gamelogic.NewHost(t.Context(), gamelogic.HostConfig{Allow: [][32]byte{sha256.Sum256(game.Wasm)}})
	if err != nil {
		t.Fatal(err)
	}
	defer host.Close()
	m, err := host.Load(t.Context(), game.Wasm)
	if err != nil {
		t.Fatal(err)
	}
	round = roundscript.Round{Mode: "buy", StakeMinor: 10}
	st, stream := gamelogic.Step{Mode: round.Mode, StakeMinor: round.StakeMinor, Action: "spin"}, gamelogic.NewStream([32]byte{}, m.Digest(), 0)
	for len(shown) == 0 || len(st.State) > 0 {
		st.Draws = stream.Step()
		out, err := m.Play(t.Context(), st)
		if err != nil {
			t.Fatal(err)
		}
		round.Steps = append(round.Steps, roundscript.Step{Action: st.Action, Values: st.Draws.Values()})
		st.State, shown = out.State, append(shown, string(out.Presentation))
	}
	return round, shown
}
