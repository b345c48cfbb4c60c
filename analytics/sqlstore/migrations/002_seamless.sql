-- Each shard's first round event of an operator that keeps its players' balances.
CREATE TABLE seamless_operators (
    operator TEXT NOT NULL,
    shard BIGINT NOT NULL,
    seq BIGINT NOT NULL,
    PRIMARY KEY (operator, shard)
);
