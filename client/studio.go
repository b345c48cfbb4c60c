package client

import (
	"context"
	"errors"
	"io"
	"slices"
	"time"

	"connectrpc.com/connect/v2"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/internal/wait"
)

const (
	// studioCall is the timeout for one attempt of a call to the release registry. It
	// is longer than a leader election takes, to avoid retries: if the first attempt
	// was applied, the registry rejects a retry that has no etag.
	studioCall = 10 * time.Second
	// maxBlobBytes limits the size of a document that Blob reads into memory. A front end is the largest.
	maxBlobBytes = 512 << 20
	// streamStall is how long a push waits for a progress message. A node sends one
	// every two seconds.
	streamStall = 15 * time.Second
)

// Node error codes that Push handles specially.
const (
	codeGateBusy    = "gate_busy"
	codeBlobMissing = "blob_missing"
)

// nodeFaults are the codes of a node that responds but cannot take a push.
var nodeFaults = []string{"disk_full", "upload_failed", "storage_failed", "check_failed"}

// Studio makes the calls for pushing and releasing games. It is safe for
// concurrent use.
type Studio struct{ handle }

// Studio returns a Studio that authenticates with a studio, admin or auditor token.
func (c *Client) Studio(token string) *Studio { return &Studio{handle{c: c, token: token}} }

// AddKey registers a studio's signing key. Adding a key twice fails with key_exists.
func (s *Studio) AddKey(ctx context.Context, request *edgereelv1.AddStudioKeyRequest) (*edgereelv1.Studio, error) {
	found, err := invoke(ctx, &s.handle, operation{kind: "add_studio_key", timeout: studioCall}, (*node).AddStudioKey, request)
	return found.GetStudio(), err
}

// RevokeKey revokes a signing key permanently.
func (s *Studio) RevokeKey(ctx context.Context, request *edgereelv1.RevokeStudioKeyRequest) (*edgereelv1.Studio, error) {
	found, err := invoke(ctx, &s.handle, operation{kind: "revoke_studio_key", timeout: studioCall}, (*node).RevokeStudioKey, request)
	return found.GetStudio(), err
}

// Studios lists all studios with their keys.
func (s *Studio) Studios(ctx context.Context) ([]*edgereelv1.Studio, error) {
	request := &edgereelv1.ListStudiosRequest{}
	found, err := invoke(ctx, &s.handle, operation{kind: "list_studios", timeout: studioCall}, (*node).ListStudios, request)
	return found.GetStudios(), err
}

// Releases lists the releases of a game, or of all games if game is empty.
func (s *Studio) Releases(ctx context.Context, game string) (*edgereelv1.ListReleasesResponse, error) {
	const pageReleases = 1000
	list := func(request *edgereelv1.ListReleasesRequest) (*edgereelv1.ListReleasesResponse, error) {
		return invoke(ctx, &s.handle, operation{kind: "list_releases", timeout: studioCall}, (*node).ListReleases, request)
	}
	if game != "" {
		return list(&edgereelv1.ListReleasesRequest{Game: game})
	}
	all := &edgereelv1.ListReleasesResponse{}
	for from := ""; ; {
		page, err := list(&edgereelv1.ListReleasesRequest{PageReleases: pageReleases, FromGame: from})
		if err != nil {
			return nil, err
		}
		all.Releases, all.RegistrySeq = append(all.Releases, page.GetReleases()...), page.GetRegistrySeq()
		if page.GetNextGame() <= from {
			return all, nil
		}
		from = page.GetNextGame()
	}
}

// Release returns a release and its game's rollout progress in each shard.
func (s *Studio) Release(ctx context.Context, game, version string) (*edgereelv1.GetReleaseResponse, error) {
	request := &edgereelv1.GetReleaseRequest{Game: game, Version: version}
	return invoke(ctx, &s.handle, operation{kind: "get_release", timeout: studioCall}, (*node).GetRelease, request)
}

// GameStops lists the halts and quarantines of a game, or of all games if game is empty.
func (s *Studio) GameStops(ctx context.Context, game string) (*edgereelv1.ListGameStopsResponse, error) {
	request := &edgereelv1.ListGameStopsRequest{Game: game}
	return invoke(ctx, &s.handle, operation{kind: "list_game_stops", timeout: studioCall}, (*node).ListGameStops, request)
}

// Move promotes or rolls back a release. A request with an etag is safe to repeat. For any
// other, call Release after the effect unknown to find out what happened.
func (s *Studio) Move(ctx context.Context, request *edgereelv1.MoveReleaseRequest) (*edgereelv1.Release, error) {
	found, err := invoke(ctx, &s.handle, operation{kind: "move_release", timeout: studioCall}, (*node).MoveRelease, request)
	return found.GetRelease(), err
}

// Pushed holds the input of a push.
type Pushed struct {
	Module, Envelope, ParSheet []byte
	// Rounds is the number of rounds to simulate per mode. If 0, the cluster's default
	// is used.
	Rounds uint64
	Person string
	// FrontEnd is the zip of the game's front end, or nil.
	FrontEnd []byte
	// ModuleFile, if not nil, is uploaded in place of Module, without being read into memory.
	ModuleFile File
}

// Push uploads the documents to one node, has that node check them, and returns the
// final message. It calls tell with the progress of the upload (stage "upload", in
// bytes) and of the check, and with the stage "waiting" while the nodes are busy with
// other checks. If the node fails, Push uploads to another node and follows the same
// check there. It is safe to retry. Canceling ctx does not stop the check.
func (s *Studio) Push(ctx context.Context, p Pushed, tell func(*edgereelv1.PushResponse)) (*edgereelv1.PushResponse, error) {
	r := s.newRoute()
	defer r.end()
	r.settle(operation{})
	if p.ModuleFile == nil {
		p.ModuleFile = inMemory(p.Module)
	}
	if p.ModuleFile.Size() >= largeBytes {
		r.at = r.furthest(ctx, p.ModuleFile)
	}
	state := &progress{visited: map[*node]bool{}}
	for silences := 0; ; {
		state.attempts++
		began := time.Now()
		last, err := r.pushHere(ctx, p, func(m *edgereelv1.PushResponse) {
			if m.GetCheck() != nil && time.Since(began) > streamStall {
				silences = 0 // a check of several hours may outlast many connections
			}
			tell(m)
		})
		if err == nil {
			return last, nil
		}
		if errors.Is(err, errLocalFile) {
			return nil, &Error{Effect: NotApplied, Code: "invalid", Hint: "Check the file, and push again.", Attempts: state.attempts, Err: err}
		}
		state.last = classify(err)
		code := state.last.detail.GetCode()
		switch {
		case ctx.Err() != nil || state.last.effect == NotApplied:
			return nil, state.fail(state.last.effect)
		case code == codeGateBusy:
			tell(&edgereelv1.PushResponse{Stage: "waiting"})
		case state.last.silent:
			r.c.suspect(r.at)
			silences++
		default:
			silences++
		}
		if silences >= 2*len(r.c.nodes) {
			return nil, state.fail(state.last.effect)
		}
		if !r.nextAttempt(ctx, p.largestFile(), state) {
			return nil, state.fail(state.last.effect)
		}
	}
}

func (p Pushed) largestFile() File {
	if int64(len(p.FrontEnd)) > p.ModuleFile.Size() {
		return inMemory(p.FrontEnd)
	}
	return p.ModuleFile
}

// nextAttempt chooses the node for the next attempt of a push, and backs off once every node
// has been tried. It returns false if ctx ends first.
func (r *route) nextAttempt(ctx context.Context, largest File, state *progress) bool {
	all := len(state.visited) >= len(r.c.nodes)-1
	code := state.last.detail.GetCode()
	if code != codeBlobMissing {
		r.move(operation{}, state)
	}
	// Waiting for a node that has a large file is faster than sending it to another one.
	if largest.Size() >= largeBytes && !slices.Contains(nodeFaults, code) {
		r.at, all = r.furthest(ctx, largest), true
	}
	return !all || pauseFor(ctx, max(state.last.detail.GetRetryAfterMs(), 500))
}

func pauseFor(ctx context.Context, ms int64) bool {
	return wait.For(ctx, time.Duration(ms)*time.Millisecond)
}

// pushHere makes one attempt on the current node.
func (r *route) pushHere(ctx context.Context, p Pushed, tell func(*edgereelv1.PushResponse)) (*edgereelv1.PushResponse, error) {
	request := &edgereelv1.PushRequest{Rounds: p.Rounds, Person: p.Person}
	files := []File{p.ModuleFile, inMemory(p.Envelope), inMemory(p.ParSheet)}
	if len(p.FrontEnd) > 0 {
		files = append(files, inMemory(p.FrontEnd))
	}
	var done, total uint64
	for _, f := range files {
		total += uint64(f.Size())
	}
	for i, digest := range []*string{&request.Module, &request.Envelope, &request.ParSheet, &request.FrontEnd}[:len(files)] {
		u := r.newUpload(r.at, files[i])
		err := u.run(ctx, func(n uint64) { tell(&edgereelv1.PushResponse{Stage: "upload", Done: done + n, Total: total}) })
		if err != nil {
			return nil, err
		}
		*digest, done = u.digest, done+u.size
	}
	return r.pushStream(ctx, request, tell)
}

// pushStream starts the check and relays its progress until it finishes.
func (r *route) pushStream(ctx context.Context, request *edgereelv1.PushRequest, tell func(*edgereelv1.PushResponse)) (*edgereelv1.PushResponse, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ctx, info := connect.NewClientContext(ctx)
	info.RequestHeader().Set("Authorization", "Bearer "+r.currentToken())
	stall := time.AfterFunc(streamStall, cancel)
	defer stall.Stop()
	stream, err := r.at.Push(ctx, request)
	if err != nil {
		return nil, err
	}
	defer func() { _ = stream.Close() }() // the stream is finished or abandoned
	for {
		message, err := stream.Receive()
		if errors.Is(err, io.EOF) {
			return nil, errors.New("the check ended without a verdict")
		}
		if err != nil {
			return nil, err
		}
		stall.Reset(streamStall)
		if message.GetRelease() != nil {
			return message, nil
		}
		tell(message)
	}
}
