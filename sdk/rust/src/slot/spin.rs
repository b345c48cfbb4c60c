//! Adds up the wins of a step, and writes its presentation.

use super::round::SPIN;
use super::{AnyScreen, Cells, ExtendedScreen, Kind, Paytable, Role, Round, Screen, Symbol, Win};
use crate::output::names_apart;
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
    meters: usize,    // the length of the field of meters, which follows the falls
    reserve: usize,   // the bytes that must be free to show a screen or a win
    pub(super) feature: Option<&'a str>,
    shows_ways: bool,
    tumbles: u32,
    listed: bool,
    total: i64,
}

impl<'a, const REELS: usize, const ROWS: usize, const N: usize> Spin<'a, REELS, ROWS, N> {
    /// More bytes than a screen or a win needs: a name and a multiplier for each cell, and the keys.
    const ITEM: usize = REELS * ROWS * 34 + 192;
    /// More bytes than the values of a screen need.
    const VALUES: usize = REELS * ROWS * 22;

    /// Shows the step's first screen.
    #[inline(always)]
    pub fn new(mut out: Output<'a>, table: &'a Paytable<N>, screen: &impl AnyScreen<REELS, ROWS>) -> Self {
        let mut falls_end = 0;
        if SHOWS {
            write_screen(&mut out, &table.names, screen, true);
            write_role(&mut out, table, Role::Wild, WILD, ",\"wild_symbols\":[");
            write_role(&mut out, table, Role::Scatter, SCATTER, ",\"scatter_symbols\":[");
            falls_end = out.position() + ",\"falls\":[".len();
            out.text(",\"falls\":[],\"wins\":[");
        }
        let reserve = Self::ITEM + ENDING;
        Spin { out, table, falls_end, meters: 0, reserve, feature: None, shows_ways: false, tumbles: 0, listed: false, total: 0 }
    }

    /// Pays wins of the latest screen, times a multiplier. It returns their cells, for a tumble.
    #[inline(always)]
    pub fn pay(&mut self, wins: impl IntoIterator<Item = Win>, multiplier: u32) -> Cells {
        let mut cells = Cells(0);
        // Unlike a `for` loop, `for_each` lets older compilers keep an array of wins out of memory.
        wins.into_iter().for_each(
            #[inline(always)]
            |mut win| {
                if win.pay > 0 {
                    win.multiplier = win.multiplier.saturating_mul(multiplier);
                    cells |= win.cells;
                    self.add(&win, win.amount(), false);
                }
            },
        );
        cells
    }

    /// Pays the values of a money symbol on the latest screen, added up and times a multiplier. The
    /// `collectors` are shown as part of the win, and each of them collects all values. It returns the
    /// cells of both, or none if the screen lacks either.
    #[inline(always)]
    pub fn collect(&mut self, screen: &ExtendedScreen<REELS, ROWS>, money: Symbol, collectors: Cells, multiplier: u32) -> Cells {
        if collectors.is_empty() {
            return Cells(0);
        }
        self.pay_values(screen, money, collectors, collectors.count().saturating_mul(multiplier))
    }

    /// Pays the values of a symbol once, times a multiplier.
    #[inline(always)]
    pub(super) fn pay_values(&mut self, screen: &ExtendedScreen<REELS, ROWS>, symbol: Symbol, collectors: Cells, multiplier: u32) -> Cells {
        let money = screen.find(symbol) & screen.valued();
        if money.is_empty() {
            return money;
        }
        let win = Win { kind: Kind::Group, symbol, count: money.count(), cells: money | collectors, pay: 0, multiplier };
        self.add(&win, screen.value_of(money).saturating_mul(multiplier as i64), true);
        win.cells
    }

    /// Shows the screen after a tumble.
    #[inline(always)]
    pub fn show(&mut self, screen: &impl AnyScreen<REELS, ROWS>) {
        self.tumbles += 1;
        if screen.parts().1.map_or(false, |screen| !screen.valued().is_empty()) {
            self.reserve = Self::ITEM + Self::VALUES + ENDING;
        }
        if self.is_full() {
            return;
        }
        let from = self.out.position();
        if self.tumbles > 1 {
            self.out.text(",");
        }
        write_screen(&mut self.out, &self.table.names, screen, false);
        if self.shows_ways {
            self.out.field(",\"ways\":", screen.parts().0.way_count());
        }
        self.out.text("}");
        self.out.move_back(from, self.falls_end);
        self.falls_end += self.out.position() - from;
    }

    /// Returns what the step has won so far.
    pub fn total(&self) -> i64 {
        self.total
    }

    /// Names the step's feature, instead of "free spins" or none. The name is not escaped, and has at most 60 bytes.
    #[inline(always)]
    pub fn feature(&mut self, name: &'a str) {
        assert!(name.len() <= 60, "the name of a feature has at most 60 bytes");
        self.feature = Some(name);
    }

    /// Shows the number of ways of the first screen, and of those that follow. Call it once, before any tumble.
    #[inline(always)]
    pub fn show_ways(&mut self, screen: &Screen<REELS, ROWS>) {
        self.shows_ways = true;
        self.field("ways", |out| out.number(screen.way_count()));
    }

    /// Shows a meter, such as the number of wilds that were collected, and its maximum if it has one.
    #[inline(always)]
    pub fn meter(&mut self, name: &str, value: u32, max: Option<u32>) {
        let first = self.meters == 0;
        self.meters += self.insert(self.meters - !first as usize, |out| {
            out.text(if first { ",\"meters\":[{\"name\":" } else { ",{\"name\":" });
            out.quoted(name);
            out.field(",\"value\":", value as u64);
            if let Some(max) = max {
                out.field(",\"max\":", max as u64);
            }
            out.text(if first { "}]" } else { "}" });
        });
    }

    /// Adds a field of the game's own, as in `spin.field("level", |out| out.number(3))`. `value` writes
    /// one JSON value, and must not draw, because a build for tuning does not call it.
    #[inline(always)]
    pub fn field(&mut self, key: &str, value: impl FnOnce(&mut Output)) {
        self.insert(self.meters, |out| {
            out.text(",");
            out.quoted(key);
            out.text(":");
            value(out);
        });
    }

    /// Ends the step. The round stays open if it has free spins left and is below its maximum win.
    /// The play page shows `multiplier` above the free spins, if it is more than 1.
    #[inline(always)]
    pub fn finish<const MORE: usize>(self, round: Round<MORE>, multiplier: u32) -> Answer {
        self.finish_with(round, multiplier, 0, 0, |_| {})
    }

    /// Like `finish`. If respins follow, `write` appends `length` bytes to the round's state.
    #[inline(always)]
    pub(super) fn finish_with<const MORE: usize>(
        self,
        mut round: Round<MORE>,
        multiplier: u32,
        respins: u8,
        length: usize,
        write: impl FnOnce(&mut [u8]),
    ) -> Answer {
        let (paid, limited) = round.add(self.total);
        let (mut out, respins) = (self.out, if limited { 0 } else { respins });
        if SHOWS {
            out.amount_field("],\"win\":", paid);
            if let Some(name) = self.feature {
                out.text(",\"feature\":");
                out.quoted(name);
                out.field(",\"multiplier\":", multiplier as u64);
            } else if round.is_free() {
                out.field(",\"feature\":\"free spins\",\"multiplier\":", multiplier as u64);
            }
            if limited {
                out.text(",\"limit_reached\":true");
            }
            if respins > 0 {
                out.field(",\"respins_left\":", respins as u64);
            }
        }
        if round.left == 0 && respins == 0 {
            if SHOWS {
                out.text("}");
            }
            return out.close(paid);
        }
        if SHOWS {
            if round.left > 0 {
                out.field(",\"free_spins_left\":", round.left as u64);
            }
            out.text("}");
        }
        let state = out.state_in_front(Round::<MORE>::MAX_STATE + if respins > 0 { length } else { 0 });
        round.write(state);
        if respins > 0 {
            write(&mut state[Round::<MORE>::MAX_STATE..]);
        }
        out.keep_open(paid, 1 << SPIN)
    }

    #[inline(always)]
    fn is_full(&self) -> bool {
        !SHOWS || self.out.room() < self.reserve
    }

    /// Inserts text at an offset from the end of the list of falls, if it fits. It returns the length.
    #[inline(always)]
    fn insert(&mut self, offset: usize, write: impl FnOnce(&mut Output)) -> usize {
        if !SHOWS {
            return 0;
        }
        let from = self.out.position();
        write(&mut self.out);
        if self.out.room() < ENDING {
            self.out.rewind(from);
        }
        self.out.move_back(from, self.falls_end + 1 + offset);
        self.out.position() - from
    }

    #[inline(always)]
    fn add(&mut self, win: &Win, amount: i64, collects: bool) {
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
        if collects {
            out.text(",\"kind\":\"collect\"");
        }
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
                    if ROWS <= 10 {
                        let comma = (i > 0) as usize;
                        out.word((u16::from_le_bytes(*b",0") as u64 + ((row as u64) << 8)) >> (8 - 8 * comma), 1 + comma);
                    } else {
                        out.field(if i > 0 { "," } else { "" }, row as u64);
                    }
                }
                out.text("]");
            }
            Kind::Group => {
                out.text(",\"cells\":[");
                write_cells::<REELS, ROWS>(out, win.cells);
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

/// Writes cells as `[reel,row]`, with commas between them.
#[inline(always)]
pub(super) fn write_cells<const REELS: usize, const ROWS: usize>(out: &mut Output, cells: Cells) {
    for (i, place) in Screen::<REELS, ROWS>::places(cells).enumerate() {
        open_cell(out, i, place);
        out.text("]");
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
fn write_screen<const REELS: usize, const ROWS: usize>(
    out: &mut Output,
    names: &[Name],
    screen: &impl AnyScreen<REELS, ROWS>,
    first: bool,
) {
    let (screen, extended) = screen.parts();
    let names = names_apart(names);
    out.names_after::<ROWS>(if first { "{\"v\":1,\"grid\":[[" } else { "{\"grid\":[[" }, names, |row| screen.shown(0, row));
    for reel in 1..REELS {
        out.names_after::<ROWS>("],[", names, |row| screen.shown(reel, row));
    }
    if screen.multiplied().is_empty() && extended.is_none() {
        return out.text("]]");
    }
    out.text("]");
    if !screen.multiplied().is_empty() {
        out.text("],\"multipliers\":[");
        for (i, (reel, row)) in Screen::<REELS, ROWS>::places(screen.multiplied()).enumerate() {
            open_cell(out, i, (reel, row));
            out.field(",", screen.multiplier(reel, row) as u64);
            out.text("]");
        }
    }
    if let Some(screen) = extended {
        for (i, (reel, row)) in Screen::<REELS, ROWS>::places(screen.valued()).enumerate() {
            if i == 0 {
                out.text("],\"values\":[");
            }
            open_cell(out, i, (reel, row));
            out.amount_field(",", screen.value(reel, row) as i64);
            out.text("]");
        }
        if let (true, Some(top)) = (first, &screen.top) {
            out.field("],\"top_reel\":[", top.first as u64);
            out.field(",", top.last as u64);
        }
    }
    out.text("]");
}

/// Lists the symbols of a role, apart from the one whose name says it.
#[inline(always)]
fn write_role<const N: usize>(out: &mut Output, table: &Paytable<N>, role: Role, known: Name, key: &str) {
    let mut any = false; // the compiler calculates it for a constant paytable
    for symbol in 0..N {
        any |= (table.roles[symbol] == role) & !table.names[symbol].is(known);
    }
    if any {
        let mut before = key;
        for symbol in 0..N {
            if table.roles[symbol] == role && !table.names[symbol].is(known) {
                out.text(core::mem::replace(&mut before, ","));
                out.name(&table.names[symbol]);
            }
        }
        out.text("]");
    }
}
