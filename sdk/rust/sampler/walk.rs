//! Plays rounds one step at a time. A state that matters much is played several times, and the rounds
//! that follow share the weight of the one that reached it.

use crate::dealer::Dealer;
use crate::states::{is_of_kit, key, Spin, States, OPENING};
use crate::tally::Tally;
use crate::variants::Each;
use crate::{fail, Request};

const MOST_REPEATS: f64 = 64.0;
const MOST_STEPS: usize = 10_000;
/// Where the ABI puts a step's output, and the size of its headers.
const OUTPUT: usize = 16384;
const HEADER: usize = 32;

/// A place in a round. Its state is at the end of `Walk::bytes`.
#[derive(Clone, Copy)]
pub struct Place {
    pub step: usize,
    pub action: u32,
    pub state_from: usize,
    pub won: i64,
    pub weight: f64,
    /// Each variant's part in the likelihood of the round so far.
    pub parts: Each,
}

impl Place {
    #[inline(always)]
    pub fn check_length(&self) {
        if self.step >= MOST_STEPS {
            fail(format_args!("a round is still open after {MOST_STEPS} steps"));
        }
    }
}

pub struct Walk<'a> {
    request: &'a Request,
    max_win: i64,
    block: Box<edgereel::Block>,
    pub dealer: Dealer<'a>,
    tally: Tally<'a>,
    states: States,
    /// The states of the round's steps so far.
    pub bytes: Vec<u8>,
    /// The weight of the steps at each level.
    levels: Vec<f64>,
}

/// Returns the tables that the request does not list, and five lists: each variant's mean win, the tally's sums, the
/// weights of the maximum wins, and the reports of the states and the levels.
pub fn measure(request: &Request, names: &str) -> (String, Vec<Vec<f64>>) {
    let mut walk = Walk::new(request, names);
    let at = walk.states.find(OPENING, &mut walk.dealer.points);
    let variants = request.shares.len();
    for variant in 0..variants {
        walk.dealer.use_variant(variant);
        walk.repeat(&walk.opening(), at, request.rounds);
        walk.states.end_variant();
    }
    let gains = walk.states.gains(variants);
    let means = gains.0[..variants].iter().map(|gain| walk.states.list[at].plan.value + gain / request.rounds as f64).collect();
    let max_win_weights = walk.tally.max_win_weights.to_vec();
    (walk.dealer.unknown_tables, vec![means, walk.tally.finish(), max_win_weights, walk.states.reports(), walk.levels])
}

impl<'a> Walk<'a> {
    pub fn new(request: &'a Request, names: &'a str) -> Walk<'a> {
        let mut dealer = Dealer::new(request, names);
        let states = States::new(&request.plans, &mut dealer.points);
        let max_win = request.edges[request.edges.len() - 1];
        let levels = vec![0.0; request.level_repeats.len()];
        Walk { request, max_win, block: Box::default(), dealer, tally: Tally::new(request), states, bytes: vec![], levels }
    }

    /// Returns the place at which every round begins.
    pub fn opening(&self) -> Place {
        let parts = Each::from(self.request.shares.iter().map(|_| 1.0)).parts();
        Place { step: 0, action: self.request.action, state_from: 0, won: 0, weight: 1.0, parts }
    }

    /// Plays the rest of an open round, and returns its mean win and the value of its state.
    #[inline(always)]
    fn follow(&mut self, mut place: Place) -> (f64, f64) {
        place.check_length();
        let at = self.find(&place);
        let plan = self.states.list[at].plan;
        // A round's level says how near its expected win is to the maximum.
        let nearness = ((place.won as f32 + plan.value as f32) / self.max_win as f32).min(1.0);
        let level = (nearness.sqrt() * (self.levels.len() - 1) as f32) as u32 as usize;
        self.levels[level] += place.weight;
        let repeats = (place.weight * plan.repeats.max(self.request.level_repeats[level])).clamp(1.0, MOST_REPEATS) as u32;
        place.weight /= repeats as f64;
        (self.repeat(&place, at, repeats as u64), plan.value)
    }

    #[inline(always)]
    fn find(&mut self, place: &Place) -> usize {
        self.states.find(key(&self.bytes[place.state_from..], place.won, place.step, place.action), &mut self.dealer.points)
    }

    /// Plays a step several times from one state, and the rounds that follow. It returns their mean win from there.
    #[inline(never)]
    fn repeat(&mut self, place: &Place, at: usize, repeats: u64) -> f64 {
        let (state_end, drawn, signature) = (self.bytes.len(), self.dealer.drawn.len(), self.dealer.signature);
        let (value, mut rests) = (self.states.list[at].plan.value, 0.0);
        for _ in 0..repeats {
            self.dealer.points.begin(self.states.list[at].sequence.as_mut());
            let draws = (place.won > 0).then(|| self.dealer.points.step.clone());
            let (win, action) = self.play(place);
            let own = self.dealer.likelihoods.parts();
            let parts = if place.step == 0 { own } else { (place.parts * own).parts() };
            let (won, win) = (place.won + win, win as f64);
            let mut spin = Spin { weight: place.weight, win, rest: win, gain: win - value, before: place.parts, own, after: parts };
            if let Some(action) = action {
                let (rest, next_value) = self.follow(Place { step: place.step + 1, action, state_from: state_end, won, parts, ..*place });
                (spin.rest, spin.gain) = (win + rest, spin.gain + next_value);
            } else {
                self.tally.add(&self.dealer, won, place.step > 0, place.weight, &parts);
            }
            if let Some(draws) = draws.filter(|_| won == self.max_win && action.is_none()) {
                // The state's mean must not depend on what a round had won, so the cut counts apart.
                self.dealer.points.step = draws;
                let cut = self.cut_by_maximum(place, win);
                spin.gain += cut;
                self.states.other_gains += parts * (-place.weight * cut);
            }
            self.states.add(at, &spin);
            rests += spin.rest;
            self.bytes.truncate(state_end);
            self.dealer.drawn.truncate(drawn);
            self.dealer.signature = signature;
        }
        rests / repeats as f64
    }

    /// Plays a step that reached the maximum win again, as if the round had won nothing, and returns what it then gains more.
    #[cold]
    #[inline(never)]
    fn cut_by_maximum(&mut self, place: &Place, paid: f64) -> f64 {
        if !is_of_kit(&self.bytes[place.state_from..], place.won) {
            return 0.0;
        }
        let state_from = self.bytes.len();
        self.bytes.extend_from_within(place.state_from..);
        self.bytes[state_from + 8..state_from + 16].fill(0);
        let next_from = self.bytes.len();
        let (win, action) = self.play(&Place { state_from, won: 0, ..*place });
        let next = action.map(|action| self.find(&Place { step: place.step + 1, action, state_from: next_from, won: win, ..*place }));
        win as f64 - paid + next.map_or(0.0, |at| self.states.list[at].plan.value)
    }

    /// Plays one step, and returns its win. If the round stays open, it appends the new state and
    /// returns the next action too.
    #[inline(never)]
    pub fn play(&mut self, place: &Place) -> (i64, Option<u32>) {
        let (state, bytes, request) = (&self.bytes[place.state_from..], self.block.bytes(), self.request);
        let header = [1, place.action, request.mode, 0, request.stake as u32, (request.stake >> 32) as u32, state.len() as u32, 0];
        bytes.chunks_exact_mut(4).zip(header).for_each(|(to, word)| to.copy_from_slice(&word.to_le_bytes()));
        if !state.is_empty() {
            bytes[HEADER..HEADER + state.len()].copy_from_slice(state);
        }
        self.dealer.begin_step();
        let code = game::play_natively(&mut self.block, (HEADER + state.len()) as i32, &mut self.dealer);
        if code < 0 {
            fail(format_args!("it refused step {} of a round with the error code {code}", place.step + 1));
        }
        let output = &self.block.bytes()[OUTPUT..];
        let word = |at: usize| u32::from_le_bytes([output[at], output[at + 1], output[at + 2], output[at + 3]]);
        let (win, closed, actions, length) = (word(0) as i64 | (word(4) as i64) << 32, word(8) & 1 == 1, word(12), word(16) as usize);
        if win < 0 || win > self.max_win - place.won {
            fail(format_args!(
                "a step won {win} after the round had won {}, but the manifest's maximum win is {}",
                place.won, self.max_win
            ));
        }
        if closed {
            return (win, None);
        }
        if !actions.is_power_of_two() {
            fail(format_args!("a step offers {} actions, but only games without choices can be tuned", actions.count_ones()));
        }
        self.bytes.extend_from_slice(&output[HEADER..HEADER + length]);
        (win, Some(actions.trailing_zeros()))
    }
}
