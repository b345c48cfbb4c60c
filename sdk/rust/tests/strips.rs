//! Tests the strips that are laid out from counts, and the constants in a manifest.

use edgereel::slot::{lay_out_strips, Counts, Symbol};
use edgereel::{strips, with_constants};

const S: Symbol = 0;
const W: Symbol = 1;
const A: Symbol = 2;
const B: Symbol = 3;

/// Returns the symbol and length of each run of a strip that has several symbols.
fn runs(strip: &[Symbol]) -> Vec<(Symbol, usize)> {
    let start = (0..strip.len()).find(|&i| strip[i] != strip[(i + strip.len() - 1) % strip.len()]).unwrap();
    let mut runs: Vec<(Symbol, usize)> = vec![];
    for &symbol in strip[start..].iter().chain(&strip[..start]) {
        match runs.last_mut() {
            Some(run) if run.0 == symbol => run.1 += 1,
            _ => runs.push((symbol, 1)),
        }
    }
    runs
}

/// Checks a strip that has S with `apart 4`, W with `stack 2 apart 2`, A with `stack 3`, and B.
fn check(strip: &[Symbol], counts: [usize; 4]) {
    assert_eq!([S, W, A, B].map(|symbol| strip.iter().filter(|&&s| s == symbol).count()), counts);
    let runs = runs(strip);
    let lengths = |symbol| runs.iter().filter(move |run| run.0 == symbol).map(|run| run.1);
    assert_eq!((lengths(S).count(), lengths(W).count()), (counts[0], (counts[1] + 1) / 2), "{strip:?}");
    assert!(lengths(W).all(|n| n <= 2) && lengths(A).filter(|n| n % 3 != 0).count() <= 1, "{strip:?}");
    for (i, run) in runs.iter().enumerate().filter(|(_, run)| run.0 <= W) {
        let gap: usize = runs.iter().cycle().skip(i + 1).take_while(|run| run.0 > W).map(|run| run.1).sum();
        assert!(gap >= if run.0 == S { 3 } else { 1 }, "{strip:?}");
    }
}

#[test]
fn strips_have_their_counts_stacks_and_distances() {
    for seed in 0..2000 {
        let counts = [seed % 4, seed / 4 % 6, seed / 24 % 8, 13 + seed % 5];
        let rows = [
            Counts::new(S, [counts[0]]).apart(4),
            Counts::new(W, [counts[1]]).stack(2).apart(2),
            Counts::new(A, [counts[2]]).stack(3),
            Counts::new(B, [counts[3]]),
        ];
        if counts[..3] != [0; 3] {
            check(&lay_out_strips::<1, 40>(&rows, seed as u32)[0][..counts.iter().sum()], counts);
        }
    }
}

#[test]
fn long_strips_are_laid_out_at_compile_time() {
    let strips = strips! { seed 7, S [9; 8] apart 4, W [0, 5, 10, 15, 20, 25, 30, 35] stack 2 apart 2, A [61; 8] stack 3, B [200; 8] };
    for (reel, strip) in strips.iter().enumerate() {
        check(strip, [9, 5 * reel, 61, 200]);
    }
}

#[test]
fn every_order_is_about_equally_likely() {
    let rows = [Counts::new(S, [1; 2]), Counts::new(A, [1; 2]), Counts::new(B, [1; 2])];
    let mut seen = std::collections::BTreeMap::new();
    for seed in 0..36_000 {
        *seen.entry(lay_out_strips::<2, 3>(&rows, seed)).or_insert(0) += 1;
    }
    assert!(seen.len() == 36 && seen.values().all(|n| (850..1150).contains(n)), "{seen:?}");
}

/// A game's maths must not change when it is built with a later kit.
#[test]
fn a_seed_always_gives_the_same_strips() {
    let strips = strips! { seed 1, S [2, 3] apart 3, A [4, 0] stack 2, B [5, 6] };
    assert_eq!(strips, [&[S, B, B, A, A, S, A, A, B, B, B][..], &[S, B, B, S, B, B, S, B, B]]);
}

#[test]
#[should_panic(expected = "too few symbols")]
fn an_impossible_distance_is_refused() {
    lay_out_strips::<1, 8>(&[Counts::new(S, [3]).apart(3), Counts::new(B, [5])], 1);
}

#[test]
fn constants_replace_whole_words() {
    const MAX: u8 = 0;
    const MAX_WIN: u64 = u64::MAX;
    assert_eq!(with_constants!([MAX, MAX_WIN], "MAX,MAX_WIN", " é xMAX MAX2 MAX"), "0,18446744073709551615 é xMAX MAX2 0");
}
