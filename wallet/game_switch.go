package wallet

// CodeOtherGameActive means that the jurisdiction forbids simultaneous games, and the wallet has
// just played another one.
const CodeOtherGameActive Code = "other_game_active"

// lastGame holds a wallet's latest steps while its jurisdiction forbids simultaneous games. The
// rule ignores sessions, because a closed tab leaves its session open, and a client can close
// one after every round.
type lastGame struct {
	game      string
	steppedMS int64
	// otherMS is the time of the last step in any other game, or 0.
	otherMS int64
}

func (l *lastGame) stepOutsideMS(game string) int64 {
	if game == l.game {
		return l.otherMS
	}
	return l.steppedMS
}

func (s *Shard) gameSwitchMS(a *account) int64 {
	return s.operators[a.operator].settings().Rules.GameSwitchMS
}

// checkGameSwitch refuses a new round that follows a step in another game too closely.
func (s *Shard) checkGameSwitch(a *account, game string) error {
	steppedMS := a.lastGame.stepOutsideMS(game)
	if steppedMS == 0 {
		return nil
	}
	if s.waited(steppedMS) >= s.gameSwitchMS(a) {
		return nil
	}
	refusal := refuse(CodeOtherGameActive, "only one game may be played at a time; game %q can start %d ms after the last step in another", game, s.gameSwitchMS(a))
	refusal.Resume = &Resume{Limit: "game_switch", AtMS: s.waitEndMS(steppedMS, s.gameSwitchMS(a))}
	return refusal
}

// noteGame records a step. Steps taken on the player's behalf do not count.
func (s *Shard) noteGame(a *account, game string, req *PlayRequest) {
	switch {
	case s.gameSwitchMS(a) == 0:
		a.lastGame = lastGame{}
	case req.Person == "":
		a.lastGame = lastGame{game: game, steppedMS: s.nowMS, otherMS: a.lastGame.stepOutsideMS(game)}
	}
}

func (l *lastGame) pack(w *writer, n *names) {
	if l.game != "" {
		w.byte(tagLastGame)
		w.uint(n.number(l.game))
		w.int(l.steppedMS)
		w.int(l.otherMS)
	}
}

func (l *lastGame) unpack(r *reader, list []string) {
	if r.tagged(tagLastGame) {
		*l = lastGame{r.name(list), r.int(), r.int()}
		r.set(l.game != "")
	}
}
