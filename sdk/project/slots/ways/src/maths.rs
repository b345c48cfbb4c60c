//! The maths of My Game. Pays are in hundredths of the bet.

use edgereel::paytable;
use edgereel::slot::{Limits, Reels};

pub const REELS: usize = 5;
pub const ROWS: usize = 4;

// The pay of one way, by its number of reels.
paytable! {
    W "wild" Wild {}
    S "scatter" Scatter { 3: 200, 4: 1000, 5: 5000 }
    A "lantern" { 3: 80, 4: 140, 5: 250 }
    B "harp" { 3: 60, 4: 90, 5: 220 }
    C "kite" { 3: 35, 4: 70, 5: 125 }
    D "bell" { 3: 25, 4: 60, 5: 90 }
    E "fern" { 3: 15, 4: 35, 5: 75 }
    F "reed" { 3: 15, 4: 20, 5: 75 }
    G "leaf" { 3: 8, 4: 20, 5: 35 }
}

/// (scatters, free spins) in a paid spin and in a free spin.
pub const TRIGGER: &[(u32, u32)] = &[(3, 10), (4, 15), (5, 20)];
pub const RETRIGGER: &[(u32, u32)] = &[(3, 5)];
/// A round ends when it has won this many bets. The manifest states the same number.
pub const MAX_WIN_X: i64 = 500;
pub const LIMITS: Limits = Limits { bought_spins: &[0, 10], max_spins: 50, max_win_x: MAX_WIN_X };

/// The multiplier of the first free spin. It grows by 1 after each free spin that wins.
pub const FIRST_MULTIPLIER: u32 = 2;

pub const HEIGHTS: [usize; REELS] = [3, 4, 4, 4, 3];

/// The strips of a paid spin.
pub const BASE: Reels<REELS, ROWS> = Reels {
    heights: HEIGHTS,
    strips: [
        &[G, E, D, G, G, E, F, C, G, B, G, F, C, S, B, G, G, D, G, C, F, E, E, C, G, G, E, A, E, C, C, E, E, A, A, E],
        &[F, F, D, D, F, F, D, F, C, F, D, F, G, F, E, S, D, G, G, B, C, D, D, F, B, E, E, B, A, A, B, F, F, B, D, W],
        &[E, E, G, W, F, E, E, A, A, D, A, G, C, G, G, D, F, C, E, B, F, C, F, B, C, B, G, G, B, F, S, G, D, F, D, D],
        &[G, C, E, A, F, G, D, C, C, W, F, D, D, G, F, G, G, F, G, G, E, B, B, E, A, S, E, E, F, C, D, A, B, B, D, F],
        &[F, F, G, G, C, C, G, B, D, D, G, F, D, S, E, E, B, W, D, C, E, E, A, B, G, F, F, A, F, A, G, G, D, B, E, C],
    ],
};

/// The strips of a free spin, which have more wilds.
pub const FREE: Reels<REELS, ROWS> = Reels {
    heights: HEIGHTS,
    strips: [
        &[B, B, F, D, G, F, A, A, E, A, G, E, E, G, G, E, E, G, G, D, C, S, C, C, G, E, C, G, C, C, G, G, E, F, E, E],
        &[W, F, G, E, F, W, C, D, E, E, D, B, B, F, F, B, F, B, S, F, F, G, F, C, F, D, D, F, D, F, D, G, D, B, D, A, A],
        &[G, B, F, B, B, D, B, A, A, W, C, S, C, G, C, G, D, D, G, W, E, C, G, D, D, G, A, F, G, E, F, F, E, F, F, E, E],
        &[F, A, B, D, S, F, E, F, E, W, D, D, E, E, A, F, F, E, A, C, B, C, D, C, C, G, B, G, F, G, G, D, G, W, G, G, B],
        &[C, G, B, G, F, F, G, F, A, A, S, A, B, G, B, C, G, D, D, F, F, W, F, C, B, D, E, E, C, G, G, D, E, D, E, E],
    ],
};
