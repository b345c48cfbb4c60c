package node_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"net/http"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/api/token"
	"github.com/edgereel/edgereel/gamelogic/meter"
	"github.com/edgereel/edgereel/node/registry"
	"github.com/edgereel/edgereel/storage/blobs"
	"github.com/edgereel/edgereel/transport"
)

func TestEdge_GetsOnlyOpenModules(t *testing.T) {
	withPods(t, 1, func(t *testing.T, p *pods) {
		const open, closed = "harbor-lines", "ember-vault"
		for i := range 2 {
			p.configs[i].Browser.OpenGames = []string{open}
		}
		p.start(t, 0, 1)
		p.await(t, 1, http.StatusOK, "")
		isOpen := map[blobs.Digest]bool{}
		store := func(data []byte, forPlayers bool) registry.Digest {
			digest := sha256.Sum256(data)
			must(t, p.nodes[0].Blobs().Put(digest, int64(len(data)), bytes.NewReader(data)))
			isOpen[digest] = forPlayers
			return digest
		}
		for _, game := range []string{open, closed} {
			wasm, _ := rebuilt(t, game, "pushed")
			returns(t, "", p.nodes[0].Registry().Submit, registry.Op{Person: "Bob", Found: &registry.Found{Releases: []registry.Release{{
				Game: game, Version: "1.0.0", Studio: "reels", Kind: "wasm", Profile: "pure", MeterVersion: meter.Oldest, FuelPerStep: 1000, StakeMultipleMinor: 10,
				Module: store(wasm, game == open), ModuleBytes: int64(len(wasm)), ParSheet: store([]byte("the PAR sheet of "+game), false),
				Modes: []registry.Mode{{Name: "base", CostX100: 100, RTP: "0.96", MaxWinX: 100}},
			}}}})
		}
		<-time.After(5 * time.Second) // virtual time, in which the nodes install what they need

		edge := p.meshPeer(t, p.authority, transport.IssueConfig{Identity: nodeNamed(p.configs[2].Node)})
		bulk, err := transport.NewBulk(transport.BulkConfig{Mesh: edge.mesh})
		must(t, err)
		for digest, want := range isOpen {
			err := bulk.Fetch(t.Context(), p.configs[0].Node, digest, 0, func(int64, int64, []byte) error { return nil })
			if want && err != nil || !want && !errors.Is(err, transport.ErrNoBlob) {
				t.Errorf("a download of %s returned %v; the file is open: %t", digest, err, want)
			}
			if got := p.nodes[1].Blobs().Has(digest); got != want {
				t.Errorf("the edge stores %s: %t", digest, got)
			}
		}
		if modules := returns(t, "", p.nodes[1].Status, &edgereelv1.StatusRequest{}).GetModules(); len(modules) != 1 {
			t.Errorf("the edge reports the modules %v, want only the open one", modules)
		}

		acme, err := p.issuer(t, cluster1, 0).Operator("acme", []string{token.RoleOperator}, time.Hour)
		must(t, err)
		list := func(i int) *edgereelv1.ListGamesResponse {
			return returns(t, "", edgereelv1connect.NewPlayerServiceClient(p.publicClient(i, acme)).ListGames, &edgereelv1.ListGamesRequest{})
		}
		want, connected := list(0), list(1)
		must(t, p.nodes[0].Close())
		if alone := list(1); len(want.GetGames()[0].GetActions()) == 0 || !proto.Equal(connected, want) || !proto.Equal(alone, want) {
			t.Errorf("the edge lists %v, and without its voter %v; want %v", connected, alone, want)
		}
	})
}
