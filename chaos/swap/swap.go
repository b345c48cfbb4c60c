// Package swap releases a new version of a reference game through the studio API and
// rolls it back while players are playing. The new build differs only in its version
// string, so a round must have the same outcome on either build.
package swap

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/edgereel/edgereel/api/dsse"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/gamelogic/meter"
	"github.com/edgereel/edgereel/games"
)

const (
	thisVersion = "1.0.0"
	nextVersion = "1.0.1"
	// Two identities are needed, because the person who uploads a build may not
	// approve it.
	pusher, releaser = "chaos", "second"
)

// wide encodes ASCII text as UTF-16LE, as AssemblyScript stores strings.
func wide(text string) []byte {
	var b []byte
	for _, c := range []byte(text) {
		b = append(b, c, 0)
	}
	return b
}

// Next returns a reference game's module with a new version number, and the matching
// PAR sheet (the game's declared payout statistics).
func Next(game string) (module, sheet []byte, err error) {
	for _, g := range games.All() {
		if g.ID == game && bytes.Count(g.Wasm, wide(thisVersion)) == 1 {
			return bytes.Replace(g.Wasm, wide(thisVersion), wide(nextVersion), 1), bytes.ReplaceAll(g.Par, []byte(`"`+thisVersion+`"`), []byte(`"`+nextVersion+`"`)), nil
		}
	}
	return nil, nil, fmt.Errorf("cannot build a next version of %s; use a reference game written in AssemblyScript", game)
}

// Swap manages the release of the new build. Like its Studio, it is not safe for
// concurrent use.
type Swap struct {
	// Studio is a studio API client whose access token has the admin role.
	Studio *client.Studio
	Game   string
	// Reason is recorded in the game registry with every change to the release.
	Reason string
	// Rounds is how many rounds per mode the cluster's release check simulates.
	Rounds uint64
}

// Push signs and uploads the new build, waits for the cluster's check and approves the
// release. Call Live to activate it.
func (s *Swap) Push(ctx context.Context) error {
	module, sheet, err := Next(s.Game)
	if err != nil {
		return err
	}
	list, err := s.Studio.Releases(ctx, s.Game)
	if err != nil {
		return fmt.Errorf("list the releases of %s: %w", s.Game, err)
	}
	if len(list.GetReleases()) == 0 {
		return fmt.Errorf("the cluster has no release of %s", s.Game)
	}
	owner := list.GetReleases()[0].GetStudio()
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return fmt.Errorf("generate a studio key: %w", err)
	}
	if _, err := s.Studio.AddKey(ctx, &edgereelv1.AddStudioKeyRequest{Studio: owner, PublicKey: public, Person: pusher, Reason: s.Reason}); err != nil {
		return fmt.Errorf("add a studio's key: %w", err)
	}
	envelope, err := dsse.Sign(dsse.Release{Studio: owner, Game: s.Game, Version: nextVersion, MeterVersion: meter.Version},
		dsse.Subject{Module: sha256.Sum256(module), ParSheet: sha256.Sum256(sheet)}, private)
	if err != nil {
		return err
	}
	pushed, err := s.Studio.Push(ctx, client.Pushed{Module: module, Envelope: envelope, ParSheet: sheet, Rounds: s.Rounds, Person: pusher},
		func(*edgereelv1.PushResponse) {})
	if err != nil {
		return fmt.Errorf("push %s: %w", s.Game, err)
	}
	if state := pushed.GetRelease().GetState(); state != "checked" {
		return fmt.Errorf("%s %s is %q after its check: %s", s.Game, nextVersion, state, strings.Join(pushed.GetFailures(), "; "))
	}
	return s.Approve(ctx)
}

// Approve approves the release, under a different identity from the one that uploaded
// it. It can also approve the release again after a rollback.
func (s *Swap) Approve(ctx context.Context) error { return s.move(ctx, "approved") }

// Live makes new rounds use the new build.
func (s *Swap) Live(ctx context.Context) error { return s.move(ctx, "live") }

// Back rolls the release back.
func (s *Swap) Back(ctx context.Context) error { return s.move(ctx, "rolled_back") }

func (s *Swap) move(ctx context.Context, to string) error {
	_, err := s.Studio.Move(ctx, &edgereelv1.MoveReleaseRequest{Game: s.Game, Version: nextVersion, To: to, Person: releaser, Reason: s.Reason})
	if err != nil {
		return fmt.Errorf("move %s %s to %s: %w", s.Game, nextVersion, to, err)
	}
	return nil
}
