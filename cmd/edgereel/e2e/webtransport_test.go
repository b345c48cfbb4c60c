//go:build linux

package e2e

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
	"github.com/quic-go/webtransport-go"
	"google.golang.org/protobuf/proto"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/node/config"
	"github.com/edgereel/edgereel/testkit/tier"
	"github.com/edgereel/edgereel/transport"
	playstream "github.com/edgereel/edgereel/transport/play"
)

// TestLong_WebTransport logs what browsers cost one node. A missed goal does not fail it.
func TestLong_WebTransport(t *testing.T) {
	tier.Long(t)
	c, b := startCluster(t, t.TempDir()), &webBench{t: t}
	roots, err := c.file.Roots()
	b.must(err)
	b.trust = &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: roots}
	b.node, err = config.Load(filepath.Join(c.dir, "nodes", c.file.Nodes[0].Node, "node.yaml"))
	b.must(err)
	operator := b.overHTTP(c.file.OperatorToken)
	for i := range 32 {
		name, opened, issued := fmt.Sprint("web-", i), &edgereelv1.OpenWalletResponse{}, &edgereelv1.IssuePlayerTokenResponse{}
		b.must(operator.call(edgereelv1connect.OperatorServiceOpenWalletProcedure, &edgereelv1.OpenWalletRequest{Player: name, Currency: "EUR", HomeRegion: b.node.Region}, opened))
		id := opened.GetWallet().GetWallet()
		b.must(operator.call(edgereelv1connect.OperatorServiceIssuePlayerTokenProcedure, &edgereelv1.IssuePlayerTokenRequest{Player: name, Wallet: id, TtlSeconds: 600}, issued))
		b.wallets, b.tokens = append(b.wallets, id), append(b.tokens, issued.GetToken())
	}
	b.compare()
	b.idle()
}

// webBench is one node and its players.
type webBench struct {
	t               *testing.T
	node            config.Config
	trust           *tls.Config
	wallets, tokens []string
}

func (b *webBench) must(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

// compare has each player read his balance over a connection of his own, by both ways in turns.
func (b *webBench) compare() {
	var ways [2][]webWay
	for _, token := range b.tokens {
		ways[0], ways[1] = append(ways[0], b.overStream(token)), append(ways[1], b.overHTTP(token))
	}
	for _, stale := range []bool{true, false} {
		var requests, seconds [2]float64
		for turn := range 6 {
			before := b.metrics()["process_cpu_seconds_total"]
			requests[turn%2] += b.load(ways[turn%2], stale)
			seconds[turn%2] += b.metrics()["process_cpu_seconds_total"] - before
		}
		stream, plain := requests[0]/seconds[0], requests[1]/seconds[1]
		b.t.Logf("GetWallet (stale: %t) a CPU second: %.0f over WebTransport, %.0f over HTTP/3: %.2f x (goal 1.5)", stale, stream, plain, stream/plain)
	}
}

// load makes requests for a second, within a token's rate, and counts them.
func (b *webBench) load(ways []webWay, stale bool) float64 {
	var work sync.WaitGroup
	var count atomic.Int64
	errs, began := make([]error, len(ways)), time.Now()
	for i, way := range ways {
		work.Go(func() {
			for n := 0; n < config.DefaultRatePerSecond && errs[i] == nil && time.Since(began) < time.Second; n++ {
				errs[i] = way.balance(b.wallets[i], stale)
				count.Add(1)
			}
		})
	}
	work.Wait()
	b.must(errors.Join(errs...))
	return float64(count.Load())
}

func (b *webBench) idle() {
	const sessions = 990 // with those of compare, below the bound for one address
	before := b.collected()
	var first webWay
	for i := range sessions {
		way := b.overStream(b.tokens[i%len(b.tokens)])
		b.must(way.balance(b.wallets[i%len(b.tokens)], true))
		if i == 0 {
			first = way
		}
	}
	after := b.collected()
	b.must(first.balance(b.wallets[0], true)) // even the oldest is still there
	each := func(name string) float64 { return (after[name] - before[name]) / sessions }
	heap, stacks, resident := each("go_memstats_heap_alloc_bytes"), each("go_memstats_stack_inuse_bytes"), each("process_resident_memory_bytes")
	b.t.Logf("an idle player: %.1f KiB of heap, %.1f KiB of stack in %.1f goroutines: %.0f players a GiB (goal 14,000)",
		heap/1024, stacks/1024, each("go_goroutines"), 1<<30/(heap+stacks))
	b.t.Logf("resident, with the collector's room: %.1f KiB, %.0f players a GiB", resident/1024, 1<<30/resident)
}

// collected gives the metrics at the lowest heap between the second and the third collection
// from now. Asking for them makes the garbage.
func (b *webBench) collected() map[string]float64 {
	const cycles, heap = "go_gc_duration_seconds_count", "go_memstats_heap_alloc_bytes"
	var least map[string]float64
	now := b.metrics()
	for second := now[cycles] + 2; least == nil || now[cycles] <= second && now[heap] < least[heap]+32<<20; now = b.metrics() {
		if now[cycles] >= second && (least == nil || now[heap] < least[heap]) {
			least = now
		}
	}
	return least
}

func (b *webBench) metrics() map[string]float64 {
	body, err := webFetch(b.t.Context(), http.DefaultTransport, http.MethodGet, "http://"+b.node.Addresses.Admin+"/metrics", http.Header{"Accept-Encoding": {"identity"}}, nil)
	b.must(err)
	values := map[string]float64{}
	for line := range strings.Lines(string(body)) {
		name, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		if value, err := strconv.ParseFloat(rest, 64); err == nil {
			name, _, _ = strings.Cut(name, "{")
			values[name] = value
		}
	}
	return values
}

func webFetch(ctx context.Context, over http.RoundTripper, method, url string, header http.Header, body []byte) ([]byte, error) {
	req, err := http.NewRequestWithContext(ctx, method, url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Header = header
	res, err := over.RoundTrip(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if body, err = io.ReadAll(res.Body); res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", res.Status, body)
	}
	return body, err
}

// webWay sends a request over one connection.
type webWay func(procedure string, body []byte) ([]byte, error)

func (w webWay) call(procedure string, req, res proto.Message) error {
	body, err := proto.Marshal(req)
	if err == nil {
		body, err = w(procedure, body)
	}
	return errors.Join(err, proto.Unmarshal(body, res))
}

func (w webWay) balance(wallet string, stale bool) error {
	return w.call(edgereelv1connect.PlayerServiceGetWalletProcedure, &edgereelv1.GetWalletRequest{Wallet: wallet, Stale: stale}, &edgereelv1.GetWalletResponse{})
}

func (b *webBench) overHTTP(token string) webWay {
	h3 := &http3.Transport{TLSClientConfig: b.trust, DisableCompression: true}
	b.t.Cleanup(func() { _ = h3.Close() })
	header := http.Header{"Authorization": {"Bearer " + token}, "Content-Type": {"application/proto"}}
	return func(procedure string, body []byte) ([]byte, error) {
		return webFetch(b.t.Context(), h3, http.MethodPost, "https://"+b.node.Addresses.Public+procedure, header, body)
	}
}

func (b *webBench) overStream(token string) webWay {
	ctx := b.t.Context()
	dialer := &webtransport.Transport{
		TLSClientConfig: b.trust, QUICConfig: &quic.Config{EnableDatagrams: true, EnableStreamResetPartialDelivery: true, RequireStreamCreditRelease: true, KeepAlivePeriod: 15 * time.Second},
	}
	_, session, err := dialer.Dial(ctx, b.node.Self().Browser+transport.WebTransportPath, nil)
	b.must(err)
	stream, err := session.OpenStreamSync(ctx)
	b.must(err)
	page, err := playstream.Open(ctx, webLink{stream, session}, playstream.ClientConfig{Token: token, WriteTimeout: time.Minute})
	b.must(err)
	b.t.Cleanup(page.Close)
	return func(procedure string, body []byte) ([]byte, error) {
		status, body, err := page.Do(ctx, api.FrameMethod(procedure), token, playstream.Trace{}, body, nil)
		if status != playstream.StatusOK {
			return nil, api.FrameError(body)
		}
		return body, err
	}
}

type webLink struct {
	*webtransport.Stream
	session *webtransport.Session
}

func (l webLink) CloseWrite() error    { return l.Stream.Close() }
func (l webLink) Close(uint64, string) { _ = l.session.CloseWithError(0, "") }
