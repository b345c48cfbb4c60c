-- An instance of v0.3.0 that is still running would not update the new totals. Its batches read
-- this column, so they now fail and leave the work to the upgraded instances.
ALTER TABLE wallet_numbers RENAME COLUMN number TO wallet_number;

-- Before a restore, reports were final up to final_ms. The retention has deleted the details
-- before details_from_day. Up to escrow_after_day, daily_escrow lacks deleted details.
ALTER TABLE store_state ADD COLUMN final_ms BIGINT NOT NULL DEFAULT 0;
ALTER TABLE store_state ADD COLUMN details_from_day TEXT NOT NULL DEFAULT '';
ALTER TABLE store_state ADD COLUMN escrow_after_day TEXT NOT NULL DEFAULT '';

CREATE INDEX open_rounds_by_seq ON open_rounds (shard, seq);
CREATE INDEX void_transactions_by_id ON void_transactions (transaction_id);
CREATE INDEX void_transactions_by_original ON void_transactions (original_transaction_id) WHERE original_transaction_id <> '';

-- The rows with the sequence 0 are the history that the database held before the feed had zones.
CREATE TABLE shard_time_zones (
    shard BIGINT NOT NULL,
    operator TEXT NOT NULL,
    seq BIGINT NOT NULL,
    since_ms BIGINT NOT NULL,
    time_zone TEXT NOT NULL,
    first_day TEXT NOT NULL,
    PRIMARY KEY (shard, operator, seq, since_ms)
);
INSERT INTO shard_time_zones SELECT shard, operator, 0, since_ms, time_zone, '' FROM cursors, time_zones;

-- From seq up to until_ms, the shard uses a zone that the operator may not have had yet.
CREATE TABLE guessed_time_zones (
    shard BIGINT NOT NULL,
    operator TEXT NOT NULL,
    seq BIGINT NOT NULL,
    until_ms BIGINT NOT NULL,
    PRIMARY KEY (shard, operator)
);

ALTER TABLE gaps ADD COLUMN pruned BIGINT NOT NULL DEFAULT 0;

-- The closed rounds whose opening, and so their cost, is in a gap.
CREATE TABLE partial_rounds (
    day TEXT NOT NULL,
    operator TEXT NOT NULL,
    game TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    rounds BIGINT NOT NULL,
    PRIMARY KEY (day, operator, game, currency, exponent)
);
INSERT INTO partial_rounds
SELECT day, operator, game, currency, exponent, COUNT(*) FROM rounds
WHERE EXISTS (SELECT 1 FROM gaps) AND status = 'closed' AND bet_minor = 0 AND cost_minor = 0 AND free_stake_minor = 0 GROUP BY 1, 2, 3, 4, 5;

-- The newest row that the retention has deleted in each shard.
CREATE TABLE pruned_shards (
    shard BIGINT PRIMARY KEY,
    last_seq BIGINT NOT NULL
);

CREATE TABLE restatements (
    day TEXT NOT NULL,
    operator TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    epoch BIGINT NOT NULL,
    last_final_day TEXT NOT NULL,
    operations BIGINT NOT NULL,
    payments_minor NUMERIC NOT NULL,
    stakes_minor NUMERIC NOT NULL,
    wins_minor NUMERIC NOT NULL,
    PRIMARY KEY (day, operator, currency, exponent, epoch, last_final_day)
);

CREATE TABLE monthly_totals (
    month TEXT NOT NULL,
    operator TEXT NOT NULL,
    game TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    rounds BIGINT NOT NULL,
    turnover_minor NUMERIC NOT NULL,
    wins_minor NUMERIC NOT NULL,
    free_rounds BIGINT NOT NULL,
    free_stakes_minor NUMERIC NOT NULL,
    free_wins_minor NUMERIC NOT NULL,
    refunded_rounds BIGINT NOT NULL,
    refunds_minor NUMERIC NOT NULL,
    PRIMARY KEY (month, operator, game, currency, exponent)
);
INSERT INTO monthly_totals
SELECT substr(day, 1, 7), operator, game, currency, exponent, SUM(rounds), exact_sum(turnover_minor), exact_sum(wins_minor),
    SUM(free_rounds), exact_sum(free_stakes_minor), exact_sum(free_wins_minor), SUM(refunded_rounds), exact_sum(refunds_minor)
FROM daily_totals GROUP BY 1, 2, 3, 4, 5;

CREATE TABLE daily_brand_totals (
    day TEXT NOT NULL,
    operator TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    rounds BIGINT NOT NULL,
    turnover_minor NUMERIC NOT NULL,
    wins_minor NUMERIC NOT NULL,
    free_rounds BIGINT NOT NULL,
    free_stakes_minor NUMERIC NOT NULL,
    free_wins_minor NUMERIC NOT NULL,
    refunded_rounds BIGINT NOT NULL,
    refunds_minor NUMERIC NOT NULL,
    PRIMARY KEY (day, operator, currency, exponent)
);
INSERT INTO daily_brand_totals
SELECT day, operator, currency, exponent, SUM(rounds), exact_sum(turnover_minor), exact_sum(wins_minor),
    SUM(free_rounds), exact_sum(free_stakes_minor), exact_sum(free_wins_minor), SUM(refunded_rounds), exact_sum(refunds_minor)
FROM daily_totals GROUP BY 1, 2, 3, 4;

-- A period is a day or a month. Its rows in period_players are valid while counted is 1.
CREATE TABLE player_periods (
    period TEXT PRIMARY KEY,
    counted BIGINT NOT NULL
);
INSERT INTO player_periods SELECT day, 0 FROM daily_brand_totals UNION SELECT month, 0 FROM monthly_totals;

-- An empty game stands for all games. Only months have rows for single games.
CREATE TABLE period_players (
    period TEXT NOT NULL,
    game TEXT NOT NULL,
    chunk BIGINT NOT NULL,
    operator TEXT NOT NULL,
    currency TEXT NOT NULL,
    players BIGINT NOT NULL,
    members BYTEA NOT NULL,
    PRIMARY KEY (period, game, chunk, operator, currency)
);

CREATE TABLE daily_escrow (
    day TEXT NOT NULL,
    operator TEXT NOT NULL,
    game TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    open_rounds BIGINT NOT NULL,
    stakes_minor NUMERIC NOT NULL,
    wins_minor NUMERIC NOT NULL,
    refund_rounding_minor NUMERIC NOT NULL,
    PRIMARY KEY (day, operator, game, currency, exponent)
);
INSERT INTO daily_escrow
SELECT day, operator, game, currency, exponent, SUM(opens - closes), exact_sum((opens - closes) * cost_minor),
    exact_sum((1 - closes) * round_win_minor - earlier_win_minor), exact_sum(closes * rounding_minor)
FROM (
    SELECT s.day, s.operator, r.game, s.currency, s.exponent, r.cost_minor, s.round_win_minor,
        CASE WHEN s.seq = r.opened_seq THEN 1 ELSE 0 END AS opens,
        CASE WHEN s.seq = r.seq AND r.status <> 'open' THEN 1 ELSE 0 END AS closes,
        CASE WHEN r.status = 'refunded' AND s.seq = r.seq THEN r.cost_minor + s.cost_minor ELSE 0 END AS rounding_minor,
        COALESCE(LAG(s.round_win_minor) OVER (PARTITION BY s.round ORDER BY s.seq), 0) AS earlier_win_minor
    FROM (
        SELECT round, game, cost_minor, opened_seq, seq, status FROM rounds WHERE seq <> opened_seq OR status <> 'closed'
        UNION ALL SELECT round, game, cost_minor, opened_seq, seq, status FROM open_rounds
    ) AS r JOIN steps AS s ON s.round = r.round
) AS changes GROUP BY 1, 2, 3, 4, 5;

UPDATE store_state SET escrow_after_day = (
    SELECT COALESCE(MAX(day), '') FROM (
        SELECT day FROM (
            SELECT day, operations - transactions AS missing FROM daily_balances
            UNION ALL SELECT day, -COUNT(*) FROM steps GROUP BY day
            UNION ALL SELECT day, -COUNT(*) FROM rounds WHERE seq = opened_seq AND status = 'closed' GROUP BY day
        ) AS counts GROUP BY day HAVING SUM(missing) > 0
    ) AS incomplete
);
