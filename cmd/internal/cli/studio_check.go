package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"time"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
	"github.com/edgereel/edgereel/cmd/internal/studio"
	"github.com/edgereel/edgereel/gamelogic/gate"
)

type studioCheck struct {
	studio.Check
	Cluster string `help:"For a release: cluster file or name (default: $$EDGEREEL_CLUSTER, or else the cluster of the last dev, login or use)." placeholder:"FILE" type:"path"`
}

var releasePattern = regexp.MustCompile(`^([a-z0-9-]+)@(\d+\.\d+\.\d+)$`)

// Run checks a module or a release. A file that is named like a release takes precedence.
func (s *studioCheck) Run(ctx context.Context, std *streams) error {
	ctx, stop := interruptible(ctx)
	defer stop()
	info, err := os.Stat(s.Module)
	if err == nil && !info.IsDir() {
		return studioFailure(s.Do(ctx, std.out, std.progress()))
	}
	if name := releasePattern.FindStringSubmatch(s.Module); name != nil {
		return studioFailure(s.checkRelease(ctx, std, releaseName{name[1], name[2]}))
	}
	if err == nil {
		err = fmt.Errorf("%s is a directory", s.Module)
	}
	return usage("%s: name a module's file, or a release like comet-spins@1.1.0", err)
}

// checkRelease checks a copy of a release's files. It changes nothing in the cluster.
func (s *studioCheck) checkRelease(ctx context.Context, std *streams, name releaseName) error {
	dir, err := os.MkdirTemp("", "edgereel-check-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	ownRules := s.Par != "" || s.Rules != ""
	release, err := s.fetch(ctx, std, name, dir)
	if err != nil {
		return err
	}
	err = s.Do(ctx, std.out, std.progress())
	switch state := release.GetState(); {
	case release.GetPinned() && errors.Is(err, studio.ErrNo):
		fmt.Fprintf(std.err, "\n%[1]s failed the check, and a catalogue still pins it. To withdraw it: edgereel studio retire %[1]s --reason TEXT\n", name)
	case state != "live" && state != "canary":
	case errors.Is(err, studio.ErrNo):
		fmt.Fprintf(std.err, "\n%[1]s failed the check, and is still in play. An administrator should withdraw it until the studio has pushed a corrected version:\n"+
			"  edgereel studio rollback %[1]s --reason TEXT   returns to the previous version, so check that one first\n"+
			"  edgereel studio retire %[1]s --reason TEXT     asks, and then switches the game off\n", name)
	case errors.Is(err, studio.ErrPayTable) && !ownRules:
		fmt.Fprintf(std.err, "\n%s is in play with a pay table that it does not pay. "+
			"Push its module again with corrected --rules, and promote that revision.\n", name)
	case errors.Is(err, studio.ErrPayTable):
	case errors.Is(err, studio.ErrUnproved):
		fmt.Fprintf(std.err, "\n%s stays in play. The check found no fault but left points open: review them with the studio, and see docs/operate/monitoring.md#respond-to-an-rtp-alarm.\n", name)
	}
	return err
}

// fetch downloads a release's module and, without --par, its PAR sheet.
func (s *studioCheck) fetch(ctx context.Context, std *streams, name releaseName, dir string) (*edgereelv1.Release, error) {
	_, cluster, done, err := reachFlags{Cluster: s.Cluster}.openStudio(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	found, err := cluster.Release(ctx, name.game, name.version)
	if err != nil {
		return nil, err
	}
	release := found.GetRelease()
	if s.Par == "" && release.GetParSheet() != "" {
		s.Par = filepath.Join(dir, "par.json")
		if err := s.fetchSheet(ctx, cluster, release); err != nil {
			return nil, fmt.Errorf("download the PAR sheet of %s: %w", name, err)
		}
	}
	show := &studio.PushProgress{Out: std.err, Live: isTerminal(std.err), Now: time.Now}
	defer show.End()
	s.Module, s.Temporary = filepath.Join(dir, name.String()), true
	err = download(ctx, cluster, release.GetModule(), s.Module, func(done, total uint64) {
		show.Tell(&edgereelv1.PushResponse{Stage: "download", Done: done, Total: total})
	})
	if call, ok := errors.AsType[*client.Error](err); ok && call.Code == "unknown_blob" {
		call.Hint = "Use the token of an administrator, of an auditor of the whole cluster or of the game's own studio. The release must have been in play."
	}
	if err != nil {
		return nil, fmt.Errorf("download the module of %s: %w", name, err)
	}
	return release, nil
}

// fetchSheet saves the PAR sheet with the rules that the release's players get, or without rules if
// --rules replaces them.
func (s *studioCheck) fetchSheet(ctx context.Context, cluster *client.Studio, release *edgereelv1.Release) error {
	inForce := release
	for _, revision := range release.GetRevisions() {
		if revision.GetLastStep().GetState() != "live" {
			continue
		}
		found, err := cluster.Release(ctx, release.GetGame(), revision.GetVersion())
		if err != nil {
			return err
		}
		inForce = found.GetRelease()
	}
	text, err := cluster.Blob(ctx, inForce.GetParSheet())
	if err != nil {
		return err
	}
	if sheet, invalid := gate.ParsePAR(text); invalid == nil && s.Rules != "" && len(sheet.Rules) > 0 {
		sheet.Rules = nil
		if text, err = json.Marshal(sheet); err != nil {
			return err
		}
	}
	return os.WriteFile(s.Par, text, 0o600)
}

func download(ctx context.Context, from *client.Studio, digest, path string, progress func(done, total uint64)) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(from.Download(ctx, digest, f, progress), f.Close())
}
