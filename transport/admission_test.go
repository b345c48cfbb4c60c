package transport

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edgereel/edgereel/transport/simnet"
)

// admissionWorld has the node "judge", and processes of the voter "x", whose address is the host "x".
type admissionWorld struct {
	t               *testing.T
	ca              *testCA
	network         *simnet.Network
	judge, original *testProcess
	// unverified applies to the processes that start next.
	unverified bool
}

type testProcess struct {
	*testNode
	copies  chan string
	refused chan error
	// waits maps "VOTER PEER ADDRESS" to whether that process waits.
	waits sync.Map
}

// start runs a process. Without an ID, it does not name itself.
func (w *admissionWorld) start(node, host, id string) *testProcess {
	p := w.open(node, host, id)
	run(w.t, p.endpoint)
	return p
}

// open starts a process that completes handshakes, but does not serve them yet.
func (w *admissionWorld) open(node, host, id string) *testProcess {
	socket, err := w.network.ListenPacket(host, 1)
	if err != nil {
		w.t.Fatal(err)
	}
	w.network.Up(host)
	resolve := func(node string) (string, error) { return w.network.AddHost(node).String() + ":1", nil }
	p := &testProcess{testNode: meshNode(w.t, w.ca, node, socket, resolve), copies: make(chan string, 8), refused: make(chan error, 8)}
	verified := make(chan struct{})
	if !w.unverified {
		close(verified)
	}
	if id != "" {
		p.mesh.AdmitOneProcess(AdmissionConfig{
			Process: id, Verified: verified, IsVoter: func(string) bool { return true },
			OnWait: func(voter, peer, addr string, reason error) { p.waits.Store(voter+" "+peer+" "+addr, reason != nil) },
			OnCopy: func(_, addr string) { p.copies <- addr }, OnRefused: func(err error) { p.refused <- err },
		})
	}
	for _, alpn := range MeshALPNs() {
		p.endpoint.Handle(alpn, func(ctx context.Context, _ *Conn) { <-ctx.Done() })
	}
	return p
}

// admits checks that the judge accepts a process without waiting for any timeout.
func (w *admissionWorld) admits(p *testProcess, alpn string) {
	w.t.Helper()
	began := time.Now()
	if _, err := p.mesh.Conn(w.t.Context(), "judge", alpn); err != nil || time.Since(began) > 200*time.Millisecond {
		w.t.Fatalf("after %s of virtual time: %v", time.Since(began), err)
	}
}

// refuses checks that the judge refuses a process, and whether that is told to exit.
func (w *admissionWorld) refuses(p *testProcess, exit error) {
	w.t.Helper()
	_, err := p.mesh.Conn(w.t.Context(), "judge", ALPNGossip)
	var told error
	if len(p.refused) > 0 {
		told = <-p.refused
	}
	if err == nil || !errors.Is(told, exit) {
		w.t.Fatalf("the dial returned %v, and the process was told %v; want a refusal and %v", err, told, exit)
	}
}

// reportsWait checks what both the judge and a process of x report.
func (w *admissionWorld) reportsWait(p *testProcess, want bool) {
	w.t.Helper()
	own, _ := p.waits.Load("x judge ")
	if judged, _ := w.judge.waits.Load("x judge " + p.endpoint.Addr().String()); own != want || judged != want {
		w.t.Errorf("the process reports a wait: %v, and the judge: %v; want %v", own, judged, want)
	}
}

// displace admits a copy while the original is cut off, and then stops the copy.
func (w *admissionWorld) displace(alpn string) {
	w.network.Down("x")
	pass(10 * time.Second)
	clone := w.start("x", "elsewhere", "second")
	w.admits(clone, alpn)
	clone.endpoint.Close()
	w.network.Up("x")
}

// resetAfterOutage makes the running original reset a connection that it gave up in a short outage.
func (w *admissionWorld) resetAfterOutage() {
	stale := w.judge.endpoint.newestInbound("x", ALPNRPC)
	w.network.Down("x")
	pass(2 * time.Second)
	w.network.Up("x")
	w.admits(w.original, ALPNRPC)
	if _, err := w.judge.mesh.Conn(w.t.Context(), "x", ALPNRPC); err != nil {
		w.t.Fatal(err)
	}
	if err := stale.SendDatagram(make([]byte, 100)); err != nil {
		w.t.Fatal(err)
	}
	if <-stale.Done(); !showsExit(stale.Err()) {
		w.t.Fatalf("the connection ended with %v, want a reset", stale.Err())
	}
}

func TestAdmission_OneProcessOfAVoter(t *testing.T) {
	for name, test := range map[string]func(*admissionWorld){
		"a copy is refused and named": func(w *admissionWorld) {
			clone := w.start("x", "elsewhere", "second")
			w.refuses(clone, ErrRunsElsewhere)
			if got := <-w.judge.copies; got != clone.endpoint.Addr().String() {
				w.t.Errorf("the copy is reported at %s", got)
			}
			if _, err := w.judge.endpoint.Dial(w.t.Context(), clone.endpoint.Addr().String(), ALPNRaft, AnyNode()); !errors.Is(err, ErrRunsElsewhere) {
				w.t.Errorf("a dial to the copy returned %v", err)
			}
			w.admits(w.original, ALPNRaft)
		},
		"a copy that does not name itself is refused": func(w *admissionWorld) { w.refuses(w.start("x", "elsewhere", ""), nil) },
		"a copy calls a restarted peer first": func(w *admissionWorld) {
			w.judge.endpoint.Close()
			w.start("judge", "judge", "restarted")
			w.refuses(w.start("x", "elsewhere", "second"), ErrRunsElsewhere)
		},
		"a restart after a crash": func(w *admissionWorld) {
			w.network.Down("x")
			w.original.endpoint.Close()
			w.admits(w.start("x", "x", "second"), ALPNRaft)
		},
		"a move after a crash": func(w *admissionWorld) {
			w.network.Down("x")
			pass(2 * time.Second)
			w.admits(w.start("x", "elsewhere", "second"), ALPNRaft)
		},
		"a process waits for one that is starting": func(w *admissionWorld) {
			w.original.endpoint.Close()
			w.unverified = true
			starting, waiting := w.start("x", "x", "second"), w.start("x", "elsewhere", "third")
			w.admits(starting, ALPNRPC)
			w.refuses(waiting, nil)
			w.reportsWait(waiting, true)
			starting.endpoint.Close()
			w.admits(waiting, ALPNRPC)
			w.reportsWait(waiting, false)
		},
		"a short outage is no exit": func(w *admissionWorld) {
			w.resetAfterOutage()
			if !w.judge.endpoint.admission.Load().voter("x").snapshot().connectedInsteadOf("second") {
				w.t.Error("the judge takes the connected original for gone")
			}
			w.displace(ALPNRPC)
		},
		"a move while the peer is starting": func(w *admissionWorld) {
			w.judge.endpoint.Close()
			judge, earlier := w.open("judge", "judge", "restarted"), w.start("x", "elsewhere", "earlier")
			w.refuses(earlier, nil)
			earlier.endpoint.Close()
			pass(time.Second)
			run(w.t, judge.endpoint)
			pass(time.Second)
			if len(judge.copies) > 0 {
				w.t.Errorf("the process that has exited is reported as a copy at %s", <-judge.copies)
			}
			w.admits(w.original, ALPNRaft)
		},
		"a move after a shutdown": func(w *admissionWorld) {
			w.original.endpoint.Close()
			w.admits(w.start("x", "elsewhere", "second"), ALPNRaft)
		},
		"the original returns if the copy could not vote": func(w *admissionWorld) {
			w.displace(ALPNRPC)
			w.admits(w.original, ALPNRaft)
		},
		"the original exits if the copy could vote": func(w *admissionWorld) {
			w.displace(ALPNRaft)
			w.refuses(w.original, ErrSuperseded)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &admissionWorld{t: t, ca: newTestCA(t, "test")}
				w.network = simnet.New(simnet.Config{Rand: rand.New(rand.NewPCG(1, 2)), Default: simnet.Path{Delay: time.Millisecond}})
				t.Cleanup(func() { w.network.Close() })
				w.judge, w.original = w.start("judge", "judge", "judge"), w.start("x", "x", "first")
				w.admits(w.original, ALPNRPC)
				if _, err := w.judge.mesh.Conn(t.Context(), "x", ALPNRPC); err != nil {
					t.Fatal(err)
				}
				test(w)
			})
		})
	}
}
