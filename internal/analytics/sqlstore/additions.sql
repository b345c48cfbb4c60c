-- This file runs at every start, after the migrations. It does not raise the schema's version, so
-- v0.4.0 can still use the database. The service must therefore notice when these tables are out of date.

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
