package transport

import (
	"context"
	"crypto/tls"
	"net/http"
	"testing"
	"time"

	"github.com/quic-go/quic-go"
	"github.com/quic-go/quic-go/http3"
	"github.com/quic-go/webtransport-go"
)

// browserAddress is an address for browsers whose sessions do nothing.
type browserAddress struct {
	*Public
	t     *testing.T
	creds *Credentials
	// began and ended get a token for each session.
	began, ended chan struct{}
}

func serveBrowsers(t *testing.T, headerTimeout time.Duration) *browserAddress {
	t.Helper()
	b := &browserAddress{t: t, creds: newTestCA(t, "test").credentials("server", RoleNode), began: make(chan struct{}, 4), ended: make(chan struct{}, 4)}
	e := endpoint(t, EndpointConfig{Credentials: b.creds, Accept: []string{ALPNH3}, BrowserCertificate: func() *tls.Certificate { return &b.creds.leaf }})
	var err error
	b.Public, err = ServeBrowsers(BrowserConfig{
		Public:       PublicConfig{Endpoint: e, Handler: http.NotFoundHandler(), HeaderTimeout: headerTimeout},
		AllowsOrigin: func(*http.Request) bool { return true },
		Serve: func(ctx context.Context, _ *WebSession) {
			b.began <- struct{}{}
			<-ctx.Done()
			<-time.After(20 * time.Millisecond) // its last work
			b.ended <- struct{}{}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	run(t, e)
	return b
}

func (b *browserAddress) connect() (*quic.Conn, error) {
	conn, err := quic.DialAddr(testContext(b.t), b.cfg.Endpoint.Addr().String(),
		&tls.Config{MinVersion: tls.VersionTLS13, RootCAs: b.creds.Roots(), NextProtos: []string{ALPNH3}},
		&quic.Config{EnableDatagrams: true, EnableStreamResetPartialDelivery: true, RequireStreamCreditRelease: true})
	if err == nil {
		b.t.Cleanup(func() { _ = conn.CloseWithError(0, "") })
	}
	return conn, err
}

// open asks for sessions on one new connection, and says how many it got.
func (b *browserAddress) open(sessions int) (got int) {
	conn, err := b.connect()
	if err != nil {
		return 0
	}
	pooling := &webtransport.Transport{Config: &webtransport.Config{MaxIncomingData: 1 << 20}}
	client, err := pooling.NewClientConn(conn)
	for ; err == nil && got < sessions; got++ {
		if _, _, err := client.Dial(testContext(b.t), "https://localhost"+WebTransportPath, nil); err != nil {
			break
		}
		<-b.began
	}
	return got
}

func TestBrowsers_Close(t *testing.T) {
	b := serveBrowsers(t, time.Minute)
	if b.open(1) != 1 {
		t.Fatal("no session")
	}
	if err := b.Close(); err != nil || len(b.ended) != 1 {
		t.Errorf("Close waited for %d of 1 sessions: %v", len(b.ended), err)
	}
	if b.open(1) != 0 {
		t.Error("a session began after Close")
	}
}

// The end of a session ends its connection, and would take another one's requests along.
func TestBrowsers_OneSessionOnAConnection(t *testing.T) {
	if got := serveBrowsers(t, time.Minute).open(2); got != 1 {
		t.Errorf("%d sessions share a connection", got)
	}
}

// Safari refuses a server that leaves one of them out, and no test here runs Safari.
func TestBrowsers_AnnouncesFlowControl(t *testing.T) {
	conn, err := serveBrowsers(t, time.Minute).connect()
	if err != nil {
		t.Fatal(err)
	}
	client := (&http3.Transport{EnableDatagrams: true}).NewClientConn(conn)
	select {
	case <-client.ReceivedSettings():
	case <-testContext(t).Done():
		t.Fatal("no SETTINGS came")
	}
	for name, id := range map[string]uint64{
		"WT_INITIAL_MAX_DATA": 0x2b61, "WT_INITIAL_MAX_STREAMS_UNI": 0x2b64, "WT_INITIAL_MAX_STREAMS_BIDI": 0x2b65,
	} {
		if client.Settings().Other[id] == 0 {
			t.Errorf("%s is missing or 0", name)
		}
	}
}

func TestBrowsers_EndsAConnectionWithoutASession(t *testing.T) {
	conn, err := serveBrowsers(t, 100*time.Millisecond).connect()
	if err != nil {
		t.Fatal(err)
	}
	select {
	case <-conn.Context().Done():
	case <-testContext(t).Done():
		t.Error("it stays open")
	}
}
