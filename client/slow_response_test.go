package client_test

import (
	"context"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/internal/wait"
)

// narrowWire delivers ten bytes of each response a second, and hangs after hangAt bytes.
type narrowWire struct {
	*wire

	hangAt   int
	requests atomic.Int64
}

func (w *narrowWire) RoundTrip(request *http.Request) (*http.Response, error) {
	request.Header.Del("Accept-Encoding")
	request.Header.Del("Connect-Accept-Encoding")
	response, err := w.wire.RoundTrip(request)
	if err == nil && response.StatusCode == http.StatusOK {
		w.requests.Add(1)
		response.Body = &narrowBody{response.Body, request.Context(), w.hangAt}
	}
	return response, err
}

type narrowBody struct {
	io.ReadCloser

	ctx  context.Context
	left int
}

func (b *narrowBody) Read(p []byte) (int, error) {
	if b.left--; b.left == 0 {
		<-b.ctx.Done()
	}
	if !wait.For(b.ctx, 100*time.Millisecond) {
		return 0, b.ctx.Err()
	}
	return b.ReadCloser.Read(p[:min(len(p), 1)])
}

// verbose has responses that take a minute on a narrowWire.
type verbose struct {
	edgereelv1connect.UnimplementedAuditServiceHandler
	edgereelv1connect.UnimplementedPlayerServiceHandler
}

var minuteOfText = strings.Repeat("a", 600)

func (verbose) GetWallet(context.Context, *edgereelv1.GetWalletRequest) (*edgereelv1.GetWalletResponse, error) {
	return &edgereelv1.GetWalletResponse{Position: &edgereelv1.Position{Node: minuteOfText}}, nil
}

func (verbose) ReadJournal(_ context.Context, _ *edgereelv1.ReadJournalRequest, stream edgereelv1connect.AuditServiceReadJournalServerStream) error {
	return stream.Send(&edgereelv1.ReadJournalResponse{Entries: []*edgereelv1.JournalEntry{{Input: []byte(minuteOfText)}}})
}

func TestRead_FailsOnlyIfItsResponseStalls(t *testing.T) {
	reads := map[string]func(context.Context, *client.Client) error{
		"a call": func(ctx context.Context, c *client.Client) error {
			_, err := c.Player("token", "wallet").GetWallet(ctx, false)
			return err
		},
		"a stream": func(ctx context.Context, c *client.Client) error {
			n, err := c.Node("eu", "token")
			if err != nil {
				return err
			}
			return n.ReadJournal(ctx, 1, 1, 0, func(*edgereelv1.JournalEntry) error { return nil })
		},
	}
	for name, read := range reads {
		for _, tc := range []struct {
			hangAt               int
			timeout, failsWithin time.Duration
		}{
			{timeout: time.Hour},
			{timeout: 30 * time.Second, failsWithin: 30 * time.Second},
			{hangAt: 5, timeout: time.Hour, failsWithin: 30 * time.Second},
		} {
			synctest.Test(t, func(t *testing.T) {
				server := connect.NewServer(api.Effects())
				edgereelv1connect.RegisterAuditServiceHandler(server, verbose{})
				edgereelv1connect.RegisterPlayerServiceHandler(server, verbose{})
				w := &narrowWire{wire: &wire{handlers: map[string]http.Handler{}, rtt: rtts()}, hangAt: tc.hangAt}
				for _, n := range regions {
					w.handlers[n.Address] = api.Handler(server)
				}
				c, err := client.New(t.Context(), client.Config{Nodes: regions, HTTP: w})
				if err != nil {
					t.Fatal(err)
				}
				defer c.Close()
				ctx, cancel := context.WithTimeout(t.Context(), tc.timeout)
				defer cancel()
				began := time.Now()
				err = read(ctx, c)
				ok := err == nil && w.requests.Load() == 1
				if tc.failsWithin > 0 {
					ok = err != nil && time.Since(began) <= tc.failsWithin
				}
				if !ok {
					t.Errorf("%s, %+v: %v after %s and %d requests", name, tc, err, time.Since(began), w.requests.Load())
				}
			})
		}
	}
}
