//! The states of a round, and the mean win that is calculated from one spin of each.
//!
//! A spin's gain is its win, plus the value of the next state, minus that of its own. The gains of a
//! round add up to its win minus the value of the opening, whatever the values are. The mean win is
//! therefore that value, plus each state's mean gain times the rounds that reach the state.

use crate::points::{mix, Points, Sequence};
use crate::variants::Each;
use std::sync::atomic::Ordering;

/// The key of a round's opening, and the key and index that stand for all states without a plan.
pub const OPENING: u64 = 1;
pub const OTHERS: usize = 0;
/// The most states that have a sequence, and the least spins of a state that give a mean or a report.
const MOST: usize = 1 << 15;
const LEAST_SPINS: f64 = 4.0;

/// The mean win that is still to come from a state, and how often to play it for each round that reaches it.
#[derive(Clone, Copy, Default)]
pub struct Plan {
    pub value: f64,
    pub repeats: f64,
}

/// What a spin adds to its state. `weight` is the part of a round that it stands for.
pub struct Spin {
    pub weight: f64,
    pub win: f64,
    pub rest: f64,
    pub gain: f64,
    /// Each variant's part in the likelihood of the round before the spin, of the spin, and of both.
    pub before: Each,
    pub own: Each,
    pub after: Each,
}

#[derive(Default)]
struct Sums {
    /// The spins and their gains with the current variant's weights.
    spins: f64,
    gains: Each,
    /// The variants that have enough spins, and the sum of their mean gains.
    measured: usize,
    mean_gain: Each,
    reached: Each,
    /// The gains, each weighted by its own round.
    round_gains: Each,
}

pub struct State {
    key: u64,
    pub plan: Plan,
    pub sequence: Option<Sequence>,
    /// For the next plan: the spins, and their weighted sums of 1, the rest, the win's square and the gain's square.
    report: [f64; 5],
    sums: Option<Box<Sums>>,
}

pub struct States {
    pub list: Vec<State>,
    /// A hash table of indexes in the list, with linear probing.
    slots: Vec<u16>,
    /// The gains that count for no planned state, each weighted by its own round.
    pub other_gains: Each,
}

/// Reports whether a state is that of the kit's `Round`, whose spins depend on `won` only at the maximum win.
#[inline(always)]
pub fn is_of_kit(state: &[u8], won: i64) -> bool {
    edgereel::slot::USES_ROUND.load(Ordering::Relaxed) && state.get(8..16) == Some(&won.to_le_bytes()[..])
}

/// Hashes all that the next spin depends on to 52 bits, which a float64 can hold. The step's number
/// keeps a round from visiting a state twice.
#[inline(always)]
pub fn key(state: &[u8], won: i64, step: usize, action: u32) -> u64 {
    let (words, skipped) = (state.chunks_exact(8), if is_of_kit(state, won) { 1 } else { usize::MAX });
    let start = mix((step as u64) << 32 | (state.len() as u64) << 8 | action as u64);
    let mut hash = words.remainder().iter().fold(start, |hash, &byte| hash.rotate_left(8) ^ byte as u64);
    for (_, word) in words.enumerate().filter(|&(i, _)| i != skipped) {
        hash = mix(hash).wrapping_add(u64::from_le_bytes(word.try_into().unwrap_or_default()));
    }
    (mix(hash) >> 12).max(OPENING + 1)
}

impl States {
    /// `plans` has a key, a value and repeats for each state, beginning with OTHERS and OPENING.
    pub fn new(plans: &[f64], points: &mut Points) -> States {
        let others = State { key: 0, plan: Plan { value: plans[1], repeats: plans[2] }, sequence: None, report: [0.0; 5], sums: None };
        let mut states = States { list: vec![others], slots: vec![0; 4 * MOST], other_gains: Each::default() };
        for plan in plans.chunks(3).skip(1) {
            let at = states.find(plan[0] as u64, points);
            (states.list[at].plan, states.list[at].sums) = (Plan { value: plan[1], repeats: plan[2] }, Some(Box::default()));
        }
        states
    }

    /// Returns a state's index. It adds the state if there is room, and returns OTHERS if not.
    #[inline(always)]
    pub fn find(&mut self, key: u64, points: &mut Points) -> usize {
        let mut slot = key as usize % (4 * MOST);
        while self.slots[slot] != 0 && self.list[self.slots[slot] as usize].key != key {
            slot = (slot + 1) % (4 * MOST);
        }
        if self.slots[slot] == 0 && self.list.len() < MOST {
            self.slots[slot] = self.list.len() as u16;
            self.list.push(State {
                key,
                plan: self.list[OTHERS].plan,
                sequence: Some(points.new_sequence()),
                report: [0.0; 5],
                sums: None,
            });
        }
        self.slots[slot] as usize
    }

    #[inline(always)]
    pub fn add(&mut self, at: usize, spin: &Spin) {
        let (state, weight) = (&mut self.list[at], spin.weight);
        let report = [1.0, weight, weight * spin.rest, weight * spin.win * spin.win, weight * spin.gain * spin.gain];
        state.report.iter_mut().zip(report).for_each(|(sum, x)| *sum += x);
        match &mut state.sums {
            None => self.other_gains += spin.after * (weight * spin.gain),
            Some(sums) => {
                sums.spins += 1.0;
                sums.gains += spin.own * spin.gain;
                sums.reached += spin.before * weight;
                sums.round_gains += spin.after * (weight * spin.gain);
            }
        }
    }

    /// Ends the rounds with one variant's weights.
    pub fn end_variant(&mut self) {
        for sums in self.list.iter_mut().filter_map(|state| state.sums.as_mut()) {
            if sums.spins >= LEAST_SPINS {
                sums.measured += 1;
                sums.mean_gain += sums.gains * (1.0 / sums.spins);
            }
            (sums.spins, sums.gains) = (0.0, Each::default());
        }
    }

    /// Returns the sum of each variant's gains.
    pub fn gains(&self, variants: usize) -> Each {
        let mut total = self.other_gains;
        for sums in self.list.iter().filter_map(|state| state.sums.as_ref()) {
            total += if sums.measured == variants { sums.reached * sums.mean_gain } else { sums.round_gains };
        }
        total
    }

    /// Returns the key and the report of each state that was played often, and for OTHERS those of all without a plan.
    pub fn reports(&self) -> Vec<f64> {
        let mut others = vec![0.0; 6];
        for state in self.list.iter().filter(|state| state.sums.is_none()) {
            others[1..].iter_mut().zip(state.report).for_each(|(sum, x)| *sum += x);
        }
        let often = self.list[1..].iter().filter(|state| state.report[0] >= LEAST_SPINS);
        others.extend(often.flat_map(|state| [state.key as f64].into_iter().chain(state.report)));
        others
    }
}
