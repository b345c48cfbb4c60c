//! A game in which one weight starts the bonus. Tests replace its prizes.
#![cfg_attr(target_arch = "wasm32", no_std)]

use edgereel::slot::{weighted, Tunable};
use edgereel::{export_game, Answer, Draws, Game, Input, Output, Refusal};

const BONUS: i64 = -1;
static WHEEL: Tunable<i64, 4> = Tunable::new("wheel", [(0, 55000), (200, 19999), (700, 4991), (BONUS, 5)]);

fn prize(_draws: &mut impl Draws) -> i64 {
    2000
}

pub struct Wheel;

export_game!(Wheel);

impl Game for Wheel {
    const MANIFEST: &'static str = concat!(
        r#"{"manifest":1,"id":"wheel","version":"0.1.0","name":"Wheel","max_draws":2,"max_state":1,"unit_stake":100,"#,
        r#""modes":[{"id":0,"name":"base","cost_x100":100,"rtp":"0.93","hit_frequency":"0.3","max_win_x":20}],"#,
        r#""actions":[{"id":1,"name":"spin"}]}"#,
    );

    fn play<D: Draws>(input: &Input, draws: &mut D, mut out: Output) -> Result<Answer, Refusal> {
        if !input.state.is_empty() {
            return Ok(out.close(prize(draws)));
        }
        let win = weighted(&WHEEL, draws);
        if win != BONUS {
            return Ok(out.close(win));
        }
        out.state(&[1]);
        Ok(out.keep_open(0, 1 << 1))
    }
}
