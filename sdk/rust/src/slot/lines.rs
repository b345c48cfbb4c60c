//! Finds the wins on paylines.

use super::{Cells, Kind, Paytable, Role, Screen, Symbol, Win};

impl<const REELS: usize, const ROWS: usize> Screen<REELS, ROWS> {
    /// Returns the best win of each line, from the leftmost reel. A line lists its row on each reel.
    /// The multipliers in a win are added.
    #[inline(always)]
    pub fn lines<'a, const N: usize>(&'a self, table: &'a Paytable<N>, lines: &'a [[u8; REELS]]) -> impl Iterator<Item = Win> + 'a {
        lines.iter().zip(1..).filter_map(move |(line, number)| {
            let first = self.reel(0)[line[0] as usize];
            match table.roles[first as usize] {
                Role::Plain => self.run(table, line, number, first),
                Role::Wild => self.best_run(table, line, number),
                Role::Scatter => None,
            }
        })
    }

    /// Tries every symbol on a line that starts with a wild. Of equal wins, the first in the paytable counts.
    #[inline(never)]
    fn best_run<const N: usize>(&self, table: &Paytable<N>, line: &[u8; REELS], number: u32) -> Option<Win> {
        let symbols = (0..N as Symbol).filter(|&symbol| table.roles[symbol as usize] != Role::Scatter);
        let wins = symbols.filter_map(|symbol| self.run(table, line, number, symbol));
        wins.reduce(|best, win| if win.amount() > best.amount() { win } else { best })
    }

    /// Returns what a symbol wins on a line whose first cell matches it.
    #[inline(always)]
    fn run<const N: usize>(&self, table: &Paytable<N>, line: &[u8; REELS], number: u32, symbol: Symbol) -> Option<Win> {
        let matches = |shown: Symbol| shown == symbol || table.roles[shown as usize] == Role::Wild;
        let count = 1 + (1..REELS).take_while(|&reel| matches(self.reel(reel)[line[reel] as usize])).count();
        let pay = table.pay(symbol, count as u32);
        (pay > 0).then(|| {
            let cells = (0..count).fold(Cells(0), |cells, reel| cells | Self::cell(reel, line[reel] as usize));
            Win { kind: Kind::Line(number), symbol, count: count as u32, cells, pay, multiplier: self.multiplier_of(cells) }
        })
    }
}
