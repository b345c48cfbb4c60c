package client_test

import (
	"bufio"
	"context"
	"crypto/x509"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect/v2"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/api/edgereel/v1/edgereelv1connect"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/transport"
	"github.com/edgereel/edgereel/transport/play"
)

// BenchmarkArrive has players come to a node at the same moment, each with a client of his
// own. They are a process of their own, so that the node's processor time is told from
// theirs. New players are in once they have played a step over their stream; those who
// come back, because their node died, once they have played one at the other node.
// Run it with -benchtime 1x; ARRIVE is how many come, 2000 without it.
func BenchmarkArrive(b *testing.B) {
	players := 2000
	if text := os.Getenv("ARRIVE"); text != "" {
		var err error
		if players, err = strconv.Atoi(text); err != nil {
			b.Fatal(err)
		}
	}
	for _, back := range []bool{false, true} {
		b.Run(map[bool]string{false: "New", true: "Back"}[back], func(b *testing.B) {
			for b.Loop() {
				arrive(b, players, back)
			}
		})
	}
}

func arrive(b *testing.B, players int, back bool) {
	authority := newAuthority(b)
	first, socket := doorOf(b, authority, "first", players)
	second, elsewhere := doorOf(b, authority, "second", players)
	defer func() {
		if err := second.stop(); err != nil {
			b.Error(err)
		}
	}()
	crowd, in, out := crowdOf(b, authority, players, back, socket, elsewhere)
	node, before := first, processTime(b)
	if err := crowd.Start(); err != nil {
		b.Fatal(err)
	}
	var median, last, theirs, ours time.Duration
	failed, refused, handshakes := 0, "", uint64(0)
	for lines := bufio.NewScanner(out); lines.Scan(); {
		switch _, text, _ := strings.Cut(lines.Text(), "arriving: "); {
		case text == "all are there":
			// They play for a while, so that each has a standby. A dead process closes its
			// socket and tells nobody.
			for waited := time.Now(); second.streams.Stats().Streams < players && time.Since(waited) < 30*time.Second; {
				<-time.After(50 * time.Millisecond)
			}
			node, before, handshakes = second, processTime(b), second.endpoint.Stats().Accepted
			_ = socket.Close()
			if _, err := fmt.Fprintln(in, "gone"); err != nil {
				b.Fatal(err)
			}
		case strings.Contains(lines.Text(), "player "):
			failed, refused = failed+1, lines.Text()
		case text != "":
			ours = processTime(b) - before
			if _, err := fmt.Sscan(text, &median, &last, &theirs); err != nil {
				b.Fatal(err)
			}
		}
	}
	if err := crowd.Wait(); err != nil || last == 0 {
		b.Fatalf("%d players did not get in: %v, %s", failed, err, refused)
	}
	_ = first.stop() // its socket may be closed
	b.ReportMetric(float64(ours.Microseconds())/float64(players), "node-us/player")
	b.ReportMetric(float64(theirs.Microseconds())/float64(players), "client-us/player")
	b.ReportMetric(float64(node.endpoint.Stats().Accepted-handshakes)/float64(players), "handshakes/player")
	b.ReportMetric(median.Seconds(), "s-median")
	b.ReportMetric(last.Seconds(), "s-until-all-in")
}

// crowdOf is the players' process, which is not started yet.
func crowdOf(b *testing.B, authority *transport.Authority, players int, back bool, near, far net.PacketConn) (*exec.Cmd, io.WriteCloser, io.Reader) {
	crowd := exec.CommandContext(b.Context(), os.Args[0], "-test.run=^TestArrivingPlayers$", "-test.v")
	crowd.Env = append(os.Environ(), fmt.Sprint("ARRIVE=", players), fmt.Sprint("ARRIVE_BACK=", back),
		"ARRIVE_AT="+near.LocalAddr().String()+" "+far.LocalAddr().String(), "ARRIVE_CA="+hex.EncodeToString(authority.CertPEM()))
	crowd.Stderr = os.Stderr
	in, err := crowd.StdinPipe()
	if err != nil {
		b.Fatal(err)
	}
	out, err := crowd.StdoutPipe()
	if err != nil {
		b.Fatal(err)
	}
	return crowd, in, out
}

// doorOf opens a node that answers each step at once.
func doorOf(b *testing.B, authority *transport.Authority, name string, players int) (*listener, net.PacketConn) {
	credentials := issue(b, authority, name, name)
	socket, tcp := listenOnBoth(b)
	server := connect.NewServer(api.Effects())
	edgereelv1connect.RegisterPlayerServiceHandler(server, trivial{answer: &edgereelv1.PlayResponse{Step: 1, Position: &edgereelv1.Position{Node: name}}})
	endpoint, err := transport.NewEndpoint(transport.EndpointConfig{PacketConn: socket, Credentials: credentials, Accept: transport.PublicALPNs()})
	if err != nil {
		b.Fatal(err)
	}
	public, err := transport.ServePublic(transport.PublicConfig{Endpoint: endpoint, Listener: tcp, Handler: api.Handler(server)})
	if err != nil {
		b.Fatal(err)
	}
	streams, err := play.NewServer(play.ServerConfig{Endpoint: endpoint, Handler: branchStreams{server}, MaxConnsPerPeer: players})
	if err != nil {
		b.Fatal(err)
	}
	l := &listener{endpoint: endpoint, public: public, streams: streams, ran: make(chan error, 1)}
	go func() { l.ran <- endpoint.Run(context.Background()) }()
	return l, socket
}

// TestArrivingPlayers is the players' process of BenchmarkArrive.
func TestArrivingPlayers(t *testing.T) {
	addresses := strings.Fields(os.Getenv("ARRIVE_AT"))
	if len(addresses) != 2 {
		t.Skip("started by BenchmarkArrive")
	}
	players, err := strconv.Atoi(os.Getenv("ARRIVE"))
	if err != nil {
		t.Fatal(err)
	}
	authority, err := hex.DecodeString(os.Getenv("ARRIVE_CA"))
	if err != nil {
		t.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(authority)
	nodes := []client.Node{{Name: "first", Region: "first", Address: addresses[0]}}
	atOnce, back := players, os.Getenv("ARRIVE_BACK") == "true"
	if back {
		atOnce, nodes = 20, append(nodes, client.Node{Name: "second", Region: "second", Address: addresses[1]})
	}
	clients := make([]*client.Client, players)
	seats := make([]*client.Player, players)
	arrival := func(i int) error {
		reach, err := transport.NewHTTPClient(transport.HTTPConfig{
			Roots: roots, PacketConn: func() (net.PacketConn, error) { return transport.ListenUDP("127.0.0.1:0") },
		})
		if err != nil {
			return err
		}
		if clients[i], err = client.New(t.Context(), client.Config{Nodes: nodes, HTTP: farther{reach, addresses[1]}}); err != nil {
			return err
		}
		seats[i] = clients[i].Player("token", "w")
		for number := uint64(1); seats[i].Stats().Streamed == 0; number++ {
			if _, err := seats[i].Play(t.Context(), step(number)); err != nil {
				return err
			}
			<-time.After(50 * time.Millisecond) // as a player between two steps
		}
		return nil
	}
	over := make(chan struct{})
	var playing sync.WaitGroup
	took, used := together(t, players, atOnce, func(i int) error {
		err := arrival(i)
		if back && err == nil {
			playing.Go(func() { playOn(t, seats[i], over) })
		}
		return err
	})
	if back {
		fmt.Println("arriving: all are there")
		told := bufio.NewScanner(os.Stdin)
		told.Scan()
		close(over)
		playing.Wait()
		if told.Text() == "rest" {
			told.Scan() // until they leave
		} else {
			took, used = together(t, players, players, func(i int) error {
				_, err := seats[i].Play(t.Context(), step(1_000))
				return err
			})
		}
	}
	slices.Sort(took)
	fmt.Println("arriving:", took[players/2].Nanoseconds(), took[players-1].Nanoseconds(), used.Nanoseconds())
	var leaving sync.WaitGroup
	for _, c := range clients {
		leaving.Go(func() { _ = c.Close() })
	}
	leaving.Wait()
}

// playOn plays a step each five seconds.
func playOn(t *testing.T, seat *client.Player, over <-chan struct{}) {
	next := time.NewTicker(5 * time.Second)
	defer next.Stop()
	for number := uint64(100); ; number++ {
		select {
		case <-next.C:
		case <-over:
			return
		}
		if _, err := seat.Play(t.Context(), step(number)); err != nil {
			t.Errorf("a player who plays on: %v", err)
			return
		}
	}
}

// farther measures one node 20 ms farther than it is.
type farther struct {
	*transport.HTTPClient
	address string
}

func (f farther) Probe(ctx context.Context, address string) (time.Duration, error) {
	rtt, err := f.HTTPClient.Probe(ctx, address)
	if address == f.address {
		rtt += 20 * time.Millisecond
	}
	return rtt, err
}

// together runs do for each player, some at once, and gives the time since the begin at
// which each had ended, and the processor time.
func together(t *testing.T, players, atOnce int, do func(i int) error) ([]time.Duration, time.Duration) {
	took, before, began := make([]time.Duration, players), processTime(t), time.Now()
	places := make(chan struct{}, atOnce)
	var crowd sync.WaitGroup
	for i := range players {
		places <- struct{}{}
		crowd.Go(func() {
			defer func() { <-places }()
			if err := do(i); err != nil {
				t.Errorf("player %d: %v", i, err)
			}
			took[i] = time.Since(began)
		})
	}
	if crowd.Wait(); t.Failed() {
		t.FailNow()
	}
	return took, processTime(t) - before
}
