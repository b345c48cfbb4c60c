package push

import (
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/node/registry"
)

// Message converts a release or a revision to its API representation.
func Message(r *registry.Release, seq uint64) *edgereelv1.Release {
	m := &edgereelv1.Release{
		Game: r.Game, Version: r.Version, Family: r.Family, Variant: r.Variant, Studio: r.Studio, KeyId: r.KeyID, State: string(r.Phase),
		CanaryShareX10000: r.ShareX10000, Module: text(r.Module), Envelope: text(r.Envelope), ParSheet: text(r.ParSheet), Report: text(r.Report),
		ModuleBytes: uint64(r.ModuleBytes), RegistrySeq: seq, FrontEnd: text(r.FrontEnd), Unproved: r.Unproved, Revises: r.Revises(), Replaced: r.Replaced,
	}
	for _, x := range r.Modes {
		m.Modes = append(m.Modes, &edgereelv1.Mode{Name: x.Name, CostX100: uint32(x.CostX100), Rtp: x.RTP, MaxWinX: uint64(x.MaxWinX)})
	}
	for _, h := range r.History {
		m.History = append(m.History, stepMessage(h))
	}
	for _, x := range r.Revisions {
		m.Revisions = append(m.Revisions, &edgereelv1.ReleaseRevision{Version: x.Version, LastStep: stepMessage(x.History[len(x.History)-1])})
	}
	for _, s := range r.Switches {
		m.Switches = append(m.Switches, &edgereelv1.RevisionSwitch{Version: s.Version, AtMs: s.AtMS})
	}
	for _, a := range r.Alarms {
		if a.Kind != "" {
			m.Alarms = append(m.Alarms, &edgereelv1.RtpAlarm{Mode: a.Mode, Kind: string(a.Kind), Reason: a.Reason, AtMs: a.AtMS, Suspended: a.Suspended})
		}
	}
	return m
}

func stepMessage(h registry.Step) *edgereelv1.ReleaseStep {
	return &edgereelv1.ReleaseStep{
		State: string(h.Phase), Person: h.Person, Reason: h.Reason, AtMs: h.AtMS, ShareX10000: h.ShareX10000,
		Actor: h.Actor, PersonVerified: registry.Verified(h.Actor, h.Person), AcceptedReport: text(h.Accepted),
	}
}

// text formats a digest, or returns "" for the zero digest.
func text(d registry.Digest) string {
	if d.IsZero() {
		return ""
	}
	return d.String()
}
