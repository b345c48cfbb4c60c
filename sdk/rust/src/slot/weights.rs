//! Draws by weight, and the weights that `edgereel studio tune` may change.

use crate::Draws;

/// A table to draw from: a list of (value, weight) pairs, or a [`Tunable`].
pub trait Weights<T> {
    /// Returns one of the values, in proportion to the weights. It makes one draw.
    fn draw(&self, draws: &mut impl Draws) -> T;
}

/// Draws one of a table's values, in proportion to the weights.
#[inline(always)]
pub fn weighted<T>(table: &(impl Weights<T> + ?Sized), draws: &mut impl Draws) -> T {
    table.draw(draws)
}

impl<T: Copy> Weights<T> for [(T, u32)] {
    #[inline(always)]
    fn draw(&self, draws: &mut impl Draws) -> T {
        self[entry(self.iter().map(|pair| pair.1), draws)].0
    }
}

impl<T: Copy, const N: usize> Weights<T> for [(T, u32); N] {
    #[inline(always)]
    fn draw(&self, draws: &mut impl Draws) -> T {
        self[..].draw(draws)
    }
}

impl<T, W: Weights<T> + ?Sized> Weights<T> for &W {
    #[inline(always)]
    fn draw(&self, draws: &mut impl Draws) -> T {
        W::draw(self, draws)
    }
}

#[inline]
fn entry(weights: impl Iterator<Item = u32> + Clone, draws: &mut impl Draws) -> usize {
    let total = weights.clone().try_fold(0u32, u32::checked_add);
    let drawn = draws.draw(total.expect("the weights add up to more than 32 bits"));
    let (mut sum, mut below) = (0, 0);
    for weight in weights {
        sum += weight;
        if drawn < sum {
            break;
        }
        below += 1;
    }
    below
}

/// A table of N values whose weights `edgereel studio tune` may change. Each variant is built with
/// its own weights. Those in the source are where tuning starts, and a weight of 0 stays 0.
///
/// ```
/// use edgereel::slot::Tunable;
/// static VALUES: Tunable<u32, 3> = Tunable::new("values", [(100, 80), (500, 19), (5000, 1)]).only_first(2);
/// ```
pub struct Tunable<T, const N: usize> {
    name: &'static str,
    values: [T; N],
    weights: [u32; N],
    changing: usize,
}

impl<T: Copy, const N: usize> Tunable<T, N> {
    /// Makes a table from (value, weight) pairs. Its name must be unique in the game, and consist of
    /// letters, digits, dashes and underscores.
    pub const fn new(name: &'static str, pairs: [(T, u32); N]) -> Self {
        let (mut values, mut weights, mut i) = ([pairs[0].0; N], [0; N], 0);
        while i < N {
            (values[i], weights[i]) = pairs[i];
            i += 1;
        }
        Tunable { name, values, weights: of_variant(name.as_bytes(), weights), changing: N }
    }

    /// Lets only the first n weights change. The other values keep their odds.
    pub const fn only_first(mut self, n: usize) -> Self {
        assert!(2 <= n && n <= N, "only_first needs a number from 2 to the length of the table");
        self.changing = n;
        self
    }

    /// Returns the values, for the rules.
    pub fn values(&self) -> &[T] {
        &self.values
    }
}

impl<T: Copy, const N: usize> Weights<T> for Tunable<T, N> {
    #[inline(always)]
    fn draw(&self, draws: &mut impl Draws) -> T {
        let tuned = draws.tuned_entry(self.name, &self.weights, self.changing);
        self.values[tuned.unwrap_or_else(|| entry(self.weights.iter().copied(), draws))]
    }
}

/// The weights of the variant that is being built, such as `;base=5,7,;values=9,1,`.
const VARIANT: &[u8] = match option_env!("EDGEREEL_WEIGHTS") {
    Some(text) => text.as_bytes(),
    None => &[],
};

/// Returns the variant's weights for a table, or those of the source if it has none.
const fn of_variant<const N: usize>(name: &[u8], source: [u32; N]) -> [u32; N] {
    assert!(!name.is_empty(), "a Tunable needs a name");
    let mut i = 0;
    while i < name.len() {
        assert!(matches!(name[i], b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'-' | b'_'), "the name of a Tunable has an invalid character");
        i += 1;
    }
    let mut at = 0;
    while at < VARIANT.len() && !is_named(at, name) {
        at += 1;
    }
    if at == VARIANT.len() {
        return source;
    }
    let (mut weights, mut n) = ([0; N], 0);
    at += name.len() + 2;
    while at < VARIANT.len() && VARIANT[at] != b';' {
        if VARIANT[at] == b',' {
            n += 1;
        } else if n < N {
            weights[n] = 10 * weights[n] + (VARIANT[at] - b'0') as u32;
        }
        at += 1;
    }
    assert!(n == N, "a Tunable has another length than the variant's weights: run `edgereel studio tune` again");
    weights
}

/// Reports whether the weights of a table start at a position of VARIANT.
const fn is_named(at: usize, name: &[u8]) -> bool {
    let mut i = 0;
    while i < name.len() && at + 1 + i < VARIANT.len() && VARIANT[at + 1 + i] == name[i] {
        i += 1;
    }
    VARIANT[at] == b';' && i == name.len() && at + 1 + i < VARIANT.len() && VARIANT[at + 1 + i] == b'='
}
