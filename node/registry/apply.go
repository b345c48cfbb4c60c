package registry

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
)

// editing holds the new state that Apply is building. It shares data with the previous
// state and copies each part before modifying it.
type editing struct {
	*State
	op *Op
	// edited holds the games that the operation has copied or created.
	edited []*storedGame
}

// Apply returns the state after op, and op's result. If op is refused, the returned
// state is s.
func (s *State) Apply(op *Op) (*State, Result) {
	if op.CountPots != nil || op.AwardPot != nil {
		return s.applyToPots(op)
	}
	if before, ok := s.known[op.ID]; ok {
		if before.Sum != op.sum() {
			return s, Result{Seq: s.seq, Refusal: refuse(CodeIDReused, "Use a unique id for every operation.", "id %s was already used for a different operation", op.ID)}
		}
		return s, Result{Seq: before.Seq, Repeated: true}
	}
	e := &editing{State: s.copy(), op: op}
	e.activate(op.Version)
	e.seq++
	e.atMS = max(s.atMS, op.AtMS)
	if r := e.apply(); r != nil {
		return s, Result{Seq: s.seq, Refusal: r}
	}
	for _, g := range e.edited {
		g.measure(s.games.get(g.ID), e.seq)
	}
	e.remember()
	e.record(s)
	if s.rules < switchRules && e.rules >= switchRules {
		e.switchAll()
	}
	return e.State, Result{Seq: e.seq}
}

// copy returns a shallow copy. Use editStudio or editGame before modifying a studio or
// game in it.
func (s *State) copy() *State {
	c := *s
	c.known, c.recent = maps.Clone(s.known), slices.Clone(s.recent)
	return &c
}

func (e *editing) remember() {
	a := applied{ID: e.op.ID, Seq: e.seq, Sum: e.op.sum()}
	e.recent = append(e.recent, a)
	e.known[a.ID] = a
	if len(e.recent) > rememberedOps {
		delete(e.known, e.recent[0].ID)
		e.recent = e.recent[1:]
	}
}

func (e *editing) apply() *Refusal {
	if r := e.op.check(); r != nil {
		return r
	}
	if r := e.CheckETag(e.op); r != nil {
		return r
	}
	switch op := e.op; {
	case op.ETag != "" && !e.ComparesETags():
		return invalid("etags need version %d of the registry's rules", etagRules)
	case op.usesReview() && e.rules < actorRules:
		return invalid("reviews of releases need ledger version 6")
	case op.Found != nil:
		return e.found(op.Found)
	case op.AddKey != nil:
		return e.addKey(op.AddKey)
	case op.RevokeKey != nil:
		return e.revokeKey(op.RevokeKey)
	case op.Draft != nil:
		return e.draft(op.Draft)
	case op.Revise != nil:
		return e.revise(op.Revise)
	case op.Verdict != nil:
		return e.verdict(op.Verdict)
	case op.TakeOver != nil:
		return e.takeOver(op.TakeOver)
	case op.Trust != nil:
		return e.setTrust(op.Trust)
	case op.Place != nil:
		return e.place(op.Place)
	case op.PutOperator != nil:
		return e.putOperator(op.PutOperator)
	case op.PutLanguage != nil:
		return e.putLanguage(op.PutLanguage)
	case op.Note != nil:
		return nil // it changes only the audit log
	case op.RequireTokens != nil:
		e.byToken = true
		return nil
	case op.SwitchDraws != nil:
		e.keepsFirstDraws = false
		return nil
	case op.SwitchCaps != nil:
		return e.switchCaps(op.SwitchCaps)
	case op.RaiseAlarm != nil:
		return e.raiseAlarm(op.RaiseAlarm)
	case op.ClearAlarm != nil:
		return e.clearAlarm(op.ClearAlarm)
	case op.ReserveGrant != nil:
		return e.reserveGrant(op.ReserveGrant)
	case op.ReleaseGrant != nil:
		e.releaseGrant(op.ReleaseGrant)
		return nil
	case op.AdjustPot != nil:
		return e.adjustPot(op.AdjustPot)
	case op.Overtake != nil:
		return e.overtake(op.Overtake)
	default:
		return e.move(op.Move)
	}
}

// editStudio returns a modifiable copy of a studio, creating the studio if needed.
func (e *editing) editStudio(name string) *Studio {
	c := Studio{Name: name}
	if st := e.Studio(name); st != nil {
		c.Keys = slices.Clone(st.Keys)
	}
	e.studios = e.studios.with(name, e.seq, &c)
	return &c
}

func (e *editing) found(op *Found) *Refusal {
	for i := range op.Releases {
		r := op.Releases[i].clone()
		if e.Game(r.Game) != nil {
			continue
		}
		r.KeyID, r.Pusher, r.Attempt, r.ShareX10000, r.History = "", e.op.Person, e.op.ID, 0, nil
		r.Played, r.LiveSeq = true, e.seq
		e.step(r, Live)
		if e.Studio(r.Studio) == nil {
			e.editStudio(r.Studio)
		}
		// Shards already start with the built-in games in their catalogues. Those
		// entries count as older than every registry change, so ChangedSeq only has to
		// be non-zero.
		e.putGame(&Game{ID: r.Game, Studio: r.Studio, ChangedSeq: e.seq, Releases: []*Release{r}})
	}
	return nil
}

// KeyID returns the ID of a public key.
func KeyID(publicKey []byte) string {
	sum := sha256.Sum256(publicKey)
	return hex.EncodeToString(sum[:8])
}

func (e *editing) addKey(op *AddKey) *Refusal {
	id := KeyID(op.PublicKey)
	if studio, k, ok := e.KeyOf(id); ok {
		if k.Revoked {
			return refuse(CodeKeyRevoked, "Generate a new key pair.", "key %s of studio %s was revoked and cannot be added again", id, studio)
		}
		return refuse(CodeKeyExists, "The key can already be used for signing.", "key %s belongs to studio %s already", id, studio)
	}
	if st := e.Studio(op.Studio); st != nil && len(st.Keys) >= maxKeys {
		return refuse(CodeTooMany, "Create another studio, or use the existing keys.", "studio %s has %d keys, revoked ones included", op.Studio, maxKeys)
	}
	st := e.editStudio(op.Studio)
	st.Keys = append(st.Keys, Key{ID: id, PublicKey: op.PublicKey, AddedMS: e.atMS, AddedBy: e.op.Person, Reason: e.op.Reason})
	return nil
}

func (e *editing) revokeKey(op *RevokeKey) *Refusal {
	st := e.Studio(op.Studio)
	if st == nil {
		return unknownStudio(op.Studio)
	}
	k, ok := st.Key(op.KeyID)
	switch {
	case !ok:
		return refuse(CodeUnknownKey, "List the studio's keys.", "studio %s has no key %s", op.Studio, op.KeyID)
	case k.Revoked:
		return refuse(CodeKeyRevoked, "No action is needed.", "key %s is already revoked", op.KeyID)
	}
	st = e.editStudio(op.Studio)
	for i := range st.Keys {
		if k := &st.Keys[i]; k.ID == op.KeyID {
			k.Revoked, k.RevokedMS, k.RevokedBy, k.Reason = true, e.atMS, e.op.Person, e.op.Reason
		}
	}
	return nil
}

func unknownStudio(name string) *Refusal {
	return refuse(CodeUnknownStudio, "Add the studio's first key.", "there is no studio %s", name)
}

// signer returns a refusal unless keyID is an active key of the studio.
func (e *editing) signer(studio, keyID string) *Refusal {
	st := e.Studio(studio)
	if st == nil {
		return unknownStudio(studio)
	}
	k, ok := st.Key(keyID)
	switch {
	case !ok:
		return refuse(CodeUnknownKey, "Sign with a key of the studio, or have this one added.", "studio %s has no key %s", studio, keyID)
	case k.Revoked:
		return refuse(CodeKeyRevoked, "Push again, signed with an active key.", "key %s of studio %s was revoked, so its signatures are not accepted", keyID, studio)
	}
	return nil
}

func (e *editing) step(r *Release, phase Phase) {
	// Replaced marks a formerly live release that a rollback can restore. From rules
	// version 2, the release keeps that flag if it is approved again or becomes a
	// canary. Any other phase clears the flag.
	r.Replaced = r.Replaced && e.rules >= 2 && (phase == Approved || phase == Canary)
	r.Phase = phase
	r.History = append(r.History, Step{Phase: phase, Actor: e.op.Actor, Person: e.op.Person, Reason: e.op.Reason, AtMS: e.atMS, ShareX10000: r.ShareX10000})
}

func (e *editing) draft(op *DraftOp) *Refusal {
	if e.byToken && e.op.Actor == "" {
		return unnamedActor()
	}
	in := &op.Release
	if r := e.signer(in.Studio, in.KeyID); r != nil {
		return r
	}
	g := e.Game(in.Game)
	switch {
	case g == nil:
		if r := e.checkRoomForGame(in.Studio); r != nil {
			return r
		}
		g = &Game{ID: in.Game, Studio: in.Studio}
		e.putGame(g)
	case g.Studio != in.Studio:
		return refuse(CodeWrongStudio, "Choose a game id of your own.", "game %s belongs to studio %s", in.Game, g.Studio)
	}
	if r := e.sameReturn(in); r != nil {
		return r
	}
	if r := e.checkRoom(g, in.Version); r != nil {
		return r
	}
	g = e.editGame(in.Game)
	r := in.clone()
	r.Pusher, r.Attempt, r.Report, r.Played, r.LiveSeq, r.ShareX10000, r.History = e.op.Person, e.op.ID, Digest{}, false, 0, 0, nil
	r.Unproved, r.Wrong, r.Earlier, r.Alarms = false, false, nil, nil
	r.Revisions, r.Switches, r.Open, r.Against = nil, nil, nil, ""
	r.PayTable = nil
	old := g.Release(in.Version)
	switch {
	case old == nil && len(g.Releases) >= maxReleases:
		return refuse(CodeTooMany, "Continue under a new game id.", "game %s has %d releases", in.Game, maxReleases)
	case old == nil:
		g.Releases = append(g.Releases, r)
	case old.Replaceable():
		// Players never saw this version, so a corrected or retried push may replace
		// it.
		if refusal := r.succeed(old); refusal != nil {
			return refusal
		}
		g.Releases[slices.Index(g.Releases, old)] = r
	default:
		return refuse(CodeVersionExists, "Raise the version in the manifest and push again.",
			"version %s of game %s exists and is %s", in.Version, in.Game, old.Phase)
	}
	// A background check must have room for its verdict, or it would never end.
	if len(r.History) >= maxSteps || r.Check != nil && len(r.History) == maxSteps-1 {
		return tooManySteps(r)
	}
	e.step(r, Draft)
	return nil
}

// sameReturn refuses r if its theoretical return (RTP) differs from that of a release
// of the same game that has already been played. Releases belong to the same game if
// they have the same family and variant or, from rules version 2, the same game ID.
func (e *editing) sameReturn(r *Release) *Refusal {
	var now *Release
	if g := e.Game(r.Game); g != nil {
		now = g.lastLive()
	}
	var related []*Release
	for _, g := range e.games {
		if g.name == r.Game || slices.Contains(g.value.playedAs, r.reportGame()) {
			related = append(related, g.value.Releases...)
		}
	}
	for _, x := range related {
		named := x.reportGame() == r.reportGame()
		if !x.Played || !named && (e.rules < 2 || x.Game != r.Game) {
			continue
		}
		newer := e.rules >= 2
		if newer && now != nil {
			// Version 1 of the registry's rules missed some RTP changes, so the live
			// release may already have a different RTP than the earlier release x. A
			// new release could not match them both. In that case, use version 1's
			// more lenient comparison for x.
			_, _, _, differed := changedReturn(x, now, true)
			newer = !differed
		}
		if !named && !newer {
			continue
		}
		if mode, was, is, changed := changedReturn(x, r, newer); changed {
			return refuse(CodeRTPChanged, "Release it under a new game id and, if it belongs to a family, as a new variant.",
				"mode %s of %s %s returns %s, and %s in this release: a change of theoretical return is a new game",
				mode, x.Game, x.Version, was, is)
		}
	}
	return nil
}

func (e *editing) verdict(op *Verdict) *Refusal {
	r, refusal := e.edit(op.Game, op.Version)
	if refusal != nil {
		return refusal
	}
	switch {
	case r.Attempt != op.Attempt:
		return refuse(CodeStale, "Check the release's status: a later push replaced this one.", "the check belongs to another push of %s %s", op.Game, op.Version)
	case r.Phase != Draft:
		return refuse(CodeWrongState, "No action is needed.", "%s %s is %s, not a draft", op.Game, op.Version, r.Phase)
	}
	phase := Rejected
	if op.Passed {
		phase = Checked
	} else if op.Unproved {
		phase = NeedsReview
	}
	r.Report, r.Unproved, r.Wrong = op.Report, op.Unproved, op.Wrong
	e.step(r, phase)
	return nil
}

// edit returns a modifiable copy of a release.
func (e *editing) edit(game, version string) (*Release, *Refusal) {
	if e.Game(game) == nil {
		return nil, refuse(CodeUnknownGame, "List the releases.", "there is no game %s", game)
	}
	if e.Game(game).Release(version) == nil {
		return nil, refuse(CodeUnknownVersion, "List the releases of the game.", "game %s has no version %s", game, version)
	}
	r := e.editRelease(game, version)
	if len(r.History) >= maxSteps && !e.withdraws() {
		return nil, tooManySteps(r)
	}
	return r, nil
}

// withdraws reports whether the operation is a rollback or retirement that may exceed
// the limit on a release's history. Version 2 of the registry's rules allows this so
// that a release can always be withdrawn. The history still cannot grow forever,
// because a release that is over the limit cannot be approved again.
func (e *editing) withdraws() bool {
	return e.rules >= 2 && e.op.Move != nil && (e.op.Move.To == RolledBack || e.op.Move.To == Retired)
}

func tooManySteps(r *Release) *Refusal {
	return refuse(CodeTooMany, "Push another version.", "%s %s has a history of %d steps", r.Game, r.Version, maxSteps)
}
