//! Compares the mechanics with naive versions, on seeded random screens.

use edgereel::slot::{by_count, weighted, Cells, Kind, Limits, Reels, Role, Round, Screen, Spin, Symbol, Win};
use edgereel::{paytable, play, Answer, Block, Draws, Game, Input, Output, Refusal};

paytable! {
    W "wild" Wild { 3: 70, 5: 900 }
    X "joker" Wild { 4: 70, 6: 2000 }
    S "star" Scatter { 3: 200 }
    A "a" { 2: 5, 3: 50, 4: 100, 5: 400, 9: 1000 }
    B "b" { 3: 20, 4: 70, 6: 100 }
    C "twelve-bytes" { 1: 1, 4: 8 }
    D "d" {}
}

struct Random(u64);

impl Draws for Random {
    fn draw(&mut self, bound: u32) -> u32 {
        self.0 = self.0.wrapping_mul(6364136223846793005).wrapping_add(1442695040888963407);
        (((self.0 >> 32) * bound as u64) >> 32) as u32
    }
}

type Place = (usize, usize);
/// A symbol, a count, the cells and the amount.
type Found = (Symbol, usize, Vec<Place>, i64);

/// The symbol and multiplier of each cell.
struct Naive(Vec<Vec<(Symbol, i64)>>);

impl Naive {
    fn of<const R: usize, const H: usize>(screen: &Screen<R, H>) -> Naive {
        Naive((0..R).map(|r| screen.reel(r).iter().enumerate().map(|(row, &s)| (s, screen.multiplier(r, row) as i64)).collect()).collect())
    }

    fn is(&self, (reel, row): Place, symbol: Symbol) -> bool {
        self.0[reel][row].0 == symbol
    }

    fn matches(&self, at: Place, symbol: Symbol) -> bool {
        self.is(at, symbol) || self.is(at, W) || self.is(at, X)
    }

    fn places(&self, keep: impl Fn(Place) -> bool) -> Vec<Place> {
        self.0.iter().enumerate().flat_map(|(reel, rows)| (0..rows.len()).map(move |row| (reel, row))).filter(|&at| keep(at)).collect()
    }

    fn added(&self, symbol: Symbol, cells: Vec<Place>) -> Found {
        let sum: i64 = cells.iter().map(|&(reel, row)| self.0[reel][row].1).filter(|&m| m > 1).sum();
        (symbol, cells.len(), cells.clone(), pay(symbol, cells.len()) * sum.max(1))
    }

    fn line(&self, line: &[u8]) -> Found {
        let mut best = (0, 0, vec![], 0);
        for symbol in [W, X, A, B, C, D] {
            let cells = line.iter().enumerate().map(|(reel, &row)| (reel, row as usize)).take_while(|&at| self.matches(at, symbol));
            let win = self.added(symbol, cells.collect());
            let absent_wild = symbol <= X && !win.2.iter().any(|&at| self.is(at, symbol));
            best = if win.3 > best.3 && !absent_wild { win } else { best };
        }
        best
    }

    /// Returns the wild in some cells that pays most.
    fn best_wild(&self, cells: &[Place], count: usize) -> Option<Symbol> {
        [X, W].into_iter().filter(|&s| pay(s, count) > 0 && cells.iter().any(|&at| self.is(at, s))).max_by_key(|&s| pay(s, count))
    }

    fn counts(&self, win: &Found) -> bool {
        win.0 > X || self.best_wild(&win.2, win.1) == Some(win.0)
    }

    /// Follows every way on its own.
    fn ways(&self, symbol: Symbol) -> Found {
        let reels = (0..).map(|reel| self.places(|at| at.0 == reel && self.matches(at, symbol)));
        let (mut ways, mut count) = (vec![vec![]], 0);
        for here in reels.take_while(|here| !here.is_empty()) {
            ways = ways.iter().flat_map(|way: &Vec<Place>| here.iter().map(|&at| [&way[..], &[at]].concat())).collect();
            count += 1;
        }
        let is_wild = |way: &Vec<Place>| way.iter().all(|&at| self.matches(at, W));
        if symbol > X && self.best_wild(&ways.concat(), count).is_some() {
            ways.retain(|way| !is_wild(way));
        }
        let cells: std::collections::BTreeSet<Place> = ways.concat().into_iter().collect();
        let real = cells.iter().any(|&at| self.is(at, symbol));
        let weight: i64 = ways.iter().map(|way| way.iter().map(|&(reel, row)| self.0[reel][row].1).product::<i64>()).sum();
        (symbol, count, cells.into_iter().collect(), real as i64 * pay(symbol, count) * weight)
    }

    fn cluster(&self, seed: Place, symbol: Symbol) -> Found {
        let (mut cells, mut open) = (vec![], vec![seed]);
        while let Some(at) = open.pop() {
            if !cells.contains(&at) {
                cells.push(at);
                open.extend(self.places(|to| at.0.abs_diff(to.0) + at.1.abs_diff(to.1) == 1 && self.matches(to, symbol)));
            }
        }
        cells.sort();
        self.added(symbol, cells)
    }
}

fn pay(symbol: Symbol, count: usize) -> i64 {
    PAYTABLE.pays[symbol as usize].iter().rev().find(|entry| entry.0 as usize <= count).map_or(0, |entry| entry.1 as i64)
}

/// Returns the number of wins.
fn same<const R: usize, const H: usize>(screen: &Screen<R, H>, got: impl Iterator<Item = Win>, want: impl Iterator<Item = Found>) -> usize {
    let mut got: Vec<Found> = got.map(|w| (w.symbol, w.count as usize, Screen::<R, H>::places(w.cells).collect(), w.amount())).collect();
    let mut want: Vec<Found> = want.filter(|win| win.3 > 0).collect();
    got.sort();
    want.sort();
    assert_eq!(got, want, "{screen:?}");
    got.len()
}

const PAYING: [Symbol; 6] = [W, X, A, B, C, D];

fn compare<const R: usize, const H: usize>(screens: usize) {
    let (random, mut wins) = (&mut Random((R * 100 + H) as u64), [0; 4]);
    for n in 0..screens {
        let heights = [0; R].map(|_| if n % 2 == 0 { H } else { 1 + random.draw(H as u32) as usize });
        let weights = [W, X, S, A, B, C, D].map(|s| (s, 1 + random.draw(if PAYTABLE.roles[s as usize] == Role::Plain { 12 } else { 3 })));
        let strips = [0; R].map(|_| (0..1 + random.draw(30)).map(|_| weighted(&weights, random)).collect::<Vec<_>>());
        let reels = Reels::<R, H> { strips: core::array::from_fn(|reel| &strips[reel][..]), heights };
        let mut stops = strips.clone().map(|strip| random.draw(strip.len() as u32));
        let mut screen = reels.at(stops);
        for (reel, row) in Naive::of(&screen).places(|_| true) {
            assert_eq!(screen.reel(reel)[row], strips[reel][(stops[reel] as usize + row) % strips[reel].len()]);
        }
        for _ in 0..2 {
            screen.draw_multipliers([W, A, D][n % 3], &[(1, 2), (2, 1), (5, 1)], random);
            let naive = Naive::of(&screen);
            let lines = [0; 6].map(|_| heights.map(|height| random.draw(height as u32) as u8));
            wins[0] += same(&screen, screen.lines(&PAYTABLE, &lines), lines.iter().map(|line| naive.line(line)));
            if R * H <= 49 {
                wins[1] += same(&screen, screen.ways(&PAYTABLE), PAYING.into_iter().map(|s| naive.ways(s)).filter(|win| naive.counts(win)));
            }
            let seeds = PAYING.into_iter().flat_map(|s| naive.places(|at| naive.is(at, s)).into_iter().map(move |at| (at, s)));
            let clusters: std::collections::BTreeSet<Found> = seeds.map(|(at, s)| naive.cluster(at, s)).collect();
            wins[2] += same(&screen, screen.clusters(&PAYTABLE), clusters.into_iter().filter(|win| naive.counts(win)));
            let shown = PAYING.into_iter().filter(|&s| !naive.places(|at| naive.is(at, s)).is_empty());
            let anywhere = shown.map(|s| naive.added(s, naive.places(|at| naive.matches(at, s))));
            wins[3] += same(&screen, screen.anywhere(&PAYTABLE), anywhere.filter(|win| naive.counts(win)));
            let (scatters, stars) = (screen.scatters(&PAYTABLE, S), naive.places(|at| naive.is(at, S)).len());
            assert_eq!((scatters.count as usize, scatters.amount()), (stars, pay(S, stars)));

            let gone: Vec<Place> = naive.places(|_| true).into_iter().filter(|_| random.draw(3) == 0).collect();
            let mut fallen = naive.0;
            for &(reel, row) in &gone {
                stops[reel] = (stops[reel] + strips[reel].len() as u32 - 1) % strips[reel].len() as u32;
                fallen[reel].remove(row);
                fallen[reel].insert(0, (strips[reel][stops[reel] as usize], 1));
            }
            screen.tumble(gone.iter().fold(Cells(0), |cells, &(reel, row)| cells | Screen::<R, H>::cell(reel, row)), &reels);
            assert_eq!(Naive::of(&screen).0, fallen);
        }
    }
    assert!(wins[0] > 0 && wins[2] > 0 && wins[3] > 0 && (wins[1] > 0 || R * H > 49), "too few wins: {wins:?}");
}

#[test]
fn evaluators_and_tumbles_agree_with_naive_ones() {
    compare::<1, 4>(100);
    compare::<6, 1>(200);
    compare::<5, 3>(600);
    compare::<6, 5>(150);
    compare::<7, 7>(30);
    compare::<8, 8>(10);
    compare::<9, 9>(6);
    compare::<16, 8>(3);
}

#[test]
fn a_way_of_only_wilds_is_paid_once_if_wilds_pay() {
    let mut symbols = [W, A, W, B, W, A].into_iter();
    let screen = Screen::<3, 2>::fill([2; 3], |_| symbols.next().unwrap());
    let wins = |table| screen.ways(table).map(|win| (win.symbol, win.kind, win.cells.count())).collect::<Vec<_>>();
    assert_eq!(wins(&PAYTABLE), [(W, Kind::Ways(1), 3), (A, Kind::Ways(3), 5), (B, Kind::Ways(1), 3)]);
    let mut unpaid = PAYTABLE;
    unpaid.pays[W as usize] = &[];
    assert_eq!(wins(&unpaid), [(A, Kind::Ways(4), 5), (B, Kind::Ways(2), 4)]);
}

#[test]
fn a_number_of_ways_saturates() {
    for (multiplier, want) in [(100, 200u64.pow(8)), (127, 254u64.pow(8)), (128, u64::MAX), (u16::MAX, u64::MAX)] {
        let mut screen = Screen::<8, 2>::fill([2; 8], |_| A);
        screen.draw_multipliers(A, &[(multiplier, 1)], &mut Random(0));
        assert_eq!(screen.ways(&PAYTABLE).map(|win| win.kind).collect::<Vec<_>>(), [Kind::Ways(want)]);
    }
}

#[test]
fn weights_divide_the_draws() {
    struct Count(u32);
    impl Draws for Count {
        fn draw(&mut self, bound: u32) -> u32 {
            self.0 += 1;
            (self.0 - 1) % bound
        }
    }
    let mut draws = Count(0);
    assert_eq!([0; 6].map(|_| weighted(&[('a', 2), ('b', 0), ('c', 3)], &mut draws)), ['a', 'a', 'c', 'c', 'c', 'a']);
    assert_eq!([2, 3, 4, 9].map(|count| by_count(&[(3, 10), (5, 20)], count)), [0, 10, 10, 20]);
}

/// Each step tumbles TUMBLES times, wins 100 with each screen, and awards two free spins.
struct Fixed<const TUMBLES: usize>;

impl<const TUMBLES: usize> Game for Fixed<TUMBLES> {
    const MANIFEST: &'static str = "{}";

    fn play<D: Draws>(input: &Input, _: &mut D, out: Output) -> Result<Answer, Refusal> {
        let mut round = Round::read(input, &Limits { bought_spins: &[0, 3], max_spins: 5, max_win_x: 1000 })?;
        let mut screen = Screen::<2, 2>::fill([1, 2], |reel| [W, A][reel]);
        screen.set(0, 0, W, 2);
        let mut spin = Spin::new(out, &PAYTABLE, &screen);
        for tumble in 0..=TUMBLES {
            if tumble > 0 {
                spin.show(&screen);
            }
            spin.pay(screen.clusters(&PAYTABLE).inspect(|win| assert_eq!(win.kind, Kind::Group)), 1);
        }
        round.award(2);
        Ok(spin.finish(round, 1))
    }
}

/// Returns a step's win, state and presentation.
fn step<G: Game>(mode: u8, state: &[u8]) -> Result<(i64, Vec<u8>, String), i32> {
    let mut block = Block::new();
    for (at, v) in [(0, 1), (4, 1), (8, mode), (16, 100), (24, state.len() as u8)] {
        block.bytes()[at] = v;
    }
    block.bytes()[32..32 + state.len()].copy_from_slice(state);
    let n = play::<G, _>(&mut block, 32 + state.len() as i32, &mut Random(0));
    let out = &block.bytes()[16384..16384 + usize::try_from(n).map_err(|_| n)?];
    let (state, shown) = out[32..].split_at(out[16] as usize);
    Ok((i64::from_le_bytes(out[..8].try_into().unwrap()), state.to_vec(), String::from_utf8(shown.to_vec()).unwrap()))
}

fn round<G: Game>(mode: u8) -> Vec<(i64, Vec<u8>, String)> {
    std::iter::successors(step::<G>(mode, &[]).ok(), |last| (!last.1.is_empty()).then(|| step::<G>(mode, &last.1).unwrap())).collect()
}

#[test]
fn presentation() {
    let screen = r#""grid":[["wild"],["a","a"]],"multipliers":[[0,0,2]]"#;
    let (symbol, rest) = (r#""symbol":"a","count":3"#, r#""cells":[[0,0],[1,0],[1,1]],"multiplier":2,"win":"100""#);
    let roles = r#""wild_symbols":["joker"],"scatter_symbols":["star"]"#;
    let wins = format!(r#"{{{symbol},{rest}}},{{{symbol},"tumble":2,{rest}}},{{{symbol},"tumble":3,{rest}}}"#);
    let want = format!(r#"{{"v":1,{screen},{roles},"falls":[{{{screen}}},{{{screen}}}],"wins":[{wins}],"win":"300","free_spins_left":2}}"#);
    assert_eq!(step::<Fixed<2>>(0, &[]).unwrap().2, want);
}

#[test]
fn free_spins_end_at_their_limit() {
    assert_eq!((round::<Fixed<0>>(0).len(), round::<Fixed<0>>(1).len()), (6, 5));
    assert!(round::<Fixed<0>>(1).iter().all(|step| step.2.contains("free spins")));
}

#[test]
fn a_round_ends_at_its_maximum_win_and_a_long_step_is_paid_in_full() {
    let steps = round::<Fixed<399>>(0);
    assert_eq!(steps.iter().map(|step| step.0).collect::<Vec<_>>(), [40_000, 40_000, 20_000]);
    assert!(steps[2].2.ends_with(r#""limit_reached":true}"#) && steps[0].2.len() > 15_000);
}

#[test]
fn invalid_input_is_refused() {
    let state = step::<Fixed<0>>(0, &[]).unwrap().1;
    assert_eq!(step::<Fixed<0>>(2, &[]), Err(Refusal::BadInput as i32));
    assert_eq!(step::<Fixed<0>>(0, &state[1..]), Err(Refusal::BadState as i32));
    for (at, v) in [(0, 0), (0, 3), (2, 6), (10, 2), (15, 128)] {
        let mut state = state.clone();
        state[at] = v;
        assert_eq!(step::<Fixed<0>>(0, &state), Err(Refusal::BadState as i32), "byte {at}");
    }
}
