//! My Game: clusters that tumble, and free spins with a multiplier.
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
        r#""max_draws":1024,"max_state":16,"unit_stake":100,"modes":["#,
        r#"{"id":0,"name":"base","cost_x100":100,"rtp":"0.958169","hit_frequency":"0.295744","max_win_x":MAX_WIN_X},"#,
        r#"{"id":1,"name":"buy","cost_x100":4000,"rtp":"0.960402","hit_frequency":"0.992367","max_win_x":MAX_WIN_X}],"#,
        r#""actions":[{"id":1,"name":"spin"}]}"#,
    );

    fn play<D: Draws>(input: &Input, draws: &mut D, out: Output) -> Result<Answer, Refusal> {
        let mut round = Round::read(input, &LIMITS)?;
        let (reels, multiplier) = if round.is_free() { (&FREE, FREE_MULTIPLIER) } else { (&BASE, 1) };
        let mut screen = reels.spin(draws);

        let mut spin = Spin::new(out, &PAYTABLE, &screen);
        for tumbles in 0..=MAX_TUMBLES {
            let winning = spin.pay(screen.clusters(&PAYTABLE), multiplier);
            if winning.is_empty() || tumbles == MAX_TUMBLES {
                break;
            }
            screen.tumble(winning, reels);
            spin.show(&screen);
        }

        let scatters = screen.scatters(&PAYTABLE, S);
        spin.pay([scatters], 1);
        round.award(by_count(if round.is_free() { RETRIGGER } else { TRIGGER }, scatters.count));
        Ok(spin.finish(round, multiplier))
    }
}
