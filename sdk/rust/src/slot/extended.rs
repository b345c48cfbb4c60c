//! A screen with money values or a sideways reel. It is a type of its own, so that other games spend no fuel on them.

use super::screen::drop_into;
use super::{weighted, Cells, Reels, Screen, Symbol, Weights};
use crate::Draws;
use core::ops::{Deref, RangeInclusive};

/// A [`Screen`] whose symbols can have values, and which can have a sideways reel on top. A value is
/// in the units of pays, and never multiplies a win. It also has all functions that read a screen.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExtendedScreen<const REELS: usize, const ROWS: usize> {
    screen: Screen<REELS, ROWS>,
    values: [[u32; ROWS]; REELS], // 0 if the symbol has none
    valued: Cells,
    pub(super) top: Option<TopReel>,
}

/// A strip that runs from right to left through row 0 of the reels from `first` to `last`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TopReel {
    strip: &'static [Symbol],
    stop: usize, // the position that `last` shows
    pub(super) first: usize,
    pub(super) last: usize,
}

impl<const REELS: usize, const ROWS: usize> Screen<REELS, ROWS> {
    /// Returns this screen as one whose symbols can have values.
    #[inline(always)]
    pub fn with_values(self) -> ExtendedScreen<REELS, ROWS> {
        ExtendedScreen { screen: self, values: [[0; ROWS]; REELS], valued: Cells(0), top: None }
    }

    /// Spins a sideways reel with one draw, and adds it above some reels, which each grow by a row.
    /// The last of them shows the drawn position of the strip. In a tumble, its symbols move to the
    /// left, and new ones enter from the right. The result can also have values.
    #[inline(always)]
    pub fn with_top_reel(
        mut self,
        strip: &'static [Symbol],
        reels: RangeInclusive<usize>,
        draws: &mut impl Draws,
    ) -> ExtendedScreen<REELS, ROWS> {
        let ((first, last), stop) = (reels.into_inner(), draws.draw(strip.len() as u32) as usize);
        assert!(first <= last && last < REELS, "a top reel must be above reels of the screen");
        let mut at = stop;
        for reel in (first..last + 1).rev() {
            self.add_row(reel, strip[at]);
            at = if at + 1 == strip.len() { 0 } else { at + 1 };
        }
        ExtendedScreen { top: Some(TopReel { strip, stop, first, last }), ..self.with_values() }
    }
}

impl<const REELS: usize, const ROWS: usize> Deref for ExtendedScreen<REELS, ROWS> {
    type Target = Screen<REELS, ROWS>;
    #[inline(always)]
    fn deref(&self) -> &Screen<REELS, ROWS> {
        &self.screen
    }
}

impl<const REELS: usize, const ROWS: usize> ExtendedScreen<REELS, ROWS> {
    /// Draws a (value, weight) for each such symbol that has none yet, with one draw each.
    /// Call it again after a tumble or a respin, for the new symbols.
    #[inline(always)]
    pub fn draw_values(&mut self, symbol: Symbol, table: &(impl Weights<u32> + ?Sized), draws: &mut impl Draws) {
        for (reel, row) in Screen::<REELS, ROWS>::places(Cells(self.find(symbol).0 & !self.valued.0)) {
            let value = weighted(table, draws);
            assert!(value > 0, "a table of money values has a value of 0");
            self.set_value(reel, row, value);
        }
    }

    /// Gives a cell's symbol a value. A value of 0 means none.
    #[inline(always)]
    pub fn set_value(&mut self, reel: usize, row: usize, value: u32) {
        assert!(row < self.reel(reel).len());
        self.values[reel][row] = value;
        let cell = Screen::<REELS, ROWS>::cell(reel, row).0;
        self.valued.0 = if value > 0 { self.valued.0 | cell } else { self.valued.0 & !cell };
    }

    /// Returns a cell's value, which is 0 if it has none.
    #[inline(always)]
    pub fn value(&self, reel: usize, row: usize) -> u32 {
        self.values[reel][row]
    }

    /// Returns the cells that have a value.
    #[inline(always)]
    pub fn valued(&self) -> Cells {
        self.valued
    }

    /// Adds up the values in some cells.
    #[inline(always)]
    pub fn value_of(&self, cells: Cells) -> i64 {
        Screen::<REELS, ROWS>::places(cells).map(|(reel, row)| self.value(reel, row) as i64).sum()
    }

    /// Like [`Screen::set`]. The cell loses its value.
    pub fn set(&mut self, reel: usize, row: usize, symbol: Symbol, multiplier: u16) {
        self.screen.set(reel, row, symbol, multiplier);
        self.set_value(reel, row, 0);
    }

    /// Like [`Screen::draw_multipliers`].
    pub fn draw_multipliers(&mut self, symbol: Symbol, table: &(impl Weights<u16> + ?Sized), draws: &mut impl Draws) {
        self.screen.draw_multipliers(symbol, table, draws);
    }

    /// Like [`Screen::tumble`]. Values fall with their symbols.
    #[inline(always)]
    pub fn tumble(&mut self, gone: Cells, reels: &Reels<REELS, ROWS>) {
        self.tumble_by(gone, |screen, gone| screen.tumble(gone, reels));
    }

    /// Like [`Screen::tumble_with`]. A top reel still takes its symbols from its strip.
    #[inline(always)]
    pub fn tumble_with(&mut self, gone: Cells, next: impl FnMut(usize) -> Symbol) {
        self.tumble_by(gone, |screen, gone| screen.tumble_with(gone, next));
    }

    /// Lets the reels fall as if there were no top reel, and then lifts its symbols back into row 0.
    #[inline(always)]
    fn tumble_by(&mut self, gone: Cells, fall: impl FnOnce(&mut Screen<REELS, ROWS>, Cells)) {
        let (places, cell) = (Screen::<REELS, ROWS>::places, Screen::<REELS, ROWS>::cell);
        let top_row = self.top.map_or(Cells(0), |top| (top.first..top.last + 1).fold(Cells(0), |cells, reel| cells | cell(reel, 0)));
        let (below, had_values, mut fallen) = (Cells(gone.0 & !top_row.0), !self.valued.is_empty(), [0; REELS]);
        fall(&mut self.screen, below);
        for (reel, row) in places(below) {
            drop_into(&mut self.values[reel], row, 0);
            fallen[reel] += 1;
        }
        if let Some(mut top) = self.top {
            for (reel, _) in places(top_row) {
                (0..fallen[reel]).rev().for_each(|row| self.swap((reel, row), (reel, row + 1)));
            }
            for (slid, (gap, _)) in places(gone & top_row).enumerate() {
                (gap - slid..top.last).for_each(|reel| self.swap((reel, 0), (reel + 1, 0)));
                top.stop = top.stop.checked_sub(1).unwrap_or(top.strip.len() - 1);
                self.set(top.last, 0, top.strip[top.stop], 0);
            }
            self.top = Some(top);
        }
        if had_values {
            self.valued = Screen::<REELS, ROWS>::cells_if(|reel, row| self.values[reel][row] > 0);
        }
    }

    #[inline(always)]
    fn swap(&mut self, a: (usize, usize), b: (usize, usize)) {
        self.screen.swap(a, b);
        (self.values[a.0][a.1], self.values[b.0][b.1]) = (self.values[b.0][b.1], self.values[a.0][a.1]);
    }
}

/// A [`Screen`] or an [`ExtendedScreen`], for [`Spin`](super::Spin) to show.
pub trait AnyScreen<const REELS: usize, const ROWS: usize> {
    /// Returns the symbols and multipliers, and the rest if the screen is extended.
    fn parts(&self) -> (&Screen<REELS, ROWS>, Option<&ExtendedScreen<REELS, ROWS>>);
}

impl<const REELS: usize, const ROWS: usize> AnyScreen<REELS, ROWS> for Screen<REELS, ROWS> {
    #[inline(always)]
    fn parts(&self) -> (&Screen<REELS, ROWS>, Option<&ExtendedScreen<REELS, ROWS>>) {
        (self, None)
    }
}

impl<const REELS: usize, const ROWS: usize> AnyScreen<REELS, ROWS> for ExtendedScreen<REELS, ROWS> {
    #[inline(always)]
    fn parts(&self) -> (&Screen<REELS, ROWS>, Option<&ExtendedScreen<REELS, ROWS>>) {
        (self, Some(self))
    }
}

impl<S: AnyScreen<REELS, ROWS>, const REELS: usize, const ROWS: usize> AnyScreen<REELS, ROWS> for &S {
    #[inline(always)]
    fn parts(&self) -> (&Screen<REELS, ROWS>, Option<&ExtendedScreen<REELS, ROWS>>) {
        S::parts(self)
    }
}

impl<S: AnyScreen<REELS, ROWS>, const REELS: usize, const ROWS: usize> AnyScreen<REELS, ROWS> for &mut S {
    #[inline(always)]
    fn parts(&self) -> (&Screen<REELS, ROWS>, Option<&ExtendedScreen<REELS, ROWS>>) {
        S::parts(self)
    }
}
