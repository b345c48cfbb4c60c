package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// slotopol runs github.com/slotopol/server as a separate process, with its stock
// settings and SQLite storage.
type slotopol struct{ program string }

func (s slotopol) turn(ctx context.Context, o *options, dir string) (_ Sample, err error) {
	dir, err = os.MkdirTemp(dir, "slotopol-*")
	if err != nil {
		return Sample{}, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	server, err := startSlotopol(ctx, s.program, dir)
	if err != nil {
		return Sample{}, err
	}
	defer func() { err = errors.Join(err, server.stop()) }()
	players, err := server.createPlayers(ctx, o.clients)
	defer closeAll(players)
	if err != nil {
		return Sample{}, fmt.Errorf("create the players: %w", err)
	}
	for _, p := range players {
		if err := p.connect(ctx, server.address, o.duration()+time.Minute); err != nil {
			return Sample{}, err
		}
	}
	// On cancellation, close the connections to unblock players that are waiting for a
	// response.
	defer context.AfterFunc(ctx, func() { closeAll(players) })()
	var refused refusals
	sample, err := sampled(ctx, o, func() (time.Duration, error) { return cpuOf([]*exec.Cmd{server.process}) }, func(_ context.Context, client int, _ uint64) error {
		return refused.note(players[client].spin())
	})
	return sample, errors.Join(err, refused.err(), server.storageError())
}

// slotopolServer is a running slotopol process.
type slotopolServer struct {
	process *exec.Cmd
	address string
	log     string
	client  http.Client
	cancel  context.CancelFunc
	ended   chan error
}

// startSlotopol starts the server with its data in dir and waits until it responds.
func startSlotopol(ctx context.Context, program, dir string) (*slotopolServer, error) {
	ports, err := freePorts(1)
	if err != nil {
		return nil, err
	}
	s := &slotopolServer{address: fmt.Sprintf("127.0.0.1:%d", ports[0]), log: filepath.Join(dir, "log"), ended: make(chan error, 1)}
	s.client.Transport = &http.Transport{}
	log, err := os.Create(s.log)
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }() // the child has its own descriptor
	ctx, s.cancel = context.WithCancel(ctx)
	s.process = peer(ctx, program, "--sqlite", dir, "web")
	// slotopol looks for its settings in the working directory. An environment
	// variable with a setting's upper-case name overrides that setting.
	s.process.Dir = filepath.Dir(program)
	s.process.Env = append(os.Environ(), "WEB-SERVER.PORT-HTTP="+s.address)
	s.process.Stdout, s.process.Stderr = log, log
	if err := s.process.Start(); err != nil {
		s.cancel()
		return nil, fmt.Errorf("start slotopol: %w", err)
	}
	go func() { s.ended <- s.process.Wait() }()
	if err := s.ready(ctx); err != nil {
		return nil, errors.Join(err, s.stop())
	}
	// Check that the database file exists. If slotopol finds no settings, it logs a
	// message and continues with in-memory storage, which would distort the
	// comparison.
	if _, err := os.Stat(filepath.Join(dir, "slot-club.sqlite")); err != nil {
		return nil, errors.Join(errors.New("slotopol runs without its settings: keep the binary next to its appdata directory"), s.stop())
	}
	return s, nil
}

func (s *slotopolServer) ready(ctx context.Context) error {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	limit := time.After(time.Minute)
	for s.call(ctx, "", "/ping", struct{}{}, nil) != nil {
		select {
		case err := <-s.ended:
			s.ended <- err
			return fmt.Errorf("slotopol exited during startup: %s", s.logTail())
		case <-limit:
			return fmt.Errorf("slotopol does not respond at %s after a minute: %s", s.address, s.logTail())
		case <-ctx.Done():
			return ctx.Err()
		case <-tick.C:
		}
	}
	return nil
}

// logTail returns the end of the server's log.
func (s *slotopolServer) logTail() string {
	text, err := os.ReadFile(s.log)
	if err != nil {
		return err.Error()
	}
	return string(text[max(0, len(text)-1000):])
}

// storageError returns the first storage failure in the server's log. slotopol keeps
// acknowledging spins after such a failure.
func (s *slotopolServer) storageError() error {
	text, err := os.ReadFile(s.log)
	if err != nil {
		return err
	}
	if _, after, found := strings.Cut(string(text), "can not "); found {
		what, _, _ := strings.Cut(after, "\n")
		return fmt.Errorf("slotopol answered spins, but can not %s: try fewer players", what)
	}
	return nil
}

func (s *slotopolServer) stop() error {
	s.client.CloseIdleConnections()
	s.cancel()
	if err := <-s.ended; err != nil && !errors.Is(err, context.Canceled) {
		return fmt.Errorf("stop slotopol: %w: %s", err, s.logTail())
	}
	return nil
}

// call makes a setup request, which is not measured.
func (s *slotopolServer) call(ctx context.Context, token, path string, question, answer any) error {
	r, err := slotopolRequest(ctx, s.address, token, path, question)
	if err != nil {
		return err
	}
	response, err := s.client.Do(r)
	if err != nil {
		return err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s: %s", path, response.Status, strings.TrimSpace(string(text)))
	}
	if answer == nil {
		return nil
	}
	return json.Unmarshal(text, answer)
}

func slotopolRequest(ctx context.Context, address, token, path string, question any) (*http.Request, error) {
	body, err := json.Marshal(question)
	if err != nil {
		return nil, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+path, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "application/json")
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	return r, nil
}
