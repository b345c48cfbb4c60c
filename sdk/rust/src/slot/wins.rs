//! Finds the wins of a screen.

use super::{Cells, Paytable, Role, Screen, Symbol};

/// What kind of win it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A payline, with its number from 1.
    Line(u32),
    /// A run of reels, with its number of ways.
    Ways(u64),
    /// A cluster, or symbols anywhere on the screen.
    Group,
}

/// One win. A game may change it, or make its own, before [`Spin::pay`](super::Spin::pay).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Win {
    /// What kind of win it is.
    pub kind: Kind,
    /// The symbol that pays.
    pub symbol: Symbol,
    /// The number of reels of a line or of ways, and otherwise the number of cells.
    pub count: u32,
    /// The cells that take part, including wilds.
    pub cells: Cells,
    /// The pay from the paytable, for one way.
    pub pay: u32,
    /// The factor that applies to the pay.
    pub multiplier: u32,
}

impl Win {
    /// Returns the pay times the ways and the multiplier.
    #[inline(always)]
    pub fn amount(&self) -> i64 {
        let one = self.pay as u64 * self.multiplier as u64;
        let all = if let Kind::Ways(ways) = self.kind { one.saturating_mul(ways) } else { one };
        all.min(i64::MAX as u64) as i64
    }
}

/// Multiplies a number of ways by a reel's factor. It saturates without the product of 128 bits
/// that `saturating_mul` needs in WebAssembly.
#[inline(always)]
fn times(ways: u64, factor: u32) -> u64 {
    let high = (ways >> 32) * factor as u64 + ((ways as u32 as u64 * factor as u64) >> 32);
    ways.wrapping_mul(factor as u64) | ((high >> 32 != 0) as u64).wrapping_neg()
}

/// For each bit of a symbol's index, the cells in which it is set.
#[derive(Clone, Copy)]
struct Planes<const REELS: usize, const ROWS: usize, const N: usize>([u128; 7]);

impl<const REELS: usize, const ROWS: usize, const N: usize> Planes<REELS, ROWS, N> {
    /// Enough bits that no symbol has them all set, as the cells below a short reel do.
    const BITS: usize = (usize::BITS - N.leading_zeros()) as usize;

    /// Returns the cells that show a symbol.
    #[inline(always)]
    fn of(&self, symbol: Symbol) -> Cells {
        let mut cells = Screen::<REELS, ROWS>::ALL;
        for bit in 0..Self::BITS {
            cells &= self.0[bit] ^ ((symbol >> bit & 1) as u128).wrapping_sub(1);
        }
        Cells(cells)
    }

    /// Returns the wild in some cells that pays most for a count, or the first of those in the paytable.
    /// If no wild has pays, the compiler removes this and all that depends on it.
    #[inline(always)]
    fn best_wild(&self, table: &Paytable<N>, count: u32, cells: Cells) -> Option<Symbol> {
        let (mut wilds, mut best, mut most) = (0u64, None, 0);
        for symbol in 0..N {
            wilds |= (((table.roles[symbol] == Role::Wild) & !table.pays[symbol].is_empty()) as u64) << symbol;
        }
        while wilds != 0 {
            let wild = wilds.trailing_zeros() as Symbol;
            if table.pay(wild, count) > most && !(self.of(wild) & cells).is_empty() {
                (best, most) = (Some(wild), table.pay(wild, count));
            }
            wilds &= wilds - 1;
        }
        best
    }

    /// Returns what a symbol pays for a win in some cells. Wilds of several kinds win once, as the best of them.
    #[inline(always)]
    fn pay(&self, table: &Paytable<N>, symbol: Symbol, count: u32, cells: Cells) -> u32 {
        match self.best_wild(table, count, cells) {
            Some(best) if best != symbol && table.roles[symbol as usize] == Role::Wild => 0,
            _ => table.pay(symbol, count),
        }
    }
}

impl<const REELS: usize, const ROWS: usize> Screen<REELS, ROWS> {
    /// Returns each symbol's win on neighbouring reels from the left, in any rows. A cell with a
    /// multiplier counts as that many cells, so multipliers on different reels multiply.
    /// If the ways of only wilds win the wild's own pay, they count for no other symbol.
    #[inline(always)]
    pub fn ways<'a, const N: usize>(&'a self, table: &'a Paytable<N>) -> impl Iterator<Item = Win> + 'a {
        let (shown, wilds) = self.sorted(table);
        let reaches = move |symbol, least: u32| {
            let cells = (shown.of(symbol) | wilds).0;
            (0..REELS).fold(true, |all, reel| all & ((reel >= least as usize) | (cells & Self::FIRST_REEL << (reel * ROWS) != 0)))
        };
        table.candidates(reaches).filter_map(move |symbol| {
            let own = shown.of(symbol);
            let (mut count, mut ways, mut cells, mut reel) = (0, 1u64, Cells(0), Self::FIRST_REEL);
            while (own | wilds).0 & reel != 0 {
                let here = (own | wilds) & Cells(reel);
                ways = times(ways, self.weight_in_ways(here));
                (count, cells, reel) = (count + 1, cells | here, reel << ROWS & Self::ALL);
            }
            if shown.best_wild(table, count, cells).is_some() && table.roles[symbol as usize] == Role::Plain {
                (ways, cells) = self.without_ways_of_wilds(ways, count, cells, wilds);
            }
            let pay = if (cells & own).is_empty() { 0 } else { shown.pay(table, symbol, count, cells) };
            (pay > 0).then_some(Win { kind: Kind::Ways(ways), symbol, count, cells, pay, multiplier: 1 })
        })
    }

    /// Returns the number of cells, in which one with a multiplier counts as that many.
    #[inline(always)]
    fn weight_in_ways(&self, cells: Cells) -> u32 {
        let further: u32 = Self::places(cells & self.multiplied()).map(|(reel, row)| self.multiplier(reel, row) - 1).sum();
        cells.count() + further
    }

    /// Removes the ways of only wilds from a win on `count` reels, and the wilds that are in no other way.
    fn without_ways_of_wilds(&self, ways: u64, count: u32, cells: Cells, wilds: Cells) -> (u64, Cells) {
        let (own, mut of_wilds, mut unused) = (cells.0 & !wilds.0, 1u64, 0);
        for reel in (0..count as usize).map(|reel| Self::FIRST_REEL << (reel * ROWS)) {
            of_wilds = times(of_wilds, self.weight_in_ways(wilds & Cells(reel)));
            if own & !reel == 0 {
                unused |= wilds.0 & reel;
            }
        }
        (if ways == u64::MAX { ways } else { ways - of_wilds }, Cells(cells.0 & !unused))
    }

    /// Returns the win of each group of a symbol and wilds that touch at their sides. A wild can be
    /// part of several clusters. The multipliers in a win are added.
    #[inline(always)]
    pub fn clusters<'a, const N: usize>(&'a self, table: &'a Paytable<N>) -> impl Iterator<Item = Win> + 'a {
        let (shown, wilds) = self.sorted(table);
        let possible = move |symbol, least| {
            let cells = (shown.of(symbol) | wilds).0 & Self::ALL;
            cells & if least > 1 { Self::neighbours(cells) } else { cells }
        };
        let mut symbols = table.candidates(move |symbol, least| possible(symbol, least).count_ones() >= least);
        let (mut symbol, mut least, mut own, mut open) = (0, 0, 0, 0u128);
        core::iter::from_fn(move || loop {
            let seeds = open & own & Self::ALL;
            if (seeds == 0) | ((open & Self::ALL).count_ones() < least) {
                symbol = symbols.next()?;
                least = table.pays[symbol as usize][0].0;
                (own, open) = (shown.of(symbol).0, possible(symbol, least));
                continue;
            }
            let mut cluster = seeds & seeds.wrapping_neg();
            while Self::neighbours(cluster) & open & !cluster != 0 {
                cluster |= Self::neighbours(cluster) & open;
            }
            open &= !cluster;
            if let Some(win) = self.group(table, &shown, symbol, Cells(cluster)) {
                return Some(win);
            }
        })
    }

    /// Returns the win of each symbol by its number on the whole screen, including wilds. The
    /// multipliers in a win are added.
    #[inline(always)]
    pub fn anywhere<'a, const N: usize>(&'a self, table: &'a Paytable<N>) -> impl Iterator<Item = Win> + 'a {
        let (shown, wilds) = self.sorted(table);
        table.candidates(move |symbol, least| (shown.of(symbol) | wilds).count() >= least).filter_map(move |symbol| {
            let own = shown.of(symbol);
            self.group(table, &shown, symbol, own | wilds).filter(|_| !own.is_empty())
        })
    }

    /// Returns the win of a symbol by its number on the whole screen, without wilds. Its `count`
    /// is also set if its pay is 0, for [`Round::award`](super::Round::award).
    #[inline(always)]
    pub fn scatters<const N: usize>(&self, table: &Paytable<N>, symbol: Symbol) -> Win {
        let cells = self.find(symbol);
        Win { kind: Kind::Group, symbol, count: cells.count(), cells, pay: table.pay(symbol, cells.count()), multiplier: 1 }
    }

    #[inline(always)]
    fn group<const N: usize>(&self, table: &Paytable<N>, shown: &Planes<REELS, ROWS, N>, symbol: Symbol, cells: Cells) -> Option<Win> {
        let pay = shown.pay(table, symbol, cells.count(), cells);
        (pay > 0).then(|| Win { kind: Kind::Group, symbol, count: cells.count(), cells, pay, multiplier: self.multiplier_of(cells) })
    }

    /// Returns the cells of each symbol, and those of all wilds.
    #[inline(always)]
    fn sorted<const N: usize>(&self, table: &Paytable<N>) -> (Planes<REELS, ROWS, N>, Cells) {
        let (mut shown, mut wilds) = (Planes([0; 7]), Cells(0));
        for bit in 0..Planes::<REELS, ROWS, N>::BITS {
            shown.0[bit] = self.select(|eight| eight >> bit).0;
        }
        for symbol in 0..N {
            if table.roles[symbol] == Role::Wild {
                wilds |= shown.of(symbol as Symbol);
            }
        }
        (shown, wilds)
    }

    const FIRST_REEL: u128 = Self::ALL >> ((REELS - 1) * ROWS);
    const TOP_ROW: u128 = Self::ALL / Self::FIRST_REEL;

    /// Returns the cells that touch one of the given cells.
    #[inline(always)]
    fn neighbours(cells: u128) -> u128 {
        let cells = cells & Self::ALL;
        ((cells << 1 & !Self::TOP_ROW) | (cells & !Self::TOP_ROW) >> 1 | cells << ROWS | cells >> ROWS) & Self::ALL
    }
}
