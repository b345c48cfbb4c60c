//! Adds up the wins of a step, and writes its presentation.

use super::round::SPIN;
use super::{Cells, Kind, Paytable, Role, Round, Screen, Win};
use crate::{Answer, Name, Output, SHOWS};

/// The bytes that are kept free for the fields of `finish`.
const ENDING: usize = 256;
/// The names from which the play page knows a role.
const WILD: Name = Name::new("wild");
const SCATTER: Name = Name::new("scatter");

/// One step's screens and wins, in the format that the play page draws. If they outgrow the 16 KiB
/// of a presentation, the remaining ones are paid but not shown.
pub struct Spin<'a, const REELS: usize, const ROWS: usize, const N: usize> {
    out: Output<'a>,
    table: &'a Paytable<N>,
    falls_end: usize, // where the next screen belongs, in front of the wins
    tumbles: u32,
    listed: bool,
    total: i64,
}

impl<'a, const REELS: usize, const ROWS: usize, const N: usize> Spin<'a, REELS, ROWS, N> {
    /// More bytes than a screen or a win needs: a name and a multiplier for each cell, and the keys.
    const ITEM: usize = REELS * ROWS * 34 + 192;

    /// Shows the step's first screen.
    #[inline(always)]
    pub fn new(mut out: Output<'a>, table: &'a Paytable<N>, screen: &Screen<REELS, ROWS>) -> Self {
        if !SHOWS {
            return Spin { out, table, falls_end: 0, tumbles: 0, listed: false, total: 0 };
        }
        out.text("{\"v\":1,");
        write_screen(&mut out, &table.names, screen);
        write_role(&mut out, table, Role::Wild, WILD, ",\"wild_symbols\":[");
        write_role(&mut out, table, Role::Scatter, SCATTER, ",\"scatter_symbols\":[");
        out.text(",\"falls\":[");
        let falls_end = out.position();
        out.text("],\"wins\":[");
        Spin { out, table, falls_end, tumbles: 0, listed: false, total: 0 }
    }

    /// Pays wins of the latest screen, times a multiplier. It returns their cells, for a tumble.
    #[inline(always)]
    pub fn pay(&mut self, wins: impl IntoIterator<Item = Win>, multiplier: u32) -> Cells {
        let mut cells = Cells(0);
        for mut win in wins {
            if win.pay > 0 {
                win.multiplier = win.multiplier.saturating_mul(multiplier);
                cells |= win.cells;
                self.add(&win);
            }
        }
        cells
    }

    /// Shows the screen after a tumble.
    #[inline(always)]
    pub fn show(&mut self, screen: &Screen<REELS, ROWS>) {
        self.tumbles += 1;
        if self.is_full() {
            return;
        }
        let from = self.out.position();
        if self.tumbles > 1 {
            self.out.text(",");
        }
        self.out.text("{");
        write_screen(&mut self.out, &self.table.names, screen);
        self.out.text("}");
        self.out.move_back(from, self.falls_end);
        self.falls_end += self.out.position() - from;
    }

    /// Returns what the step has won so far.
    pub fn total(&self) -> i64 {
        self.total
    }

    /// Ends the step. The round stays open if it has free spins left and is below its maximum win.
    /// The play page shows `multiplier` above the free spins, if it is more than 1.
    #[inline(always)]
    pub fn finish(self, mut round: Round, multiplier: u32) -> Answer {
        let (paid, limited) = round.add(self.total);
        let mut out = self.out;
        if SHOWS {
            out.amount_field("],\"win\":", paid);
            if round.is_free() {
                out.field(",\"feature\":\"free spins\",\"multiplier\":", multiplier as u64);
            }
            if limited {
                out.text(",\"limit_reached\":true");
            }
            if round.left > 0 {
                out.field(",\"free_spins_left\":", round.left as u64);
            }
            out.text("}");
        }
        if round.left == 0 {
            return out.close(paid);
        }
        out.state_in_front(round.state());
        out.keep_open(paid, 1 << SPIN)
    }

    #[inline(always)]
    fn is_full(&self) -> bool {
        !SHOWS || self.out.room() < Self::ITEM + ENDING
    }

    #[inline(always)]
    fn add(&mut self, win: &Win) {
        let amount = win.amount();
        self.total = self.total.saturating_add(amount);
        if self.is_full() {
            return;
        }
        let out = &mut self.out;
        if core::mem::replace(&mut self.listed, true) {
            out.text(",");
        }
        out.text("{\"symbol\":");
        out.name(&self.table.names[win.symbol as usize]);
        out.field(",\"count\":", win.count as u64);
        if self.tumbles > 0 {
            out.field(",\"tumble\":", self.tumbles as u64 + 1);
        }
        let places = Screen::<REELS, ROWS>::places(win.cells).enumerate();
        match win.kind {
            Kind::Ways(ways) => out.field(",\"ways\":", ways),
            Kind::Line(number) => {
                out.field(",\"line\":", number as u64);
                out.text(",\"rows\":[");
                for (i, (_, row)) in places {
                    out.word(b',' as u64, (i > 0) as usize);
                    out.number(row as u64);
                }
                out.text("]");
            }
            Kind::Group => {
                out.text(",\"cells\":[");
                for (i, place) in places {
                    open_cell(out, i, place);
                    out.text("]");
                }
                out.text("]");
            }
        }
        if win.multiplier > 1 {
            out.field(",\"multiplier\":", win.multiplier as u64);
        }
        out.amount_field(",\"win\":", amount);
        out.text("}");
    }
}

/// Writes the ith cell of a list, without its closing bracket.
#[inline(always)]
fn open_cell(out: &mut Output, i: usize, (reel, row): (usize, usize)) {
    if reel < 10 && row < 10 {
        let text = u64::from_le_bytes(*b",[0,0   ") + ((reel as u64) << 16 | (row as u64) << 32);
        return if i == 0 { out.word(text >> 8, 4) } else { out.word(text, 5) };
    }
    if i > 0 {
        out.text(",");
    }
    out.field("[", reel as u64);
    out.field(",", row as u64);
}

#[inline(always)]
fn write_screen<const REELS: usize, const ROWS: usize>(out: &mut Output, names: &[Name], screen: &Screen<REELS, ROWS>) {
    out.text("\"grid\":[");
    for reel in 0..REELS {
        if reel > 0 {
            out.text(",");
        }
        out.list(names, screen.reel(reel));
    }
    if !screen.multiplied().is_empty() {
        out.text("],\"multipliers\":[");
        for (i, (reel, row)) in Screen::<REELS, ROWS>::places(screen.multiplied()).enumerate() {
            open_cell(out, i, (reel, row));
            out.field(",", screen.multiplier(reel, row) as u64);
            out.text("]");
        }
    }
    out.text("]");
}

/// Lists the symbols of a role, apart from the one whose name says it.
#[inline(always)]
fn write_role<const N: usize>(out: &mut Output, table: &Paytable<N>, role: Role, known: Name, key: &str) {
    let mut any = false;
    for symbol in 0..N {
        if table.roles[symbol] == role && !table.names[symbol].is(known) {
            out.text(if core::mem::replace(&mut any, true) { "," } else { key });
            out.name(&table.names[symbol]);
        }
    }
    if any {
        out.text("]");
    }
}
