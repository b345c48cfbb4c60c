package leader

import (
	"context"
	"errors"
	"slices"

	"github.com/edgereel/edgereel/api"
	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
	"github.com/edgereel/edgereel/gamelogic"
	"github.com/edgereel/edgereel/node/rounds"
	"github.com/edgereel/edgereel/wallet"
)

// The verdicts and the kinds of rounds in a PlayCheck.
const (
	verdictYes     = "yes"
	verdictLimited = "limited"
	verdictNo      = "no"
	verdictUnknown = "unknown"

	roundPaid = "paid"
	roundFree = "free"
	roundOpen = "open"
)

// checkPlay reports what a launch of each of the brand's games would lead to. It proposes nothing,
// and calls neither a module, the casino nor another shard. The read that returned v has brought
// the shard's time up to date.
func (s *Service) checkPlay(ctx context.Context, v *wallet.View, box *wallet.Outbox) *edgereelv1.PlayCheck {
	check := &edgereelv1.PlayCheck{}
	unchecked := s.uncheckedFor(v, box)
	stuckDebt := s.explainStuckDebt(box)
	for _, game := range s.gamesOf(v) {
		var attempts []wallet.Attempt
		s.cfg.Group.View(func(sh *wallet.Shard) { attempts = sh.Rehearse(v.Wallet, game, s.stakeMultiple) })
		// Each way to pay gets one line: its first attempt that is not refused, or else its first.
		var lines []*edgereelv1.RoundCheck
		for _, attempt := range attempts {
			line := s.checkAttempt(ctx, v, game, &attempt)
			if stuckDebt != "" && line.GetVerdict() != verdictNo && !attempt.Continues {
				line.Verdict = verdictNo
				line.Explanation = stuckDebt
				line.Refusal = api.DetailOf(APIError(unconfirmedDebt()))
			}
			if line.GetVerdict() == verdictYes && !attempt.Continues && len(unchecked) > 0 {
				line.Verdict, check.Unchecked = verdictUnknown, unchecked
			}
			if last := len(lines) - 1; last < 0 || lines[last].GetGrantId() != line.GetGrantId() {
				lines = append(lines, line)
			} else if lines[last].GetVerdict() == verdictNo && line.GetVerdict() != verdictNo {
				lines[last] = line
			}
		}
		check.Rounds = append(check.Rounds, lines...)
	}
	check.Verdict, check.Summary = summarizeRounds(check.GetRounds())
	return check
}

// gamesOf returns the games in the brand's catalogue, and those in which the wallet has a round.
func (s *Service) gamesOf(v *wallet.View) (games []string) {
	s.cfg.Group.View(func(sh *wallet.Shard) {
		profile, _ := sh.OperatorProfile(v.Operator)
		for _, g := range sh.Games() {
			_, listed := profile.Offer(g.Game, "")
			if listed || slices.ContainsFunc(v.Sessions, func(ses wallet.SessionView) bool { return ses.Game == g.Game && ses.Round != nil }) {
				games = append(games, g.Game)
			}
		}
	})
	return games
}

// uncheckedFor lists what can refuse a new round, but is found out only by trying.
func (s *Service) uncheckedFor(v *wallet.View, box *wallet.Outbox) (unchecked []string) {
	if v.Seamless {
		unchecked = append(unchecked, "The casino was not asked. It may be unreachable, or refuse a bet because of the player's balance, their login or its own rules.")
	}
	if needsToken(box) {
		unchecked = append(unchecked,
			"The casino has refused an earlier win because of the player's token. A new launch sends it again.")
	} else if owesPlayer(box) {
		unchecked = append(unchecked, "The casino has not confirmed an earlier win or refund. No bet is placed until it does.")
	}
	s.cfg.Group.View(func(sh *wallet.Shard) {
		if sh.NeedsSiblings(v.Wallet) {
			unchecked = append(unchecked, "Recent play in the player's other wallets also counts towards the session time limit. Check those wallets too.")
		}
	})
	return unchecked
}

func (s *Service) checkAttempt(ctx context.Context, v *wallet.View, game string, attempt *wallet.Attempt) *edgereelv1.RoundCheck {
	req := &attempt.Request
	line := &edgereelv1.RoundCheck{Game: game, Kind: roundPaid, Mode: req.Mode, StakeMinor: req.StakeMinor, GrantId: req.GrantID}
	if attempt.Continues {
		line.Kind = roundOpen
	} else if req.GrantID != "" {
		line.Kind = roundFree
	}
	err := s.admitAttempt(ctx, v.Operator, attempt)
	if err == nil {
		err = s.checkStakesShown(v, game, attempt.Evaluation.Digest)
	}
	switch refusal, refused := errors.AsType[*wallet.Refusal](err); {
	case err == nil:
		line.Verdict, line.Explanation = verdictYes, explainAccepted(v, attempt)
	case refused:
		line.Verdict, line.Explanation, line.Refusal = verdictNo, explainRefusal(v, attempt, refusal), api.DetailOf(APIError(err))
		line.Refusal.Block = s.blockBehind(&Call{Request: &edgereelv1.PlayRequest{Wallet: v.Wallet.String()}}, err)
	default:
		line.Verdict, line.Explanation = verdictUnknown, "The shard's leader is not ready to run the game. If that lasts, an administrator should run edgereel doctor."
	}
	return line
}

// admitAttempt makes the leader's own checks of a step, up to the point where it would decrypt the seed.
func (s *Service) admitAttempt(ctx context.Context, operator string, attempt *wallet.Attempt) error {
	if attempt.Err != nil {
		return attempt.Err
	}
	call := &Call{Principal: &edgereelv1.Principal{Operator: operator}, Request: &edgereelv1.PlayRequest{StakeMinor: attempt.Request.StakeMinor}}
	if s.cfg.Admit != nil && !s.cfg.Admit(call.Request) {
		return &wallet.Refusal{Effect: wallet.NotAppliedRetryable, Code: CodeDiskFull, Detail: "the disk of the shard's leader is nearly full"}
	}
	if err := s.fenced(); err != nil {
		return err
	}
	p := spin{service: s, call: call, step: attempt.Request, evaluation: attempt.Evaluation}
	if err := p.admit(); err != nil {
		return err
	}
	if attempt.Continues {
		return rounds.Check(s.cfg.Modules, p.evaluation.Digest, p.evaluation.MeterVersion, p.evaluation.FuelPerStep)
	}
	return rounds.CheckOpening(ctx, s.cfg.Modules, p.step, p.evaluation)
}

// stakeMultiple returns the lowest stake that a module takes in a mode, or 1 if it is not loaded.
func (s *Service) stakeMultiple(module wallet.Hash, mode string) int64 {
	game := s.cfg.Modules.Game(module)
	if game == nil {
		return 1
	}
	m := game.Manifest()
	if i := slices.IndexFunc(m.Modes, func(x gamelogic.Mode) bool { return x.Name == mode }); i >= 0 {
		for n := int64(1); n <= 100; n++ { // costs are in hundredths of the stake
			if _, _, err := m.Cost(m.Modes[i], n*m.StakeMultipleMinor); err == nil {
				return n * m.StakeMultipleMinor
			}
		}
	}
	return m.StakeMultipleMinor
}
