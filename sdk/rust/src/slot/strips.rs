//! Lays out reel strips from counts of symbols, at compile time.

use super::Symbol;

/// Makes the `strips` of [`Reels`](crate::slot::Reels) from each symbol's count on each reel. The
/// same seed and rows always give the same strips.
///
/// `stack 3` keeps a symbol in stacks of three, and one shorter stack for the rest. `apart 3` puts
/// at least two symbols that have no `apart` after each of its stacks, so that three rows never show two.
///
/// ```
/// # use edgereel::slot::Reels;
/// # edgereel::paytable! { S "scatter" Scatter {} A "sun" {} B "moon" {} }
/// const BASE: Reels<3, 3> = Reels {
///     heights: [3; 3],
///     strips: edgereel::strips! { seed 1,
///         S [2, 1, 2] apart 3,
///         A [6, 6, 9] stack 3,
///         B [12; 3],
///     },
/// };
/// assert_eq!(BASE.strips.map(|strip| strip.len()), [20, 19, 23]);
/// ```
///
/// The game does not compile if a strip is empty, or has too few symbols to keep the others apart.
///
/// ```compile_fail,E0080
/// # edgereel::paytable! { S "scatter" Scatter {} A "sun" {} }
/// let [strip] = edgereel::strips! { seed 1, S [2] apart 3, A [3] };
/// ```
#[macro_export]
macro_rules! strips {
    (seed $seed:expr, $($symbol:ident $counts:tt $($option:ident $n:tt)*),+ $(,)?) => {{
        const STRIPS_REELS: usize = [$($counts),+][0].len();
        const STRIPS_COUNTS: &[$crate::slot::Counts<STRIPS_REELS>] = &[$($crate::slot::Counts::new($symbol, $counts)$(.$option($n))*),+];
        const STRIPS_PADDED: &[[$crate::slot::Symbol; $crate::slot::longest_strip(STRIPS_COUNTS)]; STRIPS_REELS] =
            &$crate::slot::lay_out_strips(STRIPS_COUNTS, $seed);
        const STRIPS_TRIMMED: [&[$crate::slot::Symbol]; STRIPS_REELS] = $crate::slot::trim_strips(STRIPS_COUNTS, STRIPS_PADDED);
        STRIPS_TRIMMED
    }};
}

/// A row of `strips!`.
pub struct Counts<const REELS: usize> {
    symbol: Symbol,
    counts: [usize; REELS],
    stack: usize,
    apart: usize, // 0 if the symbol has none
}

impl<const REELS: usize> Counts<REELS> {
    /// Makes a row without options.
    pub const fn new(symbol: Symbol, counts: [usize; REELS]) -> Self {
        Counts { symbol, counts, stack: 1, apart: 0 }
    }

    /// Sets the height of the symbol's stacks.
    pub const fn stack(self, stack: usize) -> Self {
        assert!(stack > 0, "`stack` must be at least 1");
        Counts { stack, ..self }
    }

    /// Sets the least distance from the end of a stack to the next.
    pub const fn apart(self, apart: usize) -> Self {
        assert!(apart > 1, "`apart` must be at least 2");
        Counts { apart, ..self }
    }
}

/// Returns the length of the longest strip.
pub const fn longest_strip<const REELS: usize>(rows: &[Counts<REELS>]) -> usize {
    let (mut longest, mut reel) = (0, 0);
    while reel < REELS {
        let length = length(rows, reel);
        assert!(length > 0, "a strip has no symbols");
        (longest, reel) = (if length > longest { length } else { longest }, reel + 1);
    }
    longest
}

/// Returns the strips, each padded to the length of the longest.
pub const fn lay_out_strips<const REELS: usize, const LONGEST: usize>(rows: &[Counts<REELS>], seed: u32) -> [[Symbol; LONGEST]; REELS] {
    let (mut strips, mut reel) = ([[0; LONGEST]; REELS], 0);
    while reel < REELS {
        strips[reel] = lay_out(rows, reel, (seed as u64) << 32 | (reel as u64) << 24);
        reel += 1;
    }
    strips
}

/// Returns the strips without their padding.
pub const fn trim_strips<'a, const REELS: usize, const LONGEST: usize>(
    rows: &[Counts<REELS>],
    padded: &'a [[Symbol; LONGEST]; REELS],
) -> [&'a [Symbol]; REELS] {
    let (mut strips, mut reel): ([&[Symbol]; REELS], _) = ([&[]; REELS], 0);
    while reel < REELS {
        let (mut strip, length): (&[Symbol], _) = (&padded[reel], length(rows, reel));
        while let ([shorter @ .., _], true) = (strip, strip.len() > length) {
            strip = shorter;
        }
        strips[reel] = strip;
        reel += 1;
    }
    strips
}

const fn length<const REELS: usize>(rows: &[Counts<REELS>], reel: usize) -> usize {
    let (mut length, mut row) = (0, 0);
    while row < rows.len() {
        (length, row) = (length + rows[row].counts[reel], row + 1);
    }
    length
}

#[derive(Clone, Copy)]
struct Stack {
    symbol: Symbol,
    height: usize,
    apart: usize,
}

/// Lays out one strip. Each stack that is kept apart takes the fillers that must follow it, and
/// these groups are mixed with the remaining fillers.
const fn lay_out<const REELS: usize, const LONGEST: usize>(rows: &[Counts<REELS>], reel: usize, key: u64) -> [Symbol; LONGEST] {
    let (spaced, spaced_count) = shuffled_stacks::<REELS, LONGEST>(rows, reel, true, key);
    let (fillers, filler_count) = shuffled_stacks::<REELS, LONGEST>(rows, reel, false, key | 1 << 22);
    let (mut free, mut i) = (0, 0); // the fillers before `free` follow a spaced stack
    while i < spaced_count {
        let mut distance = 1;
        while distance < spaced[i].apart {
            assert!(
                free < filler_count,
                "a strip has too few symbols to keep those with `apart` apart: add symbols, or lower their stacks"
            );
            (distance, free) = (distance + fillers[free].height, free + 1);
        }
        i += 1;
    }
    let (mut strip, mut at, length) = ([0; LONGEST], 0, length(rows, reel));
    let (mut next_spaced, mut next_bound, mut gap) = (0, 0, 0usize);
    while at < length {
        let spaced_left = spaced_count - next_spaced;
        let stack;
        if gap > 0 {
            (stack, next_bound) = (fillers[next_bound], next_bound + 1);
            gap = gap.saturating_sub(stack.height);
        } else if random(key | 2 << 22 | at as u64, spaced_left + filler_count - free) < spaced_left {
            (stack, next_spaced) = (spaced[next_spaced], next_spaced + 1);
            gap = stack.apart - 1;
        } else {
            (stack, free) = (fillers[free], free + 1);
        }
        let end = at + stack.height;
        while at < end {
            strip[at] = stack.symbol;
            at += 1;
        }
    }
    strip
}

/// Returns a reel's stacks with or without `apart` in random order, and their number.
const fn shuffled_stacks<const REELS: usize, const LONGEST: usize>(
    rows: &[Counts<REELS>],
    reel: usize,
    spaced: bool,
    key: u64,
) -> ([Stack; LONGEST], usize) {
    let (mut stacks, mut n, mut row) = ([Stack { symbol: 0, height: 0, apart: 0 }; LONGEST], 0, 0);
    while row < rows.len() {
        let Counts { symbol, counts, stack, apart } = rows[row];
        let mut left = if (apart > 0) == spaced { counts[reel] } else { 0 };
        while left > 0 {
            let (height, to) = (if left < stack { left } else { stack }, random(key | n as u64, n + 1));
            stacks[n] = stacks[to];
            stacks[to] = Stack { symbol, height, apart };
            left -= height;
            n += 1;
        }
        row += 1;
    }
    (stacks, n)
}

/// Hashes a key to a number below a bound, with the mixing function of SplitMix64. A change to it,
/// or to the order of its uses, would change the maths of every game that is built again.
const fn random(key: u64, bound: usize) -> usize {
    let mut x = (key as u128 + 1) * 0x9e37_79b9_7f4a_7c15 % (1 << 64);
    x = (x ^ x >> 30) * 0xbf58_476d_1ce4_e5b9 % (1 << 64);
    x = (x ^ x >> 27) * 0x94d0_49bb_1331_11eb % (1 << 64);
    (((x ^ x >> 31) * bound as u128) >> 64) as usize
}
