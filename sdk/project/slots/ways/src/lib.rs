//! My Game: ways on reels of different heights, and free spins whose multiplier grows with each win.
//! The pays and reels are in maths.rs.

#![cfg_attr(target_arch = "wasm32", no_std)]

pub mod maths;

use edgereel::slot::{by_count, Round, Spin};
use edgereel::{export_game, with_constants, Answer, Draws, Game, Input, Output, Refusal};
use maths::*;

pub struct Slot;

export_game!(Slot);

impl Game for Slot {
    // `edgereel studio par` tells you each mode's rtp and hit_frequency.
    const MANIFEST: &'static str = with_constants!(
        [MAX_WIN_X],
        r#"{"manifest":1,"id":"my-game","version":"0.1.0","name":"My Game","#,
        r#""max_draws":256,"max_state":16,"unit_stake":100,"modes":["#,
        r#"{"id":0,"name":"base","cost_x100":100,"rtp":"0.959236","hit_frequency":"0.434797","max_win_x":MAX_WIN_X},"#,
        r#"{"id":1,"name":"buy","cost_x100":4000,"rtp":"0.959373","hit_frequency":"0.998160","max_win_x":MAX_WIN_X}],"#,
        r#""actions":[{"id":1,"name":"spin"}]}"#,
    );

    fn play<D: Draws>(input: &Input, draws: &mut D, out: Output) -> Result<Answer, Refusal> {
        let mut round = Round::read(input, &LIMITS)?;
        let screen = if round.is_free() { FREE.spin(draws) } else { BASE.spin(draws) };
        // The round keeps the number of free spins that have won.
        let multiplier = if round.is_free() { FIRST_MULTIPLIER.saturating_add(round.kept) } else { 1 };

        let mut spin = Spin::new(out, &PAYTABLE, &screen);
        spin.show_ways(&screen);
        let winning = spin.pay(screen.ways(&PAYTABLE), multiplier);
        if round.is_free() && !winning.is_empty() {
            round.kept = round.kept.saturating_add(1);
        }

        let scatters = screen.scatters(&PAYTABLE, S);
        spin.pay([scatters], 1);
        round.award(by_count(if round.is_free() { RETRIGGER } else { TRIGGER }, scatters.count));
        Ok(spin.finish(round, multiplier))
    }
}
