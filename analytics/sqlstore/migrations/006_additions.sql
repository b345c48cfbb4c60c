-- Releases from v0.5.0 to v0.8.0 created some or all of these tables without recording a migration.
-- migrate_additions.go has the rest of this migration.

-- A row counts only while the shard's cursor includes its epoch and cluster.
CREATE TABLE IF NOT EXISTS lost_intervals (
    shard BIGINT NOT NULL,
    epoch BIGINT NOT NULL,
    cluster TEXT NOT NULL,
    seq BIGINT NOT NULL,
    from_ms BIGINT NOT NULL,
    until_ms BIGINT NOT NULL,
    PRIMARY KEY (shard, epoch, cluster)
);

-- The parts of daily_balances.corrections_minor. They are complete if both tables count the same
-- transactions, and the parts add up.
CREATE TABLE IF NOT EXISTS daily_corrections (
    day TEXT NOT NULL,
    operator TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    transactions BIGINT NOT NULL,
    chargebacks_minor NUMERIC NOT NULL,
    manual_corrections_minor NUMERIC NOT NULL,
    reversed_deposits_minor NUMERIC NOT NULL,
    reversed_withdrawals_minor NUMERIC NOT NULL,
    PRIMARY KEY (day, operator, currency, exponent)
);

CREATE TABLE IF NOT EXISTS jackpot_prizes (
    shard BIGINT NOT NULL,
    seq BIGINT NOT NULL,
    time_ms BIGINT NOT NULL,
    day TEXT NOT NULL,
    operator TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    round TEXT NOT NULL,
    pool TEXT NOT NULL,
    tier TEXT NOT NULL,
    prize_minor BIGINT NOT NULL,
    seed_minor BIGINT NOT NULL,
    PRIMARY KEY (shard, seq)
);

-- The contributions are contributions_minor + contributions_micros / 1,000,000.
CREATE TABLE IF NOT EXISTS daily_jackpots (
    day TEXT NOT NULL,
    operator TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    shard BIGINT NOT NULL,
    pool TEXT NOT NULL,
    tier TEXT NOT NULL,
    contributions_minor NUMERIC NOT NULL,
    contributions_micros NUMERIC NOT NULL,
    wins BIGINT NOT NULL,
    prizes_minor NUMERIC NOT NULL,
    seeds_minor NUMERIC NOT NULL,
    PRIMARY KEY (day, operator, currency, exponent, shard, pool, tier)
);

-- What each shard has left in a pot before the events that daily_jackpots has.
CREATE TABLE IF NOT EXISTS opening_jackpots (
    shard BIGINT NOT NULL,
    operator TEXT NOT NULL,
    pool TEXT NOT NULL,
    currency TEXT NOT NULL,
    tier TEXT NOT NULL,
    fund_minor BIGINT NOT NULL,
    fund_micros BIGINT NOT NULL,
    PRIMARY KEY (shard, operator, pool, currency, tier)
);

-- A release that ignored jackpots has copied events up to ignored_until_ms. compared is 1 if
-- opening_jackpots makes up for them. cursor repeats that of the shard, because v0.8.0 reads it.
CREATE TABLE IF NOT EXISTS jackpot_cursors (
    shard BIGINT PRIMARY KEY,
    cursor TEXT NOT NULL,
    ignored_until_ms BIGINT NOT NULL,
    compared BIGINT NOT NULL
);

-- The ids by which casinos know seamless rounds. seq, time_ms and day are those of the round's opening. A
-- service up to v0.7.0 did not rewind this table, so a row counts only if its round has that opening.
CREATE TABLE IF NOT EXISTS casino_rounds (
    casino_round TEXT PRIMARY KEY,
    shard BIGINT NOT NULL,
    seq BIGINT NOT NULL,
    time_ms BIGINT NOT NULL,
    day TEXT NOT NULL,
    round TEXT NOT NULL
);
CREATE INDEX IF NOT EXISTS casino_rounds_by_position ON casino_rounds (shard, seq);

-- Releases up to v0.4.0 moved a shard's cursor without this one. SQLite's parser needs the first WHERE.
INSERT INTO jackpot_cursors AS t SELECT shard, cursor, watermark_ms, 0 FROM cursors WHERE TRUE
ON CONFLICT (shard) DO UPDATE SET cursor = excluded.cursor, compared = 0,
    ignored_until_ms = CASE WHEN t.ignored_until_ms > excluded.ignored_until_ms THEN t.ignored_until_ms ELSE excluded.ignored_until_ms END
WHERE t.cursor <> excluded.cursor;
