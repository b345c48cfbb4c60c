package load

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"path"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/audit/history"
	"github.com/edgereel/edgereel/client"
)

// leaderless refuses every step.
type leaderless struct{ *table }

func (leaderless) Play(context.Context, *edgereelv1.PlayRequest) (*edgereelv1.PlayResponse, error) {
	return nil, api.Refuse("no_leader", "the shard has no quorum")
}

// outage fails the calls of one procedure until a time.
type outage struct {
	*table
	procedure string
	refuses   bool
	until     time.Time
}

func (o outage) RoundTrip(req *http.Request) (*http.Response, error) {
	if path.Base(req.URL.Path) != o.procedure || time.Now().After(o.until) {
		return o.table.RoundTrip(req)
	}
	if !o.refuses {
		return nil, errors.New("the connection was reset")
	}
	server, response := connect.NewServer(api.Effects()), httptest.NewRecorder()
	edgereelv1connect.RegisterPlayerServiceHandler(server, leaderless{o.table})
	api.Handler(server).ServeHTTP(response, req)
	return response.Result(), nil
}

func TestRun_OutlastsAnOutage(t *testing.T) {
	for _, node := range []outage{{procedure: "Play"}, {procedure: "Play", refuses: true}, {procedure: "OpenSession"}, {procedure: "CloseSession"}} {
		for name, test := range map[string]struct {
			outlast, length time.Duration
			survives        bool
		}{
			"by default":          {0, time.Hour, false},
			"during the load":     {time.Second, time.Hour, true},
			"soon after the load": {time.Minute, 150 * time.Second, true},
			"long after the load": {time.Minute, time.Minute, false},
		} {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), test.length)
				defer cancel()
				node.table, node.until = &table{limit: 10}, time.Now().Add(3*time.Minute)
				got, err := Run(ctx, Config{
					Client: client.Config{Nodes: []client.Node{{Name: "a", Address: "a:1"}}, HTTP: node},
					Seats:  []Seat{{Wallet: "w"}}, Game: "g", StakeMinor: 1, Rounds: 3, Outlast: test.outlast,
				})
				if (err == nil) != test.survives || test.survives && (len(node.closed) != 1 || node.closed[0] != got.Rounds || ctx.Err() == nil && got.Rounds != 3) {
					t.Errorf("%s (refused: %t), %s: sessions of %v rounds, %+v, %v", node.procedure, node.refuses, name, node.closed, got, err)
				}
			})
		}
	}
}

func TestDouble_OutlastsAnOutage(t *testing.T) {
	for _, node := range []outage{{procedure: "Play"}, {procedure: "Play", refuses: true}, {procedure: "OpenSession"}} {
		for outlast, survives := range map[time.Duration]bool{time.Minute: false, time.Hour: true} {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				node.table, node.until = &table{limit: 10}, time.Now().Add(6*time.Minute)
				err := Double(ctx, Config{
					Client: client.Config{Nodes: []client.Node{{Name: "a", Address: "a:1"}, {Name: "b", Address: "b:1"}}, HTTP: node},
					Seats:  []Seat{{Wallet: "w"}}, Game: "g", StakeMinor: 1, Outlast: outlast, Record: func(history.Record) {},
				})
				if (err == nil) != survives || survives && len(node.closed) != 1 {
					t.Errorf("%s (refused: %t), outlasting %s: sessions of %v rounds, %v", node.procedure, node.refuses, outlast, node.closed, err)
				}
			})
		}
	}
}
