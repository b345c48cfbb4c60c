package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/client"
)

// decider is the part of *client.Studio that a decision uses.
type decider interface {
	releaseReader
	Releases(ctx context.Context, game string) (*edgereelv1.ListReleasesResponse, error)
	Move(ctx context.Context, request *edgereelv1.MoveReleaseRequest) (*edgereelv1.Release, error)
}

// decide completes and sends a request, and returns the release from the response. The decision
// applies only to the state in --etag, or else to the state that the command has read and examined.
func (m *moveFlags) decide(
	ctx context.Context, std *streams, s decider, request *edgereelv1.MoveReleaseRequest,
) (*edgereelv1.Release, error) {
	person, err := personOf(m.Person)
	if err != nil {
		return nil, err
	}
	request.Game = m.Name.game
	request.Version = m.Name.version
	request.Person = person
	request.Reason = m.Reason
	seen, live, err := m.read(ctx, s)
	if err != nil {
		return nil, err
	}
	if m.prepare != nil {
		if err := m.prepare(seen, request); err != nil {
			return nil, err
		}
	}
	request.Etag = cmp.Or(m.ETag, seen.GetEtag())
	if m.ETag == "" {
		if err := m.confirm(ctx, std, seen, live, request); err != nil {
			return nil, err
		}
	}
	moved, err := s.Move(ctx, request)
	call, failed := errors.AsType[*client.Error](err)
	switch {
	case !failed:
	case request.GetEtag() == "":
		return recordedDespite(ctx, s, seen, request, err)
	case call.Effect == client.Unknown:
		return nil, fmt.Errorf("%w; it is safe to repeat the command with --etag %s", err, request.GetEtag())
	case call.Code == "unknown_field" && m.ETag != "":
		return nil, errors.New("a node that has not been upgraded cannot compare an etag: repeat the command without --etag")
	case call.Code == "unknown_field":
		request.Etag = ""
		if moved, err = s.Move(ctx, request); err != nil {
			return recordedDespite(ctx, s, seen, request, err)
		}
	}
	return moved, err
}

// read returns the release, and the game's live release if the list has one. Unlike a review, the
// list does not wait for a region that has just failed.
func (m *moveFlags) read(ctx context.Context, s decider) (release, live *edgereelv1.Release, _ error) {
	if m.prepare == nil {
		list, err := s.Releases(ctx, m.Name.game)
		if err != nil {
			return nil, nil, err
		}
		for _, r := range list.GetReleases() {
			if r.GetVersion() == m.Name.version {
				release = r
			} else if r.GetState() == "live" {
				live = r
			}
		}
	}
	if release != nil {
		return release, live, nil
	}
	found, err := s.Release(ctx, m.Name.game, m.Name.version)
	return found.GetRelease(), nil, err
}

// confirm asks about an effect that the author may not expect. Without a terminal, it refuses those
// effects that are not the command's usual purpose.
func (m *moveFlags) confirm(
	ctx context.Context, std *streams, seen, live *edgereelv1.Release, request *edgereelv1.MoveReleaseRequest,
) error {
	question := unexpectedEffect(seen, live, request)
	switch {
	case m.Yes:
		return nil
	case std.isInteractive():
		return askYesOrNo(ctx, std, question+weightyEffect(seen, request))
	case question == "":
		return nil
	case seen.GetEtag() == "":
		return fmt.Errorf("%s To confirm that, repeat the command with --yes", question)
	}
	return fmt.Errorf("%s To confirm that, repeat the command with --etag %s, or with --yes", question, seen.GetEtag())
}

// unexpectedEffect describes what a request would do that it would not have done in an earlier
// state, which its author may have seen last. It returns "" if there is nothing.
func unexpectedEffect(r, live *edgereelv1.Release, request *edgereelv1.MoveReleaseRequest) string {
	name := r.GetGame() + "@" + r.GetVersion()
	isLive := r.GetState() == "live"
	switch request.GetTo() {
	case "retired":
		if isLive && r.GetRevises() == "" {
			return fmt.Sprintf("%s is live, so retiring it switches the game off.", name)
		}
	case "rolled_back":
		if isLive && r.GetPreviousVersion() != "" && r.GetSkippedVersion() != "" {
			return fmt.Sprintf("%s has been retired, so rolling back %s makes %s live.",
				r.GetSkippedVersion(), name, r.GetPreviousVersion())
		}
	case "live":
		step := lastStepOf(live)
		overtaken := live != nil && step.GetAtMs() >= lastStepOf(r).GetAtMs()
		if r.GetState() == "approved" && overtaken && step.GetPerson() != request.GetPerson() {
			return fmt.Sprintf("%s has made %s live since %s was approved, so this promotion retires %[2]s.",
				step.GetPerson(), live.GetVersion(), name)
		}
	}
	return ""
}

// weightyEffect describes an effect that scripts rely on, but that a person may not know of.
func weightyEffect(r *edgereelv1.Release, request *edgereelv1.MoveReleaseRequest) string {
	if request.GetTo() == "retired" && r.GetPinned() {
		return "A catalogue pins this version, so its brand gets no new rounds of the game."
	}
	if alarm := alarmOf(r, request.GetClearAlarm()); alarm.GetSuspended() {
		return fmt.Sprintf("Mode %s is suspended, and takes new rounds again: %s.", alarm.GetMode(), alarm.GetReason())
	}
	return ""
}

func alarmOf(r *edgereelv1.Release, mode string) *edgereelv1.RtpAlarm {
	i := slices.IndexFunc(r.GetAlarms(), func(a *edgereelv1.RtpAlarm) bool { return a.GetMode() == mode })
	if i < 0 {
		return nil
	}
	return r.GetAlarms()[i]
}

func lastStepOf(r *edgereelv1.Release) *edgereelv1.ReleaseStep {
	history := r.GetHistory()
	if len(history) == 0 {
		return nil
	}
	return history[len(history)-1]
}

// askYesOrNo returns nil if there is no question, or if the user agrees.
func askYesOrNo(ctx context.Context, std *streams, question string) error {
	if question == "" {
		return nil
	}
	fmt.Fprintf(std.err, "%s Continue? [y/N] ", question)
	if answer := strings.ToLower(std.readLine(ctx)); answer != "y" && answer != "yes" {
		return errNotConfirmed
	}
	return nil
}

// recordedDespite handles the failure of a request without an etag, which is all that a node of
// v0.9.0 takes. It returns the release if the outcome was unknown, and its next step is this request.
func recordedDespite(
	ctx context.Context, s releaseReader, seen *edgereelv1.Release, asked *edgereelv1.MoveReleaseRequest, failure error,
) (*edgereelv1.Release, error) {
	if call, ok := errors.AsType[*client.Error](failure); !ok || call.Effect != client.Unknown {
		return nil, failure
	}
	found, err := s.Release(ctx, asked.GetGame(), asked.GetVersion())
	if err != nil {
		return nil, failure
	}
	now := found.GetRelease()
	if mode := asked.GetClearAlarm(); alarmOf(seen, mode) != nil && alarmOf(now, mode) == nil {
		return now, nil
	}
	if len(now.GetHistory()) <= len(seen.GetHistory()) {
		return nil, failure
	}
	step := now.GetHistory()[len(seen.GetHistory())]
	sameAuthor := step.GetPerson() == asked.GetPerson() && step.GetReason() == asked.GetReason()
	if sameAuthor && step.GetState() == asked.GetTo() && step.GetShareX10000() == asked.GetShareX10000() {
		return now, nil
	}
	return nil, failure
}

// describeEffect names the other version that a move concerns, from the response to that move.
func describeEffect(moved *edgereelv1.Release, to string) string {
	switch {
	case moved.GetEtag() == "": // a node of v0.9.0 names no other version
	case moved.GetState() != to:
		return "The decision was applied, and the release has changed again since."
	case to == "live" && moved.GetPreviousVersion() != "":
		return fmt.Sprintf("A rollback restores %s.", moved.GetPreviousVersion())
	case to != "rolled_back" && to != "retired":
	case moved.GetLiveVersion() == "":
		return fmt.Sprintf("No version of %s is live.", moved.GetGame())
	default: // a halt, a quarantine or a pin may keep players from getting it
		return fmt.Sprintf("The live version is %s.", moved.GetLiveVersion())
	}
	return ""
}
