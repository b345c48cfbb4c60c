//! A game whose figures tune_test.go calculates exactly. Its maximum win cuts many rounds short.
#![cfg_attr(target_arch = "wasm32", no_std)]

use edgereel::slot::{weighted, Cells, Kind, Limits, Round, Screen, Spin, Tunable, Win};
use edgereel::{export_game, paytable, Answer, Draws, Game, Input, Output, Refusal};

paytable! { A "sun" {} }

const LIMITS: Limits = Limits { bought_spins: &[0, 4], max_spins: 10, max_win_x: 60 };
/// Of 100 paid spins, how many win, what they win, and how many start free spins.
static MIX: Tunable<(u32, u32, u32), 5> =
    Tunable::new("mix", [((10, 200, 1), 1), ((40, 100, 1), 1), ((20, 600, 1), 1), ((20, 200, 6), 1), ((99, 900, 0), 0)]);
static VALUES: Tunable<u32, 4> = Tunable::new("values", [(0, 50), (300, 40), (1000, 9), (4000, 1)]).only_first(2);

pub struct Slot;

export_game!(Slot);

impl Game for Slot {
    const MANIFEST: &'static str = concat!(
        r#"{"manifest":1,"id":"small","version":"1.2.0","name":"Small","max_draws":3,"max_state":16,"unit_stake":100,"modes":["#,
        r#"{"id":0,"name":"base","cost_x100":100,"rtp":"0.5","hit_frequency":"0.5","max_win_x":60},"#,
        r#"{"id":1,"name":"buy","cost_x100":1700,"rtp":"0.5","hit_frequency":"0.5","max_win_x":60}],"#,
        r#""actions":[{"id":1,"name":"spin"}]}"#,
    );

    fn play<D: Draws>(input: &Input, draws: &mut D, out: Output) -> Result<Answer, Refusal> {
        let mut round = Round::read(input, &LIMITS)?;
        let multiplier = round.kept.saturating_add(1);
        let pay = if round.is_free() {
            match draws.draw(10) {
                0 => round.award(2),
                1..=3 => round.kept = multiplier,
                _ => {}
            }
            weighted(&VALUES, draws)
        } else {
            let (wins, pay, triggers) = weighted(&MIX, draws);
            round.award(4 * (draws.draw(100) < triggers) as u32);
            pay * (draws.draw(100) < wins) as u32
        };
        let mut spin = Spin::new(out, &PAYTABLE, &Screen::<1, 1>::fill([1], |_| A));
        spin.pay([Win { kind: Kind::Group, symbol: A, count: 1, cells: Cells(1), pay, multiplier }], 1);
        Ok(spin.finish(round, multiplier))
    }
}
