//! Finds the wins on paylines.

use super::screen::NO_SYMBOL;
use super::{Cells, Kind, Paytable, Role, Screen, Symbol, Win};

/// The number of lines that are tested together, one for each bit of a word.
const BATCH: usize = 64;

impl<const REELS: usize, const ROWS: usize> Screen<REELS, ROWS> {
    /// Returns the best win of each line, from the leftmost reel. A line lists its row on each reel.
    /// The multipliers in a win are added.
    #[inline(always)]
    pub fn lines<'a, const N: usize>(&'a self, table: &'a Paytable<N>, lines: &'a [[u8; REELS]]) -> impl Iterator<Item = Win> + 'a {
        self.lines_with(table, lines, |win| win.multiplier)
    }

    /// Like `lines`, but with the game's own rule for multipliers. `multiplier` is given each win that
    /// a line could pay, as `lines` would return it, and its result applies before the best one is
    /// chosen. Of equal wins, the first in the paytable counts.
    #[inline(always)]
    pub fn lines_with<'a, const N: usize>(
        &'a self,
        table: &'a Paytable<N>,
        lines: &'a [[u8; REELS]],
        multiplier: impl Fn(&Win) -> u32 + 'a,
    ) -> impl Iterator<Item = Win> + 'a {
        let symbols = SymbolSets::of(table);
        LineWins { screen: self, table, lines, multiplier, symbols, batch: 0, paying: symbols.paying_lines(self, lines) }
    }
}

/// Sets of symbols, with one bit for each. For a constant paytable, the compiler calculates them.
#[derive(Clone, Copy)]
struct SymbolSets<const REELS: usize> {
    wilds: u64,
    /// The symbols that have pays on lines.
    paid: u64,
    /// For each reel, the symbols that pay without reaching it.
    paid_before: [u64; REELS],
}

impl<const REELS: usize> SymbolSets<REELS> {
    #[inline(always)]
    fn of<const N: usize>(table: &Paytable<N>) -> Self {
        assert!(N <= 64, "a paytable has at most 64 symbols");
        let mut sets = SymbolSets { wilds: 0, paid: 0, paid_before: [0; REELS] };
        for symbol in 0..N {
            let least = table.pays[symbol].first().map_or(u32::MAX, |pay| pay.0);
            let paid = ((table.roles[symbol] != Role::Scatter) & (least <= REELS as u32)) as u64;
            sets.wilds |= ((table.roles[symbol] == Role::Wild) as u64) << symbol;
            sets.paid |= paid << symbol;
            for reel in 1..REELS {
                sets.paid_before[reel] |= (paid & (least <= reel as u32) as u64) << symbol;
            }
        }
        sets
    }

    /// Returns the symbols that a cell counts as.
    #[inline(always)]
    fn matched_by(&self, shown: Symbol) -> u64 {
        1u64.wrapping_shl(shown as u32) | (self.wilds.wrapping_shr(shown as u32) & 1).wrapping_neg()
    }

    /// Returns the symbols whose run is long enough to pay. `matched` returns what a reel's cell counts as.
    #[inline(always)]
    fn candidates(&self, matched: impl Fn(usize) -> u64) -> u64 {
        let mut symbols = self.paid;
        for reel in 0..REELS {
            if self.paid_before[reel] != self.paid {
                symbols &= matched(reel) | self.paid_before[reel];
            }
        }
        symbols
    }

    /// Returns a bit for each of the first BATCH lines that has a candidate. Few lines have one, and
    /// testing them all first avoids a branch for each.
    #[inline(always)]
    fn paying_lines<const ROWS: usize>(&self, screen: &Screen<REELS, ROWS>, lines: &[[u8; REELS]]) -> u64 {
        // The cells below a short reel count as wilds here, so that a line through one is read and panics.
        let sets = SymbolSets { wilds: self.wilds | 1 << (NO_SYMBOL % 64), ..*self };
        let mut matched = [[0; ROWS]; REELS];
        for reel in 0..REELS {
            for row in 0..ROWS {
                matched[reel][row] = sets.matched_by(screen.shown(reel, row));
            }
        }
        let mut paying = 0;
        for i in 0..lines.len().min(BATCH) {
            paying |= ((self.candidates(|reel| matched[reel][lines[i][reel] as usize]) != 0) as u64) << i;
        }
        paying
    }
}

struct LineWins<'a, F, const REELS: usize, const ROWS: usize, const N: usize> {
    screen: &'a Screen<REELS, ROWS>,
    table: &'a Paytable<N>,
    lines: &'a [[u8; REELS]],
    multiplier: F,
    symbols: SymbolSets<REELS>,
    batch: usize, // the index of the batch's first line
    paying: u64,  // the lines of the batch that are still to be read
}

impl<F: Fn(&Win) -> u32, const REELS: usize, const ROWS: usize, const N: usize> Iterator for LineWins<'_, F, REELS, ROWS, N> {
    type Item = Win;

    #[inline(always)]
    fn next(&mut self) -> Option<Win> {
        loop {
            if self.paying != 0 {
                let index = self.batch + self.paying.trailing_zeros() as usize;
                self.paying &= self.paying - 1;
                if let Some(win) = self.best(index) {
                    return Some(win);
                }
            } else if self.lines.len() > BATCH && self.batch + BATCH < self.lines.len() {
                self.batch += BATCH;
                self.paying = self.symbols.paying_lines(self.screen, &self.lines[self.batch..]);
            } else {
                return None;
            }
        }
    }
}

impl<F: Fn(&Win) -> u32, const REELS: usize, const ROWS: usize, const N: usize> LineWins<'_, F, REELS, ROWS, N> {
    /// Returns the highest win of a line. Only a line that starts with wilds can have several candidates.
    #[inline(always)]
    fn best(&self, index: usize) -> Option<Win> {
        let (line, mut matched, mut places) = (&self.lines[index], [0; REELS], Cells(0));
        for reel in 0..REELS {
            matched[reel] = self.symbols.matched_by(self.screen.reel(reel)[line[reel] as usize]);
            places |= Screen::<REELS, ROWS>::cell(reel, line[reel] as usize);
        }
        let (mut candidates, mut best) = (self.symbols.candidates(|reel| matched[reel]), None::<Win>);
        while candidates != 0 {
            let symbol = candidates.trailing_zeros() as Symbol;
            candidates &= candidates - 1;
            let (mut running, mut count, mut reached) = (1, 0, 0);
            for reel in 0..REELS {
                running &= matched[reel] >> symbol;
                count += running as u32;
                reached |= (running as u128).wrapping_neg() & (u128::MAX >> (128 - ROWS)) << (reel * ROWS);
            }
            let (cells, pay) = (places & Cells(reached), self.table.pay(symbol, count));
            let mut win =
                Win { kind: Kind::Line(index as u32 + 1), symbol, count, cells, pay, multiplier: self.screen.multiplier_of(cells) };
            // A wild does not stand for another wild, so that one must be in the run itself.
            let one_of_several_wilds = self.symbols.wilds.count_ones() > 1 && self.symbols.wilds >> symbol & 1 == 1;
            if pay > 0 && !(one_of_several_wilds && (cells & self.screen.find(symbol)).is_empty()) {
                win.multiplier = (self.multiplier)(&win);
                if best.map_or(true, |best| win.amount() > best.amount()) {
                    best = Some(win);
                }
            }
        }
        best
    }
}
