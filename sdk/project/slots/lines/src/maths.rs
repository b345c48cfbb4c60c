//! The maths of My Game. Pays are in hundredths of the bet.

use edgereel::paytable;
use edgereel::slot::{Limits, Reels};

pub const REELS: usize = 5;
pub const ROWS: usize = 3;

// The pay of a line, by its number of symbols.
paytable! {
    W "wild" Wild {}
    S "scatter" Scatter { 3: 200, 4: 1000, 5: 5000 }
    A "sun" { 3: 450, 4: 1250, 5: 4000 }
    B "moon" { 3: 250, 4: 600, 5: 3000 }
    C "comet" { 3: 180, 4: 500, 5: 2500 }
    D "giant" { 3: 90, 4: 350, 5: 1200 }
    E "probe" { 3: 90, 4: 250, 5: 750 }
    F "ice" { 3: 70, 4: 150, 5: 450 }
    G "rock" { 3: 70, 4: 150, 5: 450 }
}

/// (scatters, free spins) in a paid spin and in a free spin.
pub const TRIGGER: &[(u32, u32)] = &[(3, 10), (4, 15), (5, 20)];
pub const RETRIGGER: &[(u32, u32)] = &[(3, 5)];
/// A round ends when it has won this many bets. The manifest states the same number.
pub const MAX_WIN_X: i64 = 1000;
pub const LIMITS: Limits = Limits { bought_spins: &[0, 10], max_spins: 50, max_win_x: MAX_WIN_X };

/// (multiplier, weight) of a wild in a free spin.
pub const WILD_MULTIPLIERS: &[(u16, u32)] = &[(2, 60), (3, 30), (5, 10)];

/// The row of each line on each reel, from 0 at the top.
#[rustfmt::skip]
pub const LINES: &[[u8; REELS]] = &[
    [1, 1, 1, 1, 1], [0, 0, 0, 0, 0], [2, 2, 2, 2, 2], [0, 1, 2, 1, 0], [2, 1, 0, 1, 2],
    [0, 0, 1, 2, 2], [2, 2, 1, 0, 0], [1, 0, 0, 0, 1], [1, 2, 2, 2, 1], [1, 0, 1, 2, 1],
];

/// The strips of a paid spin.
pub const BASE: Reels<REELS, ROWS> = Reels {
    heights: [ROWS; REELS],
    strips: [
        &[F, E, F, D, G, E, G, F, D, F, G, C, G, F, E, A, E, B, C, B, G, D, B, A, C, D, C, S, G, A, G, A, F, B, E, D],
        &[D, F, C, E, G, A, C, E, W, G, A, G, A, F, B, F, E, C, E, B, D, E, D, F, W, B, D, F, S, B, G, C, G, D, G, F],
        &[G, B, D, C, D, G, A, F, C, W, F, G, E, D, F, B, F, E, D, B, F, G, S, E, C, E, G, F, A, C, B, G, W, E, D, A],
        &[D, S, W, C, F, C, D, B, E, A, B, G, B, G, E, F, C, G, D, G, D, F, D, A, E, A, E, F, E, G, W, B, G, F, C, F],
        &[G, F, G, A, G, F, C, E, C, D, G, E, F, C, B, E, B, G, W, S, W, G, D, C, D, E, D, E, A, B, F, A, D, F, B, F],
    ],
};

/// The strips of a free spin, which have more wilds.
pub const FREE: Reels<REELS, ROWS> = Reels {
    heights: [ROWS; REELS],
    strips: [
        &[S, G, A, G, F, C, E, B, D, B, A, E, B, F, E, C, B, F, G, E, G, D, C, G, F, A, C, A, F, D, G, D, G, E, D, F],
        &[B, W, E, W, D, A, W, F, E, F, C, G, C, G, B, C, D, F, G, D, A, B, G, A, F, G, F, D, W, C, S, E, D, E, B, E],
        &[A, C, G, A, G, F, D, F, E, W, D, W, E, B, E, A, C, B, E, B, F, G, D, C, W, G, S, G, D, F, C, E, F, B, D, W],
        &[D, C, D, F, E, A, E, F, G, F, C, W, B, E, F, E, D, C, S, A, E, D, B, D, F, B, W, G, W, G, A, G, B, C, G, W],
        &[A, C, A, F, G, E, G, B, D, G, W, D, F, E, C, W, S, F, D, B, W, C, W, F, A, G, C, F, B, E, D, E, D, G, B, E],
    ],
};
