//! The screen, and the ways to fill it.

use super::{weighted, Symbol, Weights};
use crate::Draws;
use core::ops::{BitAnd, BitOr, BitOrAssign};

/// A set of cells of a screen. Bit `reel * ROWS + row` stands for a cell.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cells(pub u128);

impl Cells {
    /// Returns the number of cells.
    #[inline(always)]
    pub fn count(self) -> u32 {
        self.0.count_ones()
    }

    /// Reports whether there are no cells.
    #[inline(always)]
    pub fn is_empty(self) -> bool {
        self.0 == 0
    }
}

impl BitOr for Cells {
    type Output = Cells;
    #[inline(always)]
    fn bitor(self, other: Cells) -> Cells {
        Cells(self.0 | other.0)
    }
}

impl BitAnd for Cells {
    type Output = Cells;
    #[inline(always)]
    fn bitand(self, other: Cells) -> Cells {
        Cells(self.0 & other.0)
    }
}

impl BitOrAssign for Cells {
    #[inline(always)]
    fn bitor_assign(&mut self, other: Cells) {
        self.0 |= other.0;
    }
}

/// What lies below a short reel.
pub(super) const NO_SYMBOL: Symbol = Symbol::MAX;

/// A set of reel strips.
#[derive(Clone, Copy)]
pub struct Reels<'a, const REELS: usize, const ROWS: usize> {
    /// The symbols of each reel from the top. The last is followed by the first.
    pub strips: [&'a [Symbol]; REELS],
    /// How many symbols each reel shows, from 1 to ROWS.
    pub heights: [usize; REELS],
}

impl<const REELS: usize, const ROWS: usize> Reels<'_, REELS, ROWS> {
    /// Draws a stop for each reel.
    #[inline(always)]
    pub fn spin(&self, draws: &mut impl Draws) -> Screen<REELS, ROWS> {
        let mut stops = [0; REELS];
        for (stop, strip) in stops.iter_mut().zip(&self.strips) {
            *stop = strip.len() as u32;
        }
        draws.draw_many(&mut stops);
        self.at(stops)
    }

    /// Returns the screen whose top row shows these positions of the strips.
    #[inline(always)]
    pub fn at(&self, stops: [u32; REELS]) -> Screen<REELS, ROWS> {
        let mut screen = Screen::blank(self.heights, stops);
        for reel in 0..REELS {
            let (strip, stop, height) = (self.strips[reel], stops[reel] as usize, self.heights[reel]);
            assert!(stop < strip.len() && height <= ROWS, "a reel needs a stop on its strip, and at most ROWS symbols");
            if ROWS <= 8 {
                let below = u64::MAX << (4 * height) << (4 * height);
                screen.symbols[reel].copy_from_slice(&(eight_from(strip, stop) | below).to_le_bytes()[..ROWS]);
            } else {
                copy_from(strip, stop, &mut screen.symbols[reel][..height]);
            }
        }
        screen
    }
}

/// Returns the eight symbols from a stop of a strip, with no branch for the strip's end.
#[inline(always)]
fn eight_from(strip: &[Symbol], stop: usize) -> u64 {
    if strip.len() < 8 {
        let mut eight = [0; 8];
        copy_from(strip, stop, &mut eight);
        return u64::from_le_bytes(eight);
    }
    // Safety: both words start at least eight bytes before the end.
    let word = |from: usize| u64::from_le(unsafe { (strip.as_ptr().add(from) as *const u64).read_unaligned() });
    let ahead = 8 * (strip.len() - stop).min(8);
    word(stop.min(strip.len() - 8)) >> (64 - ahead) | word(0) << (ahead - 1) << 1
}

#[inline(never)]
fn copy_from(strip: &[Symbol], mut at: usize, symbols: &mut [Symbol]) {
    for symbol in symbols {
        *symbol = strip[at];
        at = if at + 1 == strip.len() { 0 } else { at + 1 };
    }
}

/// What the player sees: REELS reels of up to ROWS symbols, and at most 128 cells.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Screen<const REELS: usize, const ROWS: usize> {
    symbols: [[Symbol; ROWS]; REELS],
    multipliers: [[u16; ROWS]; REELS], // 0 if the symbol has none yet
    multiplied: Cells,                 // those above 1
    has_multipliers: bool,             // false if none was ever set
    heights: [usize; REELS],
    stops: [u32; REELS],
}

impl<const REELS: usize, const ROWS: usize> Screen<REELS, ROWS> {
    /// All cells. Masking with it lets the compiler drop the upper half of a small screen's sets.
    pub(super) const ALL: u128 = {
        assert!(REELS > 0 && ROWS > 0 && ROWS <= 32 && REELS * ROWS <= 128, "a screen has at most 32 rows and 128 cells");
        u128::MAX >> (128 - REELS * ROWS)
    };

    #[inline(always)]
    fn blank(heights: [usize; REELS], stops: [u32; REELS]) -> Self {
        Screen {
            symbols: [[NO_SYMBOL; ROWS]; REELS],
            multipliers: [[0; ROWS]; REELS],
            multiplied: Cells(0),
            has_multipliers: false,
            heights,
            stops,
        }
    }

    /// Makes a screen without strips. `next` is given the reel, and returns its symbols from the top,
    /// for example with [`weighted`].
    pub fn fill(heights: [usize; REELS], mut next: impl FnMut(usize) -> Symbol) -> Self {
        let mut screen = Screen::blank(heights, [0; REELS]);
        for (reel, symbols) in screen.symbols.iter_mut().enumerate() {
            symbols[..heights[reel]].fill_with(|| next(reel));
        }
        screen
    }

    /// Returns the set that has only this cell.
    #[inline(always)]
    pub fn cell(reel: usize, row: usize) -> Cells {
        let at = reel * ROWS + row;
        let bit = 1u64 << (at % 64); // WebAssembly has no shift of 128 bits
        Cells(Self::ALL & if REELS * ROWS <= 64 || at < 64 { bit as u128 } else { (bit as u128) << 64 })
    }

    /// Returns the reel and row of each of the cells, from the left and then from the top.
    #[inline(always)]
    pub fn places(cells: Cells) -> impl Iterator<Item = (usize, usize)> {
        let mut left = cells.0 & Self::ALL;
        core::iter::from_fn(move || {
            let at = (left != 0).then(|| left.trailing_zeros() as usize)?;
            left &= left - 1;
            Some((at / ROWS, at % ROWS))
        })
    }

    /// Returns the symbols that a reel shows, from the top.
    #[inline(always)]
    pub fn reel(&self, reel: usize) -> &[Symbol] {
        &self.symbols[reel][..self.heights[reel]]
    }

    /// Returns a cell's symbol, or NO_SYMBOL below a short reel. In WebAssembly it reads a whole word,
    /// so that an unrolled loop over all cells has few bounds checks.
    #[inline(always)]
    pub(super) fn shown(&self, reel: usize, row: usize) -> Symbol {
        if cfg!(not(target_arch = "wasm32")) || REELS * ROWS < 8 {
            return self.symbols[reel][row];
        }
        let at = reel * ROWS + row;
        let from = (at & !7).min(REELS * ROWS - 8);
        // Safety: nested arrays of bytes have no padding, and the word ends within them.
        let word = unsafe { ((self.symbols.as_ptr() as *const u8).add(from) as *const u64).read_unaligned() };
        (u64::from_le(word) >> (8 * (at - from))) as Symbol
    }

    /// Returns the number of ways, which is the product of the reels' heights.
    #[inline(always)]
    pub fn way_count(&self) -> u64 {
        self.heights.iter().fold(1u64, |ways, &height| ways.saturating_mul(height as u64))
    }

    /// Returns the cells that show a symbol.
    #[inline(always)]
    pub fn find(&self, symbol: Symbol) -> Cells {
        const LOW: u64 = 0x7f7f_7f7f_7f7f_7f7f;
        self.select(|eight| {
            let differences = eight ^ u64::from_le_bytes([symbol; 8]);
            !(((differences & LOW) + LOW) | differences) >> 7
        })
    }

    /// Gives `test` eight symbols at a time, and returns the cells whose byte it answers with an odd one.
    #[inline(always)]
    pub(super) fn select(&self, test: impl Fn(u64) -> u64) -> Cells {
        // Safety: nested arrays of bytes have no padding.
        let flat = unsafe { core::slice::from_raw_parts(self.symbols.as_ptr() as *const u8, REELS * ROWS) };
        let mut cells = 0u128;
        for from in (0..(REELS * ROWS + 7) / 8).rev().map(|i| 8 * i) {
            let (mut eight, n) = ([NO_SYMBOL; 8], (REELS * ROWS - from).min(8));
            eight[..n].copy_from_slice(&flat[from..from + n]);
            let lowest = test(u64::from_le_bytes(eight)) & 0x0101_0101_0101_0101;
            cells = cells << 8 | (lowest.wrapping_mul(0x0102_0408_1020_4080) >> 56) as u128;
            // gathers the eight bits
        }
        Cells(cells & Self::ALL)
    }

    /// Puts a symbol into a cell, as for a sticky or expanding wild. A multiplier of 0 means none.
    pub fn set(&mut self, reel: usize, row: usize, symbol: Symbol, multiplier: u16) {
        self.symbols[reel][..self.heights[reel]][row] = symbol;
        self.multipliers[reel][row] = multiplier;
        self.has_multipliers |= multiplier > 0;
        let cell = Self::cell(reel, row).0;
        self.multiplied.0 = if multiplier > 1 { self.multiplied.0 | cell } else { self.multiplied.0 & !cell };
    }

    /// Puts a symbol into random cells that show another, until the screen has at least `count` of it.
    /// It makes one draw for each cell that it changes.
    pub fn top_up(&mut self, symbol: Symbol, count: u32, draws: &mut impl Draws) {
        for _ in self.find(symbol).count()..count {
            let others = Cells(Self::ALL & !(self.find(symbol) | self.find(NO_SYMBOL)).0);
            assert!(!others.is_empty(), "top_up needs a count that fits on the screen");
            if let Some((reel, row)) = Self::places(others).nth(draws.draw(others.count()) as usize) {
                self.set(reel, row, symbol, 0);
            }
        }
    }

    /// Adds a cell above a reel.
    #[inline(always)]
    pub(super) fn add_row(&mut self, reel: usize, symbol: Symbol) {
        assert!(self.heights[reel] < ROWS, "ROWS must include the row of the top reel");
        self.heights[reel] += 1;
        self.tumble_with(Self::cell(reel, self.heights[reel] - 1), |_| symbol);
    }

    /// Exchanges the symbols and multipliers of two cells.
    #[inline(always)]
    pub(super) fn swap(&mut self, a: (usize, usize), b: (usize, usize)) {
        (self.symbols[a.0][a.1], self.symbols[b.0][b.1]) = (self.symbols[b.0][b.1], self.symbols[a.0][a.1]);
        if self.has_multipliers {
            for ((reel, row), multiplier) in [(a, self.multipliers[b.0][b.1]), (b, self.multipliers[a.0][a.1])] {
                self.set(reel, row, self.symbols[reel][row], multiplier);
            }
        }
    }

    /// Returns a cell's multiplier, which is 1 if it has none.
    pub fn multiplier(&self, reel: usize, row: usize) -> u32 {
        self.multipliers[reel][row].max(1) as u32
    }

    /// Returns the cells whose multiplier is above 1.
    #[inline(always)]
    pub fn multiplied(&self) -> Cells {
        self.multiplied
    }

    /// Adds up the multipliers above 1 in some cells. It returns 1 if there are none.
    #[inline(always)]
    pub fn multiplier_of(&self, cells: Cells) -> u32 {
        Self::places(cells & self.multiplied).map(|(reel, row)| self.multiplier(reel, row)).sum::<u32>().max(1)
    }

    /// Draws a (multiplier, weight) for each such symbol that has none yet, with one draw each.
    /// Call it again after a tumble, for the new symbols.
    pub fn draw_multipliers(&mut self, symbol: Symbol, table: &(impl Weights<u16> + ?Sized), draws: &mut impl Draws) {
        for (reel, row) in Self::places(self.find(symbol)) {
            if self.multipliers[reel][row] == 0 {
                self.set(reel, row, symbol, weighted(table, draws).max(1));
            }
        }
    }

    /// Removes cells. The symbols above them fall with their multipliers, and the strips that made
    /// this screen move on to fill the gaps. It draws nothing.
    #[inline(always)]
    pub fn tumble(&mut self, gone: Cells, reels: &Reels<REELS, ROWS>) {
        let mut stops = self.stops;
        self.tumble_with(gone, |reel| {
            let strip = reels.strips[reel];
            stops[reel] = stops[reel].checked_sub(1).unwrap_or(strip.len() as u32 - 1);
            strip[stops[reel] as usize]
        });
        self.stops = stops;
    }

    /// Like `tumble`, but `next` is given the reel and returns its new symbols, the lowest first.
    #[inline(always)]
    pub fn tumble_with(&mut self, gone: Cells, mut next: impl FnMut(usize) -> Symbol) {
        for (reel, row) in Self::places(gone) {
            assert!(row < self.heights[reel]);
            drop_into(&mut self.symbols[reel], row, next(reel));
            if self.has_multipliers {
                drop_into(&mut self.multipliers[reel], row, 0);
            }
        }
        if !self.multiplied.is_empty() {
            self.multiplied = Self::cells_if(|reel, row| self.multipliers[reel][row] > 1);
        }
    }

    /// Returns the cells whose reel and row pass a test.
    #[inline(always)]
    pub(super) fn cells_if(test: impl Fn(usize, usize) -> bool) -> Cells {
        let passed = Self::places(Cells(Self::ALL)).filter(|&(reel, row)| test(reel, row));
        passed.fold(Cells(0), |cells, (reel, row)| cells | Self::cell(reel, row))
    }
}

/// Moves everything above a row down by one, and puts a new value on top. Writing all rows avoids a branch.
#[inline(always)]
pub(super) fn drop_into<T: Copy, const ROWS: usize>(reel: &mut [T; ROWS], gap: usize, new: T) {
    for row in (1..ROWS).rev() {
        reel[row] = reel[row - (row <= gap) as usize];
    }
    reel[0] = new;
}
