//! Adds each finished round to every variant's distribution of wins.

use crate::dealer::Dealer;
use crate::variants::Each;
use crate::Request;

/// Rounds that drew the same entries and ended in the same range of wins. They are added together.
#[derive(Clone, Default)]
struct Group {
    key: u64,
    /// The sums of 1, of the win and of its square.
    moments: [f64; 3],
    drawn: Vec<u16>,
    range: usize,
    feature: bool,
    parts: Each,
}

const GROUPS: usize = 2048;

pub struct Tally<'a> {
    request: &'a Request,
    groups: Vec<Group>,
    /// A row for each moment of each range, and one for the rounds with a feature. A row has the sum,
    /// and then for each entry the sum times the number of its draws.
    sums: Vec<Each>,
    counts: Vec<f64>,
    /// The sums of the weights, and of their squares, of the rounds that reached the maximum win.
    pub max_win_weights: [f64; 2],
}

impl<'a> Tally<'a> {
    pub fn new(request: &'a Request) -> Tally<'a> {
        let width = 1 + request.shares[0].len();
        let sums = vec![Each::default(); (3 * request.edges.len() + 1) * width];
        Tally { request, groups: vec![Group::default(); GROUPS], sums, counts: vec![0.0; width], max_win_weights: [0.0; 2] }
    }

    /// Each variant opens equally many rounds, so a round counts for one by its part of the round's likelihood.
    #[inline(always)]
    pub fn add(&mut self, dealer: &Dealer, won: i64, feature: bool, weight: f64, parts: &Each) {
        let range = if won == 0 { 0 } else { self.request.edges.iter().filter(|&&edge| edge < won).count() };
        if range + 1 == self.request.edges.len() {
            self.max_win_weights[0] += weight;
            self.max_win_weights[1] += weight * weight;
        }
        let key = dealer.signature.wrapping_add((2 * range + feature as usize + 1) as u64);
        let at = key as usize % GROUPS;
        if self.groups[at].key != key {
            self.empty(at);
            let group = &mut self.groups[at];
            group.drawn.clone_from(&dealer.drawn);
            (group.key, group.range, group.feature, group.parts, group.moments) = (key, range, feature, *parts, [0.0; 3]);
        }
        let (moments, won) = (&mut self.groups[at].moments, won as f64);
        *moments = [moments[0] + weight, moments[1] + weight * won, moments[2] + weight * won * won];
    }

    #[inline(never)]
    fn empty(&mut self, at: usize) {
        let (group, width) = (&self.groups[at], self.counts.len());
        self.counts.fill(0.0);
        self.counts[0] = 1.0;
        group.drawn.iter().for_each(|&entry| self.counts[1 + entry as usize] += 1.0);
        let ([rounds, won, square], first) = (group.moments, 3 * group.range);
        let with_feature = if group.feature { rounds } else { 0.0 };
        let rows = [(first, rounds), (first + 1, won), (first + 2, square), (3 * self.request.edges.len(), with_feature)];
        for (column, &count) in self.counts.iter().enumerate().filter(|column| *column.1 > 0.0) {
            rows.iter().for_each(|&(row, sum)| self.sums[row * width + column] += group.parts * (sum * count));
        }
    }

    /// Returns all rows of each variant.
    pub fn finish(mut self) -> Vec<f64> {
        (0..GROUPS).for_each(|at| self.empty(at));
        (0..self.request.shares.len()).flat_map(|variant| self.sums.iter().map(move |each| each.0[variant])).collect()
    }
}
