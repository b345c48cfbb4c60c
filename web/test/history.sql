-- Daily totals for June 2025, because a running cluster cannot play in the past.
WITH RECURSIVE days(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM days WHERE n < 30),
markets(operator, game, currency, exponent, size) AS (VALUES
    ('demo', 'comet-spins', 'EUR', 2, 3),
    ('zenith', 'harbor-lines', 'EUR', 2, 1),
    ('zenith', 'third-party', 'JPY', 0, 2)),
played AS (SELECT *, size * (1000 + 20 * n + 100 * (n % 7)) AS rounds FROM days, markets)
INSERT INTO daily_totals (day, operator, game, currency, exponent, rounds, turnover_minor, wins_minor,
    free_rounds, free_stakes_minor, free_wins_minor, refunded_rounds, refunds_minor, jackpot_wins_minor)
SELECT printf('2025-06-%02d', n), operator, game, currency, exponent, rounds, 100 * rounds, (90 + n * 5 % 13) * rounds,
    10 * n, 200 * n, (150 + n * 37 % 80) * n, 0, 0, 1000 * n
FROM played;

INSERT INTO monthly_totals
SELECT '2025-06', operator, game, currency, exponent, sum(rounds), sum(turnover_minor), sum(wins_minor),
    sum(free_rounds), sum(free_stakes_minor), sum(free_wins_minor), 0, 0, sum(jackpot_wins_minor)
FROM daily_totals WHERE day LIKE '2025-06-%' GROUP BY operator, game, currency, exponent;

INSERT INTO daily_brand_totals
SELECT day, operator, currency, exponent, sum(rounds), sum(turnover_minor), sum(wins_minor),
    sum(free_rounds), sum(free_stakes_minor), sum(free_wins_minor), 0, 0, sum(jackpot_wins_minor)
FROM daily_totals WHERE day LIKE '2025-06-%' GROUP BY day, operator, currency, exponent;
