//! The maths of My Game. Pays are in hundredths of the bet.

use edgereel::paytable;
use edgereel::slot::{Limits, Reels};

pub const REELS: usize = 5;
pub const ROWS: usize = 5;

// The pay of a cluster, from each size upwards.
paytable! {
    W "wild" Wild {}
    S "scatter" Scatter { 3: 200, 4: 1000, 5: 5000 }
    A "opal" { 5: 300, 7: 800, 9: 1800, 12: 5000 }
    B "jade" { 5: 200, 7: 450, 9: 1200, 12: 4000 }
    C "amber" { 5: 160, 7: 350, 9: 1000, 12: 2500 }
    D "onyx" { 5: 80, 7: 220, 9: 600, 12: 2000 }
    E "flint" { 5: 80, 7: 180, 9: 450, 12: 1250 }
    F "slate" { 5: 70, 7: 150, 9: 350, 12: 1000 }
    G "clay" { 5: 60, 7: 140, 9: 300, 12: 900 }
}

/// (scatters, free spins) in a paid spin and in a free spin.
pub const TRIGGER: &[(u32, u32)] = &[(3, 10), (4, 15), (5, 20)];
pub const RETRIGGER: &[(u32, u32)] = &[(3, 5)];
/// A round ends when it has won this many bets. The manifest states the same number.
pub const MAX_WIN_X: i64 = 250;
pub const LIMITS: Limits = Limits { bought_spins: &[0, 10], max_spins: 50, max_win_x: MAX_WIN_X };

pub const FREE_MULTIPLIER: u32 = 5;
/// Strips repeat, so without a limit some spins could tumble for ever.
pub const MAX_TUMBLES: u32 = 20;

/// The strips of a paid spin. Stacked symbols make clusters more likely.
pub const BASE: Reels<REELS, ROWS> = Reels {
    heights: [ROWS; REELS],
    strips: [
        &[B, C, C, G, G, A, A, S, F, F, C, F, F, E, E, C, C, D, D, G, G, E, E, C, A, G, D, D, E, D, E, F, A, A, G, F, F, B, B, D, D, B, F, F, B, B, E, G, E, G, G, C],
        &[E, E, A, G, G, F, A, E, E, F, F, D, D, F, F, E, E, S, G, G, C, A, F, F, G, C, C, F, C, C, D, D, B, B, D, W, E, E, D, D, G, G, F, B, B, C, C, A, A, B, B, G, G],
        &[A, F, A, A, S, E, E, D, D, F, F, B, G, G, F, F, W, D, D, F, C, C, B, B, E, B, F, D, A, A, E, C, C, G, G, C, E, E, C, C, D, D, F, B, B, G, E, E, G, G, F, G, G],
        &[E, E, D, E, E, B, D, D, E, B, B, G, G, D, S, F, G, C, C, F, F, C, C, A, A, E, B, B, F, F, G, G, W, B, C, C, D, D, C, A, A, G, G, A, F, F, G, G, F, E, E, F, D],
        &[C, G, G, A, A, B, B, C, C, D, D, B, B, G, G, B, B, E, G, E, C, S, C, C, E, E, C, G, F, F, E, E, G, G, D, D, A, A, D, F, D, D, G, F, F, E, E, F, F, A, F, F],
    ],
};

/// The strips of a free spin, which have more wilds.
pub const FREE: Reels<REELS, ROWS> = Reels {
    heights: [ROWS; REELS],
    strips: [
        &[S, C, C, E, E, F, D, D, G, G, E, G, A, A, E, A, A, G, G, F, F, D, D, B, C, D, D, E, F, F, E, E, C, W, G, G, E, B, C, A, G, B, B, F, F, C, C, F, F, G, D, B, B],
        &[F, F, W, D, A, A, B, F, F, B, G, G, A, A, B, D, C, W, F, F, B, B, C, C, F, E, B, S, G, G, E, E, C, C, E, G, G, A, C, C, D, E, E, D, D, G, G, E, E, F, F, D, D, G],
        &[G, E, E, W, B, C, A, C, A, G, G, D, G, C, C, G, G, F, E, A, A, W, E, F, B, S, B, B, D, F, F, E, C, C, E, E, F, F, E, B, B, D, D, F, F, D, D, G, G, D, A, F, G, C],
        &[W, C, E, F, F, D, D, F, F, G, G, F, W, F, S, D, D, A, E, E, G, G, E, G, G, F, E, E, C, C, A, A, C, C, D, B, D, B, B, E, E, C, C, G, B, B, F, F, A, A, B, D, G, G],
        &[F, F, D, D, B, B, A, A, E, E, F, F, B, D, F, F, E, C, A, A, F, F, D, D, S, E, E, C, C, E, C, E, E, B, B, G, C, C, G, A, G, G, W, G, G, D, D, G, F, C, G, G, B],
    ],
};
