//! Hold and win: symbols with values stay in place for respins, and are paid at the end.

use super::round::bytes_at;
use super::spin::write_cells;
use super::{Cells, ExtendedScreen, Kind, Limits, Round, Screen, Spin, Symbol, Win};
use crate::{Answer, Input, Refusal};

/// The bytes of a cell in the state: its symbol and its value, or zeros if it is not held.
const CELL: usize = 5;

/// The rules of a hold-and-win feature. MORE is the length of the round's [`more`](Round::more).
pub struct HoldAndWin<const REELS: usize, const ROWS: usize, const MORE: usize = 0> {
    /// The symbols that are held if they have a value.
    pub money: &'static [Symbol],
    /// The largest value of a held symbol.
    pub max_value: u32,
    /// The respins that the feature starts with. A newly held symbol resets them to this number.
    pub respins: u8,
    /// The prize for holding every cell, in addition to the values. It is shown for the first of `money`.
    pub full_screen: u32,
    /// How many symbols each reel shows.
    pub heights: [usize; REELS],
}

/// The progress of a hold-and-win feature.
pub struct Hold<'a, const REELS: usize, const ROWS: usize, const MORE: usize = 0> {
    rules: &'a HoldAndWin<REELS, ROWS, MORE>,
    cells: &'a [u8], // from the state; empty unless this step is a respin
    held: Cells,
    respins: u8, // including this step
    starts: bool,
}

impl<const REELS: usize, const ROWS: usize, const MORE: usize> HoldAndWin<REELS, ROWS, MORE> {
    /// The bytes that follow the round's state: the number of respins, and the cells.
    const STATE: usize = 1 + CELL * REELS * ROWS;

    /// Returns the manifest's `max_state`.
    pub const fn max_state(&self) -> usize {
        Round::<MORE>::MAX_STATE + Self::STATE
    }

    /// Validates a step's input and reads its state, instead of [`Round::read`]. Call it before the first draw.
    #[inline(always)]
    pub fn read<'a>(&'a self, input: &Input<'a>, limits: &Limits) -> Result<(Round<MORE>, Hold<'a, REELS, ROWS, MORE>), Refusal> {
        let mut hold = Hold { rules: self, cells: &[], held: Cells(0), respins: 0, starts: false };
        if input.state.len() != self.max_state() {
            return Ok((Round::read_more(input, limits)?, hold));
        }
        let (state, own) = input.state.split_at(Round::<MORE>::MAX_STATE);
        let round = Round::read_step(&Input { state, ..*input }, limits, true)?;
        (hold.respins, hold.cells) = (own[0], &own[1..]);
        for (reel, row) in (0..REELS * ROWS).map(|at| (at / ROWS, at % ROWS)) {
            match hold.cell(reel, row) {
                (0, 0) => {}
                (symbol, value) if self.holds(symbol, value) && row < self.heights[reel] => {
                    hold.held |= Screen::<REELS, ROWS>::cell(reel, row)
                }
                _ => return Err(Refusal::BadState),
            }
        }
        if hold.respins == 0 || hold.respins > self.respins || self.is_full(hold.held) {
            return Err(Refusal::BadState);
        }
        Ok((round, hold))
    }

    #[inline(always)]
    fn holds(&self, symbol: Symbol, value: u32) -> bool {
        self.money.iter().any(|&money| money == symbol) && (1..=self.max_value).contains(&value)
    }

    #[inline(always)]
    fn is_full(&self, held: Cells) -> bool {
        held.count() as usize == self.heights.iter().sum()
    }
}

impl<const REELS: usize, const ROWS: usize, const MORE: usize> Hold<'_, REELS, ROWS, MORE> {
    /// Reports whether this step is a respin. A respin is not a free spin, and does not use one up.
    #[inline(always)]
    pub fn is_respin(&self) -> bool {
        self.respins > 0
    }

    /// Starts the feature with the screen that this step finishes with. In a respin, it resets the respins.
    #[inline(always)]
    pub fn start(&mut self) {
        self.starts = true;
    }

    /// Returns the screen of a respin, with the held symbols and their values. `next` is given the
    /// reel, and returns a symbol for each other cell, from the left and then from the top.
    #[inline(always)]
    pub fn respin(&self, mut next: impl FnMut(usize) -> Symbol) -> ExtendedScreen<REELS, ROWS> {
        let mut rows = [0; REELS];
        let mut screen = Screen::fill(self.rules.heights, |reel| {
            let row = rows[reel];
            rows[reel] += 1;
            if (self.held & Screen::<REELS, ROWS>::cell(reel, row)).is_empty() {
                return next(reel);
            }
            self.cell(reel, row).0
        })
        .with_values();
        for (reel, row) in Screen::<REELS, ROWS>::places(self.held) {
            screen.set_value(reel, row, self.cell(reel, row).1);
        }
        screen
    }

    /// Ends the step, instead of [`Spin::finish`]. If the feature starts or runs, it holds the screen's
    /// money symbols. If no respins are left or the screen is full, it pays them, times `multiplier`.
    #[inline(always)]
    pub fn finish<const N: usize>(
        self,
        mut spin: Spin<REELS, ROWS, N>,
        round: Round<MORE>,
        screen: &ExtendedScreen<REELS, ROWS>,
        multiplier: u32,
    ) -> Answer {
        if !self.starts && !self.is_respin() {
            return spin.finish(round, multiplier);
        }
        let rules = self.rules;
        let held = rules.money.iter().fold(Cells(0), |cells, &symbol| cells | screen.find(symbol)) & screen.valued();
        assert!((0..REELS).all(|reel| screen.reel(reel).len() == rules.heights[reel]), "a held screen must have the heights of HoldAndWin");
        let respins = if rules.is_full(held) {
            0
        } else if self.starts || held.0 & !self.held.0 != 0 {
            rules.respins
        } else {
            self.respins - 1
        };
        if self.is_respin() {
            spin.feature.get_or_insert("hold and win");
        }
        spin.field("held", |out| {
            out.text("[");
            write_cells::<REELS, ROWS>(out, held);
            out.text("]");
        });
        if respins == 0 {
            for &symbol in rules.money {
                spin.pay_values(screen, symbol, Cells(0), multiplier);
            }
            let pay = if rules.is_full(held) { rules.full_screen } else { 0 };
            spin.pay([Win { kind: Kind::Group, symbol: rules.money[0], count: held.count(), cells: held, pay, multiplier: 1 }], multiplier);
        }
        spin.finish_with(round, multiplier, respins, HoldAndWin::<REELS, ROWS, MORE>::STATE, |state| {
            state.fill(0);
            state[0] = respins;
            for (reel, row) in Screen::<REELS, ROWS>::places(held) {
                let (cell, value) = (&mut state[1 + CELL * (reel * ROWS + row)..][..CELL], screen.value(reel, row));
                assert!(value <= rules.max_value, "a held value exceeds the max_value of HoldAndWin");
                cell[0] = screen.reel(reel)[row];
                cell[1..].copy_from_slice(&value.to_le_bytes());
            }
        })
    }

    /// Returns a cell's symbol and value in the state.
    #[inline(always)]
    fn cell(&self, reel: usize, row: usize) -> (Symbol, u32) {
        let [symbol, value @ ..] = bytes_at::<CELL>(self.cells, CELL * (reel * ROWS + row));
        (symbol, u32::from_le_bytes(value))
    }
}
