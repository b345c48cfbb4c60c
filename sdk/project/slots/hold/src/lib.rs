//! My Game: ten paylines, coins with values, a magnet that collects them, and a hold-and-win bonus.
//! The pays and reels are in maths.rs.

#![cfg_attr(target_arch = "wasm32", no_std)]

pub mod maths;

use edgereel::slot::{weighted, Spin};
use edgereel::{export_game, with_constants, Answer, Draws, Game, Input, Output, Refusal};
use maths::*;

pub struct Slot;

export_game!(Slot);

const BUY: u32 = 1;
const MAX_STATE: usize = BONUS.max_state();

impl Game for Slot {
    // `edgereel studio tune` gives each variant its own id, rtp and hit_frequency.
    const MANIFEST: &'static str = with_constants!(
        [MAX_STATE, MAX_WIN_X],
        r#"{"manifest":1,"id":"my-game","version":"0.1.0","name":"My Game","#,
        r#""max_draws":64,"max_state":MAX_STATE,"unit_stake":100,"modes":["#,
        r#"{"id":0,"name":"base","cost_x100":100,"rtp":"0.961218","hit_frequency":"0.280212","max_win_x":MAX_WIN_X},"#,
        r#"{"id":1,"name":"buy","cost_x100":4000,"rtp":"0.960679","hit_frequency":"1.000000","max_win_x":MAX_WIN_X}],"#,
        r#""actions":[{"id":1,"name":"spin"}]}"#,
    );

    fn play<D: Draws>(input: &Input, draws: &mut D, out: Output) -> Result<Answer, Refusal> {
        let (round, mut hold) = BONUS.read(input, &LIMITS)?;
        let mut screen = if hold.is_respin() {
            hold.respin(|_| weighted(LANDING, draws))
        } else if input.mode == BUY {
            let mut screen = BOUGHT.spin(draws);
            screen.top_up(M, TRIGGER, draws);
            screen.with_values()
        } else {
            weighted(&BASE, draws).spin(draws).with_values()
        };
        screen.draw_values(M, &VALUES, draws);
        let coins = screen.find(M).count();

        let mut spin = Spin::new(out, &PAYTABLE, &screen);
        if hold.is_respin() {
            spin.meter("coins", coins, Some((REELS * ROWS) as u32));
        } else {
            spin.meter("coins", coins.min(TRIGGER), Some(TRIGGER));
            spin.pay(screen.lines(&PAYTABLE, LINES), 1);
            spin.collect(&screen, M, screen.find(K), 1);
            if coins >= TRIGGER {
                hold.start();
            }
        }
        Ok(hold.finish(spin, round, &screen, 1))
    }
}
