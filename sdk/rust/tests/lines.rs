//! Tests the rules of paylines that the comparison in slot.rs does not reach.

use edgereel::paytable;
use edgereel::slot::{Kind, Screen, Symbol, Win};

paytable! {
    W "wild" Wild { 2: 60 }
    A "sun" { 3: 50 }
    B "rock" {}
}

fn row(symbols: [Symbol; 5]) -> Screen<5, 1> {
    Screen::fill([1; 5], |reel| symbols[reel])
}

fn summary(wins: impl Iterator<Item = Win>) -> Vec<(Symbol, u32, i64)> {
    wins.map(|win| (win.symbol, win.count, win.amount())).collect()
}

#[test]
fn a_doubling_wild_applies_before_the_best_win_is_chosen() {
    let screen = row([W, W, A, B, B]);
    let wilds = screen.find(W);
    let doubled = |win: &Win| if win.symbol != W && !(win.cells & wilds).is_empty() { 2 } else { 1 };
    assert_eq!(summary(screen.lines(&PAYTABLE, &[[0; 5]])), [(W, 2, 60)]);
    assert_eq!(summary(screen.lines_with(&PAYTABLE, &[[0; 5]], doubled)), [(A, 3, 100)]);
}

#[test]
fn a_rule_replaces_the_added_multipliers() {
    let mut screen = row([A, W, W, B, B]);
    screen.set(1, 0, W, 2);
    screen.set(2, 0, W, 3);
    let product = |win: &Win| Screen::<5, 1>::places(win.cells).map(|(reel, row)| screen.multiplier(reel, row)).product();
    assert_eq!(summary(screen.lines(&PAYTABLE, &[[0; 5]])), [(A, 3, 250)]);
    assert_eq!(summary(screen.lines_with(&PAYTABLE, &[[0; 5]], product)), [(A, 3, 300)]);
}

#[test]
fn any_number_of_lines_pays_in_order() {
    let mut rows = [A, B].into_iter().cycle();
    let screen = Screen::<3, 2>::fill([2; 3], |_| rows.next().unwrap());
    let paying = [1, 64, 65, 193, 200];
    let lines: Vec<[u8; 3]> = (1..=200).map(|number| [0, 0, !paying.contains(&number) as u8]).collect();
    for n in [0, 1, 63, 64, 65, 128, 192, 193, 200] {
        let got: Vec<Kind> = screen.lines(&PAYTABLE, &lines[..n as usize]).map(|win| win.kind).collect();
        let want: Vec<Kind> = paying.into_iter().filter(|&number| number <= n).map(Kind::Line).collect();
        assert_eq!(got, want, "{n} lines");
    }
}

#[test]
#[should_panic(expected = "index out of bounds")]
fn a_line_below_a_short_reel_panics() {
    Screen::<3, 2>::fill([2, 1, 2], |_| A).lines(&PAYTABLE, &[[1; 3]]).count();
}

#[test]
fn a_wild_does_not_pay_as_another_wild() {
    paytable! { W "wild" Wild { 5: 500 } X "joker" Wild { 5: 5000 } }
    assert_eq!(summary(row([W; 5]).lines(&PAYTABLE, &[[0; 5]])), [(W, 5, 500)]);
    assert_eq!(summary(row([W, W, X, W, W]).lines(&PAYTABLE, &[[0; 5]])), [(X, 5, 5000)]);
}
