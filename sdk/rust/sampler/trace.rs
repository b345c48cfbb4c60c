//! Plays plain rounds, and lists some of them, so that the tuner can play them again in the module.

use crate::points::mix;
use crate::walk::{Place, Walk};
use crate::Request;
use std::collections::HashSet;

/// The steps that are searched for rare wins.
const SEARCHED_STEPS: u64 = 1 << 20;
/// The first rounds are all listed, until they have this many steps.
const FIRST_STEPS: u64 = 1 << 13;
/// No round is listed after the list has this many steps.
const MOST_STEPS: usize = 1 << 15;

/// Lists the first rounds, and each later one in which a step wins an amount for the first time. A step
/// has four numbers: the two halves of the seed of its draws, its win, and the next action or else -1.
pub fn trace(request: &Request, names: &str) -> Vec<f64> {
    let mut walk = Walk::new(request, names);
    walk.dealer.use_variant(0);
    let mut listed = vec![];
    let mut known_wins = HashSet::new();
    let mut played = 0;
    while played < SEARCHED_STEPS && listed.len() < 4 * MOST_STEPS {
        let round_from = listed.len();
        let mut is_wanted = played < FIRST_STEPS;
        let mut place = walk.opening();
        loop {
            played += 1;
            let seed = mix(request.seed.wrapping_add(played));
            walk.dealer.points.begin_plain(seed);
            let state_from = walk.bytes.len();
            let (win, action) = walk.play(&place);
            is_wanted |= win > 0 && known_wins.insert(win);
            listed.extend([(seed >> 32) as f64, seed as u32 as f64, win as f64, action.map_or(-1.0, f64::from)]);
            match action {
                Some(action) => place = Place { step: place.step + 1, action, state_from, won: place.won + win, ..place },
                None => break,
            }
            place.check_length();
        }
        if !is_wanted {
            listed.truncate(round_from);
        }
        walk.bytes.clear();
        walk.dealer.drawn.clear();
    }
    listed
}
