//! Gives the game its draws, and notes which entries of its tunable tables a round has drawn.

use crate::points::{mix, Points};
use crate::variants::Each;
use crate::{fail, Request};

struct Table {
    name: &'static str,
    /// Where its name and weights were last seen. A `const` table can be in several places.
    address: (*const u8, *const u32),
    source: Vec<u32>,
    /// The index of its first weight in a variant's shares, and the number that it has there.
    first: usize,
    listed: usize,
    /// For each entry, the sum of the probabilities up to it, as a fraction of 2⁶⁴.
    limits: Vec<u64>,
}

pub struct Dealer<'a> {
    pub points: Points,
    /// The indexes in the shares of the entries that the round has drawn.
    pub drawn: Vec<u16>,
    /// A hash of `drawn` that ignores the order.
    pub signature: u64,
    /// The tables that the request does not list, each as `name changing weight weight;`.
    pub unknown_tables: String,
    /// The likelihood of the step's entries in each variant, relative to the one whose weights drew them.
    pub likelihoods: Each,
    /// The same for one draw of each entry, and for no draw.
    ratios: Vec<Each>,
    ones: Each,
    /// The name of each share's table.
    names: Vec<&'a str>,
    all_shares: &'a [Vec<f64>],
    shares: &'a [f64],
    tables: Vec<Table>,
}

impl<'a> Dealer<'a> {
    pub fn new(request: &'a Request, names: &'a str) -> Dealer<'a> {
        let ones = Each::from(request.shares.iter().map(|_| 1.0));
        Dealer {
            points: Points::new(request.seed),
            drawn: vec![],
            signature: 0,
            unknown_tables: String::new(),
            likelihoods: ones,
            ratios: vec![],
            ones,
            names: names.split_whitespace().collect(),
            all_shares: &request.shares,
            shares: &[],
            tables: vec![],
        }
    }

    /// Changes to the weights of a variant.
    pub fn use_variant(&mut self, variant: usize) {
        self.shares = &self.all_shares[variant];
        self.ratios =
            self.shares.iter().enumerate().map(|(i, own)| Each::from(self.all_shares.iter().map(|other| other[i] / own))).collect();
        self.tables.clear();
    }

    #[inline(always)]
    pub fn begin_step(&mut self) {
        self.likelihoods = self.ones;
    }

    #[cold]
    fn find_table(&mut self, name: &'static str, weights: &[u32], changing: usize) -> usize {
        let address = (name.as_ptr(), weights.as_ptr());
        if let Some(at) = self.tables.iter().position(|table| table.name == name) {
            if self.tables[at].source != weights {
                fail(format_args!("two tables have the name {name}: give each Tunable its own"));
            }
            self.tables[at].address = address;
            return at;
        }
        let first = self.names.iter().position(|&listed| listed == name).unwrap_or(0);
        let listed = self.names.iter().filter(|&&listed| listed == name).count();
        let total: f64 = weights.iter().map(|&weight| weight as f64).sum();
        if total == 0.0 || total > u32::MAX as f64 {
            fail(format_args!("the weights of the table {name} add up to {total}, but must add up to between 1 and {}", u32::MAX));
        }
        if listed == 0 {
            let text: Vec<String> = weights.iter().map(u32::to_string).collect();
            self.unknown_tables += &format!("{name} {changing} {};", text.join(" "));
        }
        let mut sum = 0.0;
        let limits = weights.iter().enumerate().map(|(i, &weight)| {
            sum += if i < listed { self.shares[first + i] } else { weight as f64 / total };
            if weights[i + 1..].iter().all(|&later| later == 0) {
                u64::MAX
            } else {
                (sum * u64::MAX as f64) as u64
            }
        });
        self.tables.push(Table { name, address, source: weights.to_vec(), first, listed, limits: limits.collect() });
        self.tables.len() - 1
    }
}

impl edgereel::Draws for Dealer<'_> {
    #[inline(always)]
    fn draw(&mut self, bound: u32) -> u32 {
        assert!(bound > 0, "the bound of a draw is 0");
        ((self.points.step.next() as u128 * bound as u128) >> 64) as u32
    }

    #[inline(always)]
    fn tuned_entry(&mut self, name: &'static str, weights: &[u32], changing: usize) -> Option<usize> {
        let address = (name.as_ptr(), weights.as_ptr());
        let known = self.tables.iter().position(|table| table.address == address);
        let at = known.unwrap_or_else(|| self.find_table(name, weights, changing));
        let table = &self.tables[at];
        let drawn = self.points.step.next();
        let entry = table.limits[..weights.len()].iter().filter(|&&limit| limit < drawn).count();
        if entry < table.listed {
            self.likelihoods = self.likelihoods * self.ratios[table.first + entry];
            self.drawn.push((table.first + entry) as u16);
            self.signature = self.signature.wrapping_add(mix(1 + (table.first + entry) as u64));
        }
        Some(entry)
    }
}
