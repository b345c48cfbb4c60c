//! My Game: ten paylines, and free spins in which wilds have multipliers.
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
        r#"{"id":0,"name":"base","cost_x100":100,"rtp":"0.961247","hit_frequency":"0.304508","max_win_x":MAX_WIN_X},"#,
        r#"{"id":1,"name":"buy","cost_x100":5300,"rtp":"0.963258","hit_frequency":"0.993649","max_win_x":MAX_WIN_X}],"#,
        r#""actions":[{"id":1,"name":"spin"}]}"#,
    );

    fn play<D: Draws>(input: &Input, draws: &mut D, out: Output) -> Result<Answer, Refusal> {
        let mut round = Round::read(input, &LIMITS)?;
        let mut screen = if round.is_free() { FREE.spin(draws) } else { BASE.spin(draws) };
        if round.is_free() {
            screen.draw_multipliers(W, WILD_MULTIPLIERS, draws);
        }

        let mut spin = Spin::new(out, &PAYTABLE, &screen);
        spin.pay(screen.lines(&PAYTABLE, LINES), 1);

        let scatters = screen.scatters(&PAYTABLE, S);
        spin.pay([scatters], 1);
        round.award(by_count(if round.is_free() { RETRIGGER } else { TRIGGER }, scatters.count));
        Ok(spin.finish(round, 1))
    }
}
