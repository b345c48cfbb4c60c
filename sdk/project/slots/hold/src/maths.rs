//! The maths of My Game. Pays and the values of coins are in hundredths of the bet.

use edgereel::slot::{HoldAndWin, Limits, Reels, Symbol, Tunable};
use edgereel::{paytable, strips};

pub const REELS: usize = 5;
pub const ROWS: usize = 3;

/// The prize for a screen full of coins, in addition to their values.
pub const FULL_SCREEN: u32 = 50_000;

// The pay of a line, by its number of symbols. The coin's row shows players the prize for a full screen.
paytable! {
    W "wild" Wild {}
    M "coin" Scatter { 15: FULL_SCREEN }
    K "magnet" Scatter {}
    X "blank" {}
    A "crown" { 3: 400, 4: 1200, 5: 4000 }
    B "chalice" { 3: 250, 4: 600, 5: 2000 }
    C "key" { 3: 150, 4: 400, 5: 1200 }
    D "anvil" { 3: 80, 4: 200, 5: 600 }
    E "hammer" { 3: 60, 4: 150, 5: 400 }
    F "nail" { 3: 50, 4: 120, 5: 300 }
}

/// A round ends when it has won this many bets. The manifest states the same number.
pub const MAX_WIN_X: i64 = 1000;
pub const LIMITS: Limits = Limits { bought_spins: &[0, 0], max_spins: 0, max_win_x: MAX_WIN_X };

/// The number of coins that starts the bonus.
pub const TRIGGER: u32 = 6;
pub const BONUS: HoldAndWin<REELS, ROWS> =
    HoldAndWin { money: &[M], max_value: TOP_VALUE, respins: 3, full_screen: FULL_SCREEN, heights: [ROWS; REELS] };
/// (symbol, weight) of each cell that is not held in a respin.
pub const LANDING: &[(Symbol, u32)] = &[(X, 935), (M, 65)];

pub const TOP_VALUE: u32 = 50_000;
/// (value, weight) of a coin. Tuning changes the first four weights, so the large values keep their odds.
pub static VALUES: Tunable<u32, 8> =
    Tunable::new("values", [(50, 2000), (100, 2600), (200, 2400), (500, 1900), (1000, 800), (2500, 260), (10_000, 36), (TOP_VALUE, 4)])
        .only_first(4);

/// The row of each line on each reel, from 0 at the top.
#[rustfmt::skip]
pub const LINES: &[[u8; REELS]] = &[
    [1, 1, 1, 1, 1], [0, 0, 0, 0, 0], [2, 2, 2, 2, 2], [0, 1, 2, 1, 0], [2, 1, 0, 1, 2],
    [0, 0, 1, 2, 2], [2, 2, 1, 0, 0], [1, 0, 0, 0, 1], [1, 2, 2, 2, 1], [1, 0, 1, 2, 1],
];

/// (strips, weight) of a paid spin. The sets differ in their return, hit rate and coins, so that
/// their mix can meet a target for each.
pub static BASE: Tunable<&Reels<REELS, ROWS>, 4> = Tunable::new("base", [(&LEAN, 373), (&BUSY, 140), (&RICH, 198), (&COINS, 289)]);
/// The strips of a bought spin, to which coins are added until the bonus starts.
pub const BOUGHT: &Reels<REELS, ROWS> = &LEAN;

/// Few wins, few coins and no magnet. Each row has a symbol's count on each reel.
pub const LEAN: Reels<REELS, ROWS> = Reels {
    heights: [ROWS; REELS],
    strips: strips! { seed 1,
        W [0, 1, 1, 1, 1],
        M [3; REELS],
        A [7, 2, 7, 4, 4],
        B [3, 9, 3, 6, 6],
        C [11, 3, 11, 7, 7],
        D [3, 14, 4, 9, 9],
        E [19, 4, 16, 12, 12],
        F [4, 14, 5, 8, 8],
    },
};

/// Many small wins.
pub const BUSY: Reels<REELS, ROWS> = Reels {
    heights: [ROWS; REELS],
    strips: strips! { seed 2,
        W [0, 2, 2, 1, 1],
        K [0, 0, 0, 0, 1],
        M [3; REELS],
        A [2, 2, 2, 7, 7],
        B [2, 2, 2, 8, 8],
        C [3, 3, 3, 10, 10],
        D [8, 7, 7, 8, 8],
        E [14, 13, 13, 7, 6],
        F [18, 18, 18, 6, 6],
    },
};

/// Large wins, from stacks of the high symbols.
pub const RICH: Reels<REELS, ROWS> = Reels {
    heights: [ROWS; REELS],
    strips: strips! { seed 3,
        W [0, 2, 2, 2, 2],
        K [0, 0, 0, 0, 1],
        M [3; REELS],
        A [8; REELS] stack 2,
        B [8; REELS] stack 2,
        C [8; REELS] stack 2,
        D [8, 7, 7, 7, 7],
        E [8, 7, 7, 7, 7],
        F [7, 7, 7, 7, 6],
    },
};

/// Many coins, in stacks. Most bonuses start here.
pub const COINS: Reels<REELS, ROWS> = Reels {
    heights: [ROWS; REELS],
    strips: strips! { seed 4,
        W [0, 2, 2, 2, 2],
        K [0, 0, 0, 0, 1],
        M [6; REELS] stack 2,
        A [4; REELS],
        B [5; REELS],
        C [6; REELS],
        D [8, 7, 7, 7, 7],
        E [10, 9, 9, 9, 9],
        F [11, 11, 11, 11, 10],
    },
};
