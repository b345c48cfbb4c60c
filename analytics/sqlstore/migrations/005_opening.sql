-- The ledger's balances at this sequence have replaced the pruned records, or 0.
ALTER TABLE gaps ADD COLUMN balances_seq BIGINT NOT NULL DEFAULT 0;

-- The rounds that opened in a gap and continued on this day, and were completed from the ledger later.
ALTER TABLE partial_rounds ADD COLUMN continued BIGINT NOT NULL DEFAULT 0;

-- What each shard's pruned records have left. net_minor is the balance less the debt.
CREATE TABLE opening_balances (
    shard BIGINT NOT NULL,
    operator TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    balance_minor BIGINT NOT NULL,
    net_minor BIGINT NOT NULL,
    PRIMARY KEY (shard, operator, currency, exponent)
);

-- The same figures for the records that have been copied since this migration.
CREATE TABLE shard_movements (
    shard BIGINT NOT NULL,
    operator TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    balance_minor NUMERIC NOT NULL,
    net_minor NUMERIC NOT NULL,
    PRIMARY KEY (shard, operator, currency, exponent)
);

-- The win so far of each round that the pruned records have left open.
CREATE TABLE opening_wins (
    round TEXT PRIMARY KEY,
    win_minor BIGINT NOT NULL
);
