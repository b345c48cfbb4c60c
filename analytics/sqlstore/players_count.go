package sqlstore

import (
	"context"
	"slices"
)

// Merging the sets of every day and game takes seconds for a month of a large catalogue. Once a
// day or a month has ended, its merged sets and their sizes are therefore stored in period_players.

// countPeriod merges the sets of one period that has ended, and returns false if none is left.
func (s *Store) countPeriod(ctx context.Context) (found bool, _ error) {
	err := s.db.write(ctx, func(tx dbTx) error {
		v, err := s.view(ctx, tx)
		if err != nil {
			return err
		}
		// The lock makes a batch that changes the period wait, and mark it as not counted afterwards.
		var period string
		today := v.firstOpenDay("")
		err = scan(ctx, tx, "SELECT period FROM player_periods WHERE counted = 0 AND period < $1 AND period <> $2 ORDER BY period DESC LIMIT 1 FOR UPDATE",
			[]any{today, monthOf(today)}, &period)
		if found = period != ""; err != nil || !found {
			return err
		}
		if err := tx.exec(ctx, "DELETE FROM period_players WHERE period = $1", period); err != nil {
			return err
		}
		if err := scan(ctx, tx, "SELECT wallets FROM store_state", nil, &v.wallets); err != nil {
			return err
		}
		for chunk := int64(0); chunk*chunkWallets < v.wallets; chunk++ {
			if err := v.storeMergedSets(ctx, period, chunk); err != nil {
				return err
			}
		}
		return tx.exec(ctx, "UPDATE player_periods SET counted = 1 WHERE period = $1", period)
	})
	return found, err
}

func (v *View) storeMergedSets(ctx context.Context, period string, chunk int64) error {
	sets := map[cell][][]byte{}
	err := v.readSets(ctx, dailySets, Filter{}.within(period, period).conditions(), chunk, func(c cell, set []byte) {
		brand := cell{operator: c.operator, currency: c.currency}
		sets[brand] = append(sets[brand], set)
		if c.day = ""; isMonth(period) && c.game != "" {
			sets[c] = append(sets[c], set)
		}
	})
	if err != nil {
		return err
	}
	var rows [][]any
	var merged union
	for c, list := range sets {
		members := merged.members(list)
		rows = append(rows, []any{period, c.game, chunk, c.operator, c.currency, int64(len(members)), encodeSet(members)})
	}
	return v.tx.insert(ctx, "period_players", "period, game, chunk, operator, currency, players, members", rows)
}

// The two sources of sets.
const (
	dailySets  = "SELECT day, operator, game, currency, members FROM daily_players"
	periodSets = "SELECT period, operator, game, currency, members FROM period_players"
)

func (v *View) readSets(ctx context.Context, source string, where *conditions, chunk int64, visit func(cell, []byte)) error {
	var c cell
	var set []byte
	where.and("chunk = ?", chunk)
	return v.tx.query(ctx, source+where.clause(), where.args, []any{&c.day, &c.operator, &c.game, &c.currency, &set}, func() { visit(c, set) })
}

// playerSources says where the players of a report's days are.
type playerSources struct {
	// Each of sized is the only source of its rows. A wallet has one operator and one currency, so
	// the sizes of their sets can be added.
	sized []string
	// The sets of periods in period_players and of days in daily_players have to be merged.
	periods, days []string
}

func (v *View) playerSources(ctx context.Context, f Filter, by Grouping) (p playerSources, _ error) {
	days, err := v.activeDays(ctx, f)
	if err != nil || len(days) == 0 {
		return p, err
	}
	var period string
	counted := map[string]bool{}
	err = v.tx.query(ctx, "SELECT period FROM player_periods WHERE counted = 1 AND period >= $1 AND period <= $2", []any{monthOf(days[0]), days[len(days)-1]},
		[]any{&period}, func() { counted[period] = true })
	var periods []string
	for _, day := range days {
		switch month := monthOf(day); {
		case !by.Day && counted[month] && f.coversMonth(month):
			periods = append(periods, month)
		case !needsGames(f, by) && counted[day]:
			periods = append(periods, day)
		default:
			p.days = append(p.days, day)
		}
	}
	periods = slices.Compact(periods)
	sources := map[cell]int{}
	for _, period := range slices.Concat(periods, p.days) {
		sources[by.group(cell{day: period})]++
	}
	severalGames := f.LimitGames && f.Game == "" && !by.Game
	for _, period := range periods {
		if sources[by.group(cell{day: period})] == 1 && !severalGames {
			p.sized = append(p.sized, period)
		} else {
			p.periods = append(p.periods, period)
		}
	}
	return p, err
}

// countPlayers returns the number of distinct wallets in each group.
func (v *View) countPlayers(ctx context.Context, f Filter, by Grouping) (map[cell]int64, error) {
	p, err := v.playerSources(ctx, f, by)
	if err != nil {
		return nil, err
	}
	inPeriods := func(periods []string) *conditions {
		if needsGames(f, by) {
			return f.withoutDays().conditions().and("period = ANY(?) AND game > ''", periods)
		}
		return f.withoutDays().conditions().and("period = ANY(?) AND game = ''", periods)
	}
	var c cell
	var size int64
	players, where := map[cell]int64{}, inPeriods(p.sized)
	err = v.tx.query(ctx, "SELECT period, operator, game, currency, players FROM period_players"+where.clause(), where.args,
		[]any{&c.day, &c.operator, &c.game, &c.currency, &size}, func() { players[by.group(c)] += size })
	if err != nil || len(p.periods)+len(p.days) == 0 {
		return players, err
	}
	var merged union
	for chunk := int64(0); chunk*chunkWallets < v.wallets; chunk++ {
		sets := map[cell][][]byte{}
		collect := func(c cell, set []byte) { sets[by.group(c)] = append(sets[by.group(c)], set) }
		if err := v.readSets(ctx, periodSets, inPeriods(p.periods), chunk, collect); err != nil {
			return nil, err
		}
		if err := v.readSets(ctx, dailySets, f.withoutDays().conditions().and("day = ANY(?)", p.days), chunk, collect); err != nil {
			return nil, err
		}
		for group, list := range sets {
			players[group] += merged.size(list)
		}
	}
	return players, nil
}
