package sqlstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"

	edgereelv1 "github.com/edgereel/edgereel/api/edgereel/v1"
)

const stepsPerPage = 100

// ErrUnknownRound is also returned for a round that the filter hides.
var ErrUnknownRound = errors.New("the reports have no such round")

func (r *round) reported() *edgereelv1.ReportedRound {
	out := &edgereelv1.ReportedRound{
		Round: r.id, Operator: r.operator, Wallet: r.wallet, Session: r.session, Game: r.game, ModuleDigest: r.moduleDigest, Mode: r.mode,
		Currency: r.currency, Exponent: uint32(r.exponent), BetMinor: r.betMinor, CostMinor: r.costMinor, WinMinor: r.winMinor, BalanceMinor: r.balanceMinor,
		Grant: r.grant, Status: r.status, Resolution: r.resolution, OpenedAtMs: r.openedMS, Shard: uint32(r.shard), JackpotMinor: r.jackpot.winMinor,
	}
	if r.status != statusOpen {
		out.ClosedAtMs, out.Day = r.timeMS, r.day
	}
	return out
}

// newestRounds reads both open and closed rounds.
func (v *View) newestRounds(ctx context.Context, where *conditions, limit int) ([]round, error) {
	newest := fmt.Sprintf(" ORDER BY round_number DESC LIMIT %d", limit)
	from := func(table string) string {
		return "SELECT * FROM (SELECT " + roundColumns + " FROM " + table + where.clause() + newest + ") AS " + table
	}
	rounds, err := selectRows[round](ctx, v.tx, from("rounds")+" UNION ALL "+from("open_rounds")+newest, where.args...)
	if err != nil {
		return nil, err
	}
	// Other reports notice missing details by comparing them with the totals, but a wallet has none.
	return rounds, checkPartitions(ctx, v.tx, "rounds")
}

func parsePageToken(token string, ifEmpty int64) (int64, error) {
	if token == "" {
		return ifEmpty, nil
	}
	n, err := strconv.ParseInt(token, 10, 64)
	if err != nil {
		return 0, ErrPageToken
	}
	return n, nil
}

// Rounds returns a page of a wallet's rounds, newest first.
func (v *View) Rounds(ctx context.Context, f Filter, wallet, pageToken string, limit int) (*edgereelv1.ListRoundsResponse, error) {
	before, err := parsePageToken(pageToken, math.MaxInt64)
	if err != nil {
		return nil, err
	}
	f.Game = storable(f.Game)
	where := f.conditions().and("wallet = ? AND round_number < ?", wallet, before)
	rounds, err := v.newestRounds(ctx, where.and("opened_ms >= ? AND opened_ms < ?", f.OpenedFromMS, cmp.Or(f.OpenedToMS, math.MaxInt64)), limit+1)
	res := &edgereelv1.ListRoundsResponse{Coverage: deletedCoverage(v.detailsFromDay)}
	if len(rounds) > limit {
		rounds, res.NextPageToken = rounds[:limit], strconv.FormatInt(rounds[limit-1].number, 10)
	}
	for _, r := range rounds {
		res.Rounds = append(res.Rounds, r.reported())
	}
	return res, err
}

// Round returns a round and a page of its steps.
func (v *View) Round(ctx context.Context, f Filter, id, pageToken string) (*edgereelv1.GetRoundResponse, error) {
	afterSeq, err := parsePageToken(pageToken, 0)
	if err != nil {
		return nil, err
	}
	wallet, number := splitRoundID(id)
	rounds, err := v.newestRounds(ctx, f.conditions().and("wallet = ? AND round_number = ? AND round = ?", wallet, number, id), 1)
	switch {
	case err != nil:
		return nil, err
	case len(rounds) == 0 && v.detailsFromDay != "":
		return nil, fmt.Errorf("%w; those that closed before %s have been deleted", ErrUnknownRound, v.detailsFromDay)
	case len(rounds) == 0:
		return nil, ErrUnknownRound
	}
	first, only := rounds[0].onlyStep()
	steps := []step{first}
	if !only {
		steps, err = selectRows[step](ctx, v.tx, "SELECT "+stepColumns+" FROM steps WHERE round = $1 AND seq > $2 ORDER BY seq LIMIT $3", id, afterSeq, stepsPerPage+1)
	}
	res := &edgereelv1.GetRoundResponse{Round: rounds[0].reported()}
	if r := &rounds[0]; pageToken == "" && (len(steps) == 0 || steps[0].seq != r.openedSeq) {
		res.Coverage = deletedCoverage(v.detailsFromDay, v.calendars.of(r.operator, r.shard).day(r.openedMS))
	}
	if len(steps) > stepsPerPage {
		steps, res.NextPageToken = steps[:stepsPerPage], strconv.FormatInt(steps[stepsPerPage-1].seq, 10)
	}
	for _, s := range steps {
		res.Steps = append(res.Steps, &edgereelv1.ReportedStep{
			Epoch: uint32(s.epoch), Seq: uint64(s.seq), Kind: s.kind, TimeMs: s.timeMS, RoundWinMinor: s.roundWinMinor, BalanceMinor: s.balanceMinor,
		})
	}
	return res, err
}
