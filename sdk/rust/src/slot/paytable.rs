//! Symbols and their pays.

use crate::Name;
use core::fmt;

/// A symbol's index in the [`Paytable`].
pub type Symbol = u8;

/// How a symbol takes part in wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// It pays by lines, ways, clusters or anywhere.
    Plain,
    /// It stands for any plain symbol. Its own pays count for wins of only wilds.
    Wild,
    /// It pays only through [`Screen::scatters`](super::Screen::scatters).
    Scatter,
}

/// The N symbols of a game, at most 64. [`paytable!`](crate::paytable) writes one.
pub struct Paytable<const N: usize> {
    /// The names that the presentation uses.
    pub names: [Name; N],
    /// The role of each symbol.
    pub roles: [Role; N],
    /// The pays of each symbol, in the form that [`by_count`] reads.
    pub pays: [&'static [(u32, u32)]; N],
}

impl<const N: usize> Paytable<N> {
    /// Returns what `count` of a symbol pay.
    #[inline(always)]
    pub fn pay(&self, symbol: Symbol, count: u32) -> u32 {
        by_count(self.pays[symbol as usize], count)
    }

    /// Returns the `pay_table` of a rules file, for a unit stake of 100. A symbol's last count is
    /// written like `12+` if it is below `max_count`.
    pub fn rules(&self, max_count: usize) -> impl fmt::Display + '_ {
        RulesTable(self, max_count as u32)
    }

    /// Returns the symbols that have pays, are not scatters and pass a test, which is given the least
    /// count that pays. Testing them all first avoids a branch for each.
    #[inline(always)]
    pub(super) fn candidates(&self, test: impl Fn(Symbol, u32) -> bool) -> impl Iterator<Item = Symbol> {
        assert!(N <= 64, "a paytable has at most 64 symbols");
        let mut left = 0u64;
        for symbol in 0..N {
            if let (Role::Plain | Role::Wild, Some(least)) = (self.roles[symbol], self.pays[symbol].first()) {
                left |= (test(symbol as Symbol, least.0) as u64) << symbol;
            }
        }
        core::iter::from_fn(move || {
            let symbol = (left != 0).then(|| left.trailing_zeros() as Symbol)?;
            left &= left - 1;
            Some(symbol)
        })
    }
}

/// Looks a count up in an ascending list of (least count, value). In `[(3, 10), (5, 20)]`, two
/// give 0, three or four give 10, and five or more give 20.
#[inline(always)]
pub fn by_count(table: &[(u32, u32)], count: u32) -> u32 {
    table.iter().take_while(|entry| entry.0 <= count).last().map_or(0, |entry| entry.1)
}

/// Defines a constant for each symbol, and `PAYTABLE`. A row has the constant, a name of at most 12
/// bytes, the role unless it is plain, and the pay from each count upwards.
///
/// ```
/// edgereel::paytable! {
///     W "wild" Wild {}
///     S "scatter" Scatter { 3: 200 }
///     A "sun" { 3: 50, 4: 150, 5: 1000 }
/// }
/// assert_eq!(PAYTABLE.pay(A, 4), 150);
/// ```
#[macro_export]
macro_rules! paytable {
    ($($id:ident $name:literal $($role:ident)? { $($count:literal : $pay:expr),* $(,)? })+) => {
        #[allow(clippy::upper_case_acronyms, non_camel_case_types)]
        enum PaytableRow { $($id),+ }
        $(#[allow(dead_code)] pub const $id: $crate::slot::Symbol = PaytableRow::$id as $crate::slot::Symbol;)+
        pub const PAYTABLE: $crate::slot::Paytable<{ [$($id),+].len() }> = $crate::slot::Paytable {
            names: [$($crate::Name::new($name)),+],
            roles: [$([$($crate::slot::Role::$role,)? $crate::slot::Role::Plain][0]),+],
            pays: [$(&[$(($count, $pay)),*]),+],
        };
        $(const _: () = {
            let (counts, mut i): (&[u32], usize) = (&[0, $($count),*], 1);
            while i < counts.len() {
                assert!(counts[i - 1] < counts[i], concat!("the counts of ", $name, " must be positive and ascending"));
                i += 1;
            }
        };)+
    };
}

struct RulesTable<'a, const N: usize>(&'a Paytable<N>, u32);

impl<const N: usize> fmt::Display for RulesTable<'_, N> {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        let RulesTable(table, max_count) = *self;
        f.write_str("[")?;
        for (i, (name, pays)) in table.names.iter().zip(table.pays).filter(|row| !row.1.is_empty()).enumerate() {
            write!(f, "{}\n    {{\"symbol\": {}, \"pays\": [", if i > 0 { "," } else { "" }, name.quoted())?;
            for (k, &(count, pay)) in pays.iter().enumerate() {
                write!(f, "{}{{\"count\": \"{}", if k > 0 { ", " } else { "" }, count)?;
                match pays.get(k + 1) {
                    Some(next) if next.0 > count + 1 => write!(f, "-{}", next.0 - 1)?,
                    None if count < max_count => f.write_str("+")?,
                    _ => {}
                }
                write!(f, "\", \"win_x\": \"{}.{:02}\"}}", pay / 100, pay % 100)?;
            }
            f.write_str("]}")?;
        }
        f.write_str("\n  ]")
    }
}
