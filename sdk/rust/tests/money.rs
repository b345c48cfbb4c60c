//! Compares money values, the top reel and hold and win with naive versions, on seeded random cases.

use edgereel::slot::{weighted, Cells, ExtendedScreen, HoldAndWin, Limits, Reels, Round, Screen, Spin, Symbol};
use edgereel::{paytable, play, Answer, Block, Draws, Game, Input, Output, Refusal};

paytable! {
    M "coin" { 2: 10 }
    J "jewel" {}
    W "wild" Wild {}
    X "blank" {}
}

#[derive(Clone, Debug, PartialEq)]
struct Random(u64);

impl Draws for Random {
    fn draw(&mut self, bound: u32) -> u32 {
        self.0 = self.0.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
        (((self.0 >> 32) * bound as u64) >> 32) as u32
    }
}

/// A symbol, its multiplier and its value.
type Cell = (Symbol, u32, u32);

fn cells<const R: usize, const H: usize>(screen: &ExtendedScreen<R, H>) -> Vec<Vec<Cell>> {
    let cell = |reel, row| {
        let is_in = |cells: Cells| !(cells & Screen::<R, H>::cell(reel, row)).is_empty();
        let cell = (screen.reel(reel)[row], screen.multiplier(reel, row), screen.value(reel, row));
        assert_eq!((is_in(screen.multiplied()), is_in(screen.valued())), (cell.1 > 1, cell.2 > 0));
        cell
    };
    (0..R).map(|reel| (0..screen.reel(reel).len()).map(|row| cell(reel, row)).collect()).collect()
}

const VALUES: &[(u32, u32)] = &[(20, 5), (150, 3), (9000, 1)];

fn compare_tumbles<const R: usize, const H: usize>() {
    const STRIP: &[Symbol] = &[M, M, W, X, J, M, X, W, W, J, X];
    let at = |position: i64| (STRIP[position.rem_euclid(STRIP.len() as i64) as usize], 1, 0);
    for seed in 0..300 {
        let random = &mut Random(seed);
        let reels = Reels::<R, H> { strips: [STRIP; R], heights: [0; R].map(|_| 1 + random.draw(H as u32 - 1) as usize) };
        let mut stops = [0; R].map(|_| random.draw(STRIP.len() as u32) as i64);
        let mut want: Vec<Vec<Cell>> = (0..R).map(|r| (0..reels.heights[r]).map(|row| at(stops[r] + row as i64)).collect()).collect();
        let first = random.draw(R as u32) as usize;
        let top = first..first + random.draw((R - first + 1) as u32) as usize;
        let mut top_stop = random.clone().draw(STRIP.len() as u32) as i64;
        top.clone().for_each(|reel| want[reel].insert(0, at(top_stop + (top.end - 1 - reel) as i64)));
        let plain = reels.at(stops.map(|stop| stop as u32));
        let mut screen = if top.is_empty() { plain.with_values() } else { plain.with_top_reel(STRIP, first..=top.end - 1, random) };
        for _ in 0..4 {
            assert_eq!(cells(&screen), want);
            let model = &mut random.clone();
            screen.draw_values(M, VALUES, random);
            want.iter_mut().flatten().filter(|cell| (cell.0, cell.2) == (M, 0)).for_each(|cell| cell.2 = weighted(VALUES, model));
            screen.draw_multipliers(W, &[(2, 1), (7, 1)], random);
            want.iter_mut().flatten().filter(|cell| (cell.0, cell.1) == (W, 1)).for_each(|cell| cell.1 = 2 + 5 * model.draw(2));
            assert_eq!((cells(&screen), &*random), (want.clone(), &*model));
            assert_eq!(screen.value_of(screen.find(M)), want.iter().flatten().map(|cell| cell.2 as i64).sum());
            assert_eq!(screen.way_count(), want.iter().map(|reel| reel.len() as u64).product());

            let (mut gone, mut sideways, mut entering) = (Cells(0), vec![], vec![]);
            for reel in 0..R {
                for row in 0..want[reel].len() {
                    let (goes, highest) = (random.draw(3) == 0, top.contains(&reel) as usize);
                    gone |= if goes { Screen::<R, H>::cell(reel, row) } else { Cells(0) };
                    if row < highest && goes {
                        top_stop -= 1;
                        entering.push(at(top_stop));
                    } else if row < highest {
                        sideways.push(want[reel][0]);
                    } else if goes {
                        stops[reel] -= 1;
                        want[reel].remove(row);
                        want[reel].insert(highest, at(stops[reel]));
                    }
                }
            }
            top.clone().zip(sideways.into_iter().chain(entering)).for_each(|(reel, cell)| want[reel][0] = cell);
            screen.tumble(gone, &reels);
        }
    }
}

#[test]
fn values_and_top_reels_tumble_like_naive_ones() {
    compare_tumbles::<1, 2>();
    compare_tumbles::<6, 7>();
    compare_tumbles::<16, 8>();
}

#[test]
fn topping_up_changes_as_few_cells_as_it_can_and_favours_none() {
    let (random, mut hits) = (&mut Random(1), [[0; 3]; 2]);
    for _ in 0..4000 {
        let mut screen = Screen::<2, 3>::fill([2, 3], |_| X);
        screen.set(1, 1, M, 0);
        screen.top_up(M, 3, random);
        screen.top_up(M, 2, random);
        Screen::<2, 3>::places(screen.find(M)).for_each(|(reel, row)| hits[reel][row] += 1);
    }
    assert_eq!((hits[0][2], hits[1][1], hits.concat().iter().sum::<i32>()), (0, 4000, 12_000));
    assert!([hits[0][0], hits[0][1], hits[1][0], hits[1][2]].iter().all(|n| (1850..2150).contains(n)), "{hits:?}");
}

/// Returns a step's win, state and presentation.
fn step<G: Game>(mode: u8, state: &[u8], random: &mut Random) -> Result<(i64, Vec<u8>, String), i32> {
    let mut block = Block::new();
    for (at, v) in [(0, 1), (4, 1), (8, mode), (16, 100), (24, state.len() as u8)] {
        block.bytes()[at] = v;
    }
    block.bytes()[32..32 + state.len()].copy_from_slice(state);
    let n = play::<G, _>(&mut block, 32 + state.len() as i32, random);
    let out = &block.bytes()[16384..16384 + usize::try_from(n).map_err(|_| n)?];
    let (state, shown) = out[32..].split_at(out[16] as usize);
    assert_eq!(out[8] == 1, state.is_empty(), "only an open round has a state");
    Ok((i64::from_le_bytes(out[..8].try_into().unwrap()), state.to_vec(), String::from_utf8(shown.to_vec()).unwrap()))
}

const LIMITS: Limits = Limits { bought_spins: &[0, 3], max_spins: 3, max_win_x: 400 };

/// Shows everything that a spin can show, with TUMBLES tumbles, and counts its spins in `more`.
struct Shown<const TUMBLES: usize>;

impl<const TUMBLES: usize> Game for Shown<TUMBLES> {
    const MANIFEST: &'static str = "{}";

    fn play<D: Draws>(input: &Input, draws: &mut D, out: Output) -> Result<Answer, Refusal> {
        let mut round = Round::<2>::read_more(input, &LIMITS)?;
        round.more = [round.more[0] + 1, u32::MAX];
        let mut screen = Screen::<2, 2>::fill([1; 2], |_| M).with_top_reel(&[W], 1..=1, draws);
        screen.draw_values(M, &[(25, 1)], draws);
        let mut spin = Spin::new(out, &PAYTABLE, &screen);
        spin.show_ways(&screen);
        spin.meter("spins", round.more[0], None);
        spin.pay(screen.lines(&PAYTABLE, &[[0, 1]]), 1);
        assert!(spin.collect(&screen, M, Cells(0), 1).is_empty() && spin.collect(&screen, J, screen.find(W), 1).is_empty());
        for _ in 0..TUMBLES {
            spin.show(&screen);
            assert_eq!(spin.collect(&screen, M, screen.find(W), 2).count(), 3);
        }
        spin.field("note", |out| out.quoted(&"long".repeat(TUMBLES * 20 - 19)));
        spin.meter("left", round.spins_left(), Some(3));
        spin.feature("harvest");
        Ok(spin.finish(round, 1))
    }
}

#[test]
fn presentation() {
    let screen = r#""grid":[["coin"],["wild","coin"]],"values":[[0,0,"25"],[1,1,"25"]]"#;
    let want = [
        &format!(r#"{{"v":1,{screen},"top_reel":[1,1],"falls":[{{{screen},"ways":2}}],"#),
        r#""meters":[{"name":"spins","value":2},{"name":"left","value":1,"max":3}],"note":"long","ways":2,"#,
        r#""wins":[{"symbol":"coin","count":2,"line":1,"rows":[0,1],"win":"10"},"#,
        r#"{"symbol":"coin","count":2,"kind":"collect","tumble":2,"cells":[[0,0],[1,0],[1,1]],"multiplier":2,"win":"100"}],"#,
        r#""win":"110","feature":"harvest","multiplier":1,"free_spins_left":1}"#,
    ];
    let state = step::<Shown<1>>(1, &[], &mut Random(0)).unwrap().1;
    assert_eq!(state, [2, 0, 3, 0, 0, 0, 0, 0, 110, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 255, 255, 255, 255]);
    assert_eq!(step::<Shown<1>>(1, &state, &mut Random(0)).unwrap().2, want.concat());
    assert_eq!(step::<Shown<1>>(1, &state[..16], &mut Random(0)), Err(Refusal::BadState as i32));
}

#[test]
fn a_step_that_outgrows_its_presentation_is_paid_in_full() {
    let (win, _, shown) = step::<Shown<300>>(0, &[], &mut Random(0)).unwrap();
    assert_eq!(win, 30_010);
    assert!(shown.len() > 15_000 && !shown.contains("long") && shown.ends_with(r#"],"win":"30010","feature":"harvest","multiplier":1}"#));
    assert_eq!(shown.matches(['{', '[']).count(), shown.matches(['}', ']']).count());
}

const BONUS: HoldAndWin<3, 3, 1> = HoldAndWin { money: &[M, J], max_value: 9000, respins: 2, full_screen: 7000, heights: [2, 3, 2] };
const LANDING: &[(Symbol, u32)] = &[(X, 7), (M, 2), (J, 1)];

/// Two values start the feature, in a paid spin or in any of three free spins. It pays double.
struct Holding;

impl Game for Holding {
    const MANIFEST: &'static str = "{}";

    fn play<D: Draws>(input: &Input, draws: &mut D, out: Output) -> Result<Answer, Refusal> {
        let (mut round, mut hold) = BONUS.read(input, &LIMITS)?;
        round.more[0] = round.more[0].wrapping_add(1);
        let mut screen = hold.respin(|_| weighted(LANDING, draws));
        screen.draw_values(M, VALUES, draws);
        screen.draw_values(J, &[(500, 1)], draws);
        if !hold.is_respin() && screen.valued().count() >= 2 {
            hold.start();
        }
        Ok(hold.finish(Spin::new(out, &PAYTABLE, &screen), round, &screen, 2))
    }
}

/// Returns the win and the respins left of each step of a round of `Holding`.
fn naive_round(spins: usize, random: &mut Random) -> Vec<(i64, u8)> {
    let (mut steps, mut room) = (vec![], 40_000);
    for _ in 0..spins {
        let (mut values, mut respins) = ([0; 7], 0);
        loop {
            let landed: Vec<_> = (0..7).filter(|&i| values[i] == 0).map(|i| (weighted(LANDING, random), i)).filter(|l| l.0 != X).collect();
            landed.iter().filter(|l| l.0 == M).for_each(|l| values[l.1] = weighted(VALUES, random));
            landed.iter().filter(|l| l.0 == J).for_each(|l| values[l.1] = 500 + random.draw(1));
            if respins == 0 && landed.len() < 2 {
                steps.push((0, 0));
                break;
            }
            let full = !values.contains(&0);
            respins = if landed.is_empty() { respins - 1 } else { 2 * !full as u8 };
            let win = if respins > 0 { 0 } else { (2 * (values.iter().sum::<u32>() + 7000 * full as u32) as i64).min(room) };
            steps.push((win, respins));
            room -= win;
            if room == 0 {
                return steps;
            } else if respins == 0 {
                break;
            }
        }
    }
    steps
}

#[test]
fn hold_and_win_agrees_with_a_naive_one() {
    let (mut capped, mut full) = (0, 0);
    for seed in 0..2000 {
        let (mode, random, mut state) = (seed as u8 % 2, &mut Random(seed), vec![]);
        let mut was_holding = false;
        for (i, (win, respins)) in naive_round([1, 3][mode as usize], &mut Random(seed)).into_iter().enumerate() {
            assert_eq!(state.get(16), (i > 0).then_some(&(i as u8)), "seed {seed}");
            let (got, next, shown) = step::<Holding>(mode, &state, random).unwrap();
            assert_eq!((got, next.len() == BONUS.max_state()), (win, respins > 0), "seed {seed}");
            assert_eq!(shown.contains(&format!(r#""respins_left":{respins}"#)), respins > 0, "{shown}");
            assert_eq!(shown.contains(r#""feature":"hold and win""#), was_holding, "{shown}");
            assert_eq!(shown.contains(r#""held":[["#), win > 0 || respins > 0, "{shown}");
            capped += shown.contains("limit_reached") as u32;
            full += shown.contains(r#""held":[[0,0],[0,1],[1,0],[1,1],[1,2],[2,0],[2,1]]"#) as u32;
            (state, was_holding) = (next, respins > 0);
        }
        assert!(state.is_empty(), "seed {seed}");
    }
    assert!(capped > 20 && full > 20, "too few rare cases: {capped}, {full}");
}

/// Returns a state with two respins, whose cells are held if their bit is set.
fn held_state(cells: u32) -> Vec<u8> {
    let cell = |i: u32| if cells >> i & 1 == 1 { [J, 244, 1, 0, 0] } else { [0; 5] };
    [0; 20].into_iter().chain([2]).chain((0..9).flat_map(cell)).collect()
}

#[test]
fn an_invalid_held_state_is_refused_before_any_draw() {
    let valid = held_state(0b11);
    assert!(step::<Holding>(0, &valid, &mut Random(1)).is_ok());
    let changed = |at: usize, byte| [&valid[..at], &[byte], &valid[at + 1..]].concat();
    for (what, state) in [
        ("no respins", changed(20, 0)),
        ("too many respins", changed(20, 3)),
        ("a symbol that is not money", changed(21, W)),
        ("a value above the largest", changed(23, 36)),
        ("a symbol without a value", changed(36, J)),
        ("more free spins than were awarded", changed(0, 1)),
        ("a win above the maximum", changed(10, 1)),
        ("a cell below a short reel", held_state(0b111)),
        ("a full screen", held_state(0b011_111_011)),
        ("neither free spins nor respins", valid[..20].to_vec()),
        ("a missing byte", valid[1..].to_vec()),
    ] {
        let random = &mut Random(1);
        assert_eq!((step::<Holding>(0, &state, random), random.0), (Err(Refusal::BadState as i32), 1), "{what}");
    }
}

#[test]
fn a_corrupt_state_is_refused_or_stays_within_the_maximum_win() {
    let (random, mut played) = (&mut Random(2), 0);
    for _ in 0..20_000 {
        let mut state = held_state(random.draw(512) & 0b011_111_011);
        for _ in 0..1 + random.draw(2) {
            state[random.draw(66) as usize] ^= 1 << random.draw(8);
        }
        let (before, won) = (random.clone(), i64::from_le_bytes(state[8..16].try_into().unwrap()));
        match step::<Holding>(1, &state, random) {
            Err(code) => assert_eq!((code, &*random), (Refusal::BadState as i32, &before)),
            Ok((win, next, _)) => {
                assert!(won + win <= 40_000 && (next.is_empty() || step::<Holding>(1, &next, random).is_ok()));
                played += 1;
            }
        }
    }
    assert!(played > 1000, "{played}");
}
