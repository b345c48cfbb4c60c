-- PostgreSQL and SQLite both run this file. docs/report-schema.md describes the tables.
-- Sums are NUMERIC, so that an overflow fails one report and does not stop the sink.

CREATE TABLE store_state (
    revision TEXT NOT NULL,
    wallets BIGINT NOT NULL,
    only_operator TEXT NOT NULL
);
INSERT INTO store_state VALUES ('', 0, '');

CREATE TABLE cursors (
    shard BIGINT PRIMARY KEY,
    cursor TEXT NOT NULL,
    watermark_ms BIGINT NOT NULL
);

CREATE TABLE gaps (
    shard BIGINT NOT NULL,
    first_seq BIGINT NOT NULL,
    last_seq BIGINT NOT NULL,
    after_ms BIGINT NOT NULL,
    before_ms BIGINT NOT NULL,
    PRIMARY KEY (shard, first_seq)
);

CREATE TABLE time_zones (
    operator TEXT NOT NULL,
    since_ms BIGINT NOT NULL,
    time_zone TEXT NOT NULL,
    PRIMARY KEY (operator, since_ms)
);

CREATE TABLE rounds (
    shard BIGINT NOT NULL,
    epoch BIGINT NOT NULL,
    seq BIGINT NOT NULL,
    time_ms BIGINT NOT NULL,
    day TEXT NOT NULL,
    kind TEXT NOT NULL,
    operator TEXT NOT NULL,
    wallet TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    change_minor BIGINT NOT NULL,
    balance_minor BIGINT NOT NULL,
    round TEXT NOT NULL,
    round_number BIGINT NOT NULL,
    opened_seq BIGINT NOT NULL,
    opened_ms BIGINT NOT NULL,
    bet_minor BIGINT NOT NULL,
    cost_minor BIGINT NOT NULL,
    free_stake_minor BIGINT NOT NULL,
    win_minor BIGINT NOT NULL,
    session TEXT NOT NULL,
    game TEXT NOT NULL,
    module_digest TEXT NOT NULL,
    mode TEXT NOT NULL,
    jurisdiction TEXT NOT NULL,
    grant_id TEXT NOT NULL,
    status TEXT NOT NULL,
    resolution TEXT NOT NULL,
    PRIMARY KEY (shard, seq)
);
CREATE INDEX rounds_by_wallet ON rounds (wallet, round_number);
CREATE INDEX rounds_by_win ON rounds (day, operator, game, currency, win_minor) WHERE win_minor > 0;

CREATE TABLE open_rounds AS SELECT * FROM rounds;
CREATE UNIQUE INDEX open_rounds_by_round ON open_rounds (round);
CREATE INDEX open_rounds_by_wallet ON open_rounds (wallet, round_number);

CREATE TABLE steps (
    shard BIGINT NOT NULL,
    epoch BIGINT NOT NULL,
    seq BIGINT NOT NULL,
    time_ms BIGINT NOT NULL,
    day TEXT NOT NULL,
    kind TEXT NOT NULL,
    operator TEXT NOT NULL,
    wallet TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    change_minor BIGINT NOT NULL,
    balance_minor BIGINT NOT NULL,
    round TEXT NOT NULL,
    cost_minor BIGINT NOT NULL,
    win_minor BIGINT NOT NULL,
    round_win_minor BIGINT NOT NULL,
    PRIMARY KEY (shard, seq)
);
CREATE INDEX steps_by_round ON steps (round, seq);

CREATE TABLE transactions (
    shard BIGINT NOT NULL,
    epoch BIGINT NOT NULL,
    seq BIGINT NOT NULL,
    time_ms BIGINT NOT NULL,
    day TEXT NOT NULL,
    kind TEXT NOT NULL,
    operator TEXT NOT NULL,
    wallet TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    change_minor BIGINT NOT NULL,
    balance_minor BIGINT NOT NULL,
    amount_minor BIGINT NOT NULL,
    transaction_id TEXT NOT NULL,
    original_transaction_id TEXT NOT NULL,
    actor TEXT NOT NULL,
    PRIMARY KEY (shard, seq)
);
CREATE INDEX transactions_by_day ON transactions (day, shard, seq, operator, currency);
CREATE INDEX transactions_by_id ON transactions (transaction_id);
CREATE INDEX transactions_by_original ON transactions (original_transaction_id) WHERE original_transaction_id <> '';

CREATE TABLE void_rounds AS SELECT *, epoch AS voided_by_epoch FROM rounds;
CREATE TABLE void_steps AS SELECT *, epoch AS voided_by_epoch FROM steps;
CREATE TABLE void_transactions AS SELECT *, epoch AS voided_by_epoch FROM transactions;

CREATE TABLE daily_totals (
    day TEXT NOT NULL,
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
    PRIMARY KEY (day, operator, game, currency, exponent)
);

CREATE TABLE hourly_totals AS SELECT rounds AS hour_ms, * FROM daily_totals;
CREATE UNIQUE INDEX hourly_totals_key ON hourly_totals (day, operator, game, currency, exponent, hour_ms);

CREATE TABLE daily_returns (
    day TEXT NOT NULL,
    operator TEXT NOT NULL,
    game TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    module_digest TEXT NOT NULL,
    mode TEXT NOT NULL,
    rounds BIGINT NOT NULL,
    turnover_minor NUMERIC NOT NULL,
    wins_minor NUMERIC NOT NULL,
    return_x1000000 NUMERIC NOT NULL,
    bets_minor NUMERIC NOT NULL,
    PRIMARY KEY (day, operator, game, currency, exponent, module_digest, mode)
);

CREATE TABLE daily_balances (
    day TEXT NOT NULL,
    operator TEXT NOT NULL,
    currency TEXT NOT NULL,
    exponent BIGINT NOT NULL,
    operations BIGINT NOT NULL,
    change_minor NUMERIC NOT NULL,
    stakes_minor NUMERIC NOT NULL,
    wins_minor NUMERIC NOT NULL,
    transactions BIGINT NOT NULL,
    deposits_minor NUMERIC NOT NULL,
    withdrawals_minor NUMERIC NOT NULL,
    corrections_minor NUMERIC NOT NULL,
    PRIMARY KEY (day, operator, currency, exponent)
);

-- No round of a cell has won more. A rewind does not lower the bound.
CREATE TABLE win_bounds (
    day TEXT NOT NULL,
    operator TEXT NOT NULL,
    game TEXT NOT NULL,
    currency TEXT NOT NULL,
    win_minor BIGINT NOT NULL,
    PRIMARY KEY (day, operator, game, currency)
);

CREATE TABLE wallet_numbers (
    wallet TEXT PRIMARY KEY,
    number BIGINT NOT NULL
);

CREATE TABLE daily_players (
    chunk BIGINT NOT NULL,
    day TEXT NOT NULL,
    operator TEXT NOT NULL,
    game TEXT NOT NULL,
    currency TEXT NOT NULL,
    members BYTEA NOT NULL,
    PRIMARY KEY (chunk, day, operator, game, currency)
);
