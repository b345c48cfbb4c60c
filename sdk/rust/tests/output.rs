//! Compares what `Output` writes with the standard library's formatting.

use edgereel::{play, Answer, Block, Draws, Game, Input, Name, Output, Refusal};

struct NoDraws;

impl Draws for NoDraws {
    fn draw(&mut self, _: u32) -> u32 {
        unreachable!()
    }
}

const NAMES: [Name; 3] = [Name::new(""), Name::new("fox"), Name::new("twelve-bytes")];

/// Shows the stake in every form of a number, and as many names as the choice says.
struct Shower;

impl Game for Shower {
    const MANIFEST: &'static str = "{}";

    fn play<D: Draws>(input: &Input, _: &mut D, mut out: Output) -> Result<Answer, Refusal> {
        out.number(input.stake_minor as u64);
        out.field(",n:", input.stake_minor as u64);
        out.amount_field(",amount:", input.stake_minor);
        out.list(&NAMES, &[2, 0, 1][..input.choice as usize]);
        out.name(&NAMES[2]);
        Ok(out.close(0))
    }
}

fn shown(block: &mut Block, number: u64, names: u8) -> &str {
    (block.bytes()[0], block.bytes()[12]) = (1, names);
    block.bytes()[16..24].copy_from_slice(&number.to_le_bytes());
    let length = play::<Shower, _>(block, 32, &mut NoDraws) as usize;
    std::str::from_utf8(&block.bytes()[16384..][32..length]).unwrap()
}

#[test]
fn numbers_of_every_length() {
    let block = &mut Block::new();
    let around_powers = (0..20).flat_map(|digits| [10u64.pow(digits) - 1, 10u64.pow(digits), 10u64.pow(digits) + 1]);
    let around_halves = (1..1000).flat_map(|high| [high * 10_000 - 1, high * 10_000]);
    for n in (0..20_000).chain(around_powers).chain(around_halves).chain([u64::MAX]) {
        assert_eq!(shown(block, n, 0), format!(r#"{n},n:{n},amount:"{n}"[]"twelve-bytes""#));
    }
}

#[test]
fn lists_of_names() {
    for (names, list) in [(1, r#"["twelve-bytes"]"#), (2, r#"["twelve-bytes",""]"#), (3, r#"["twelve-bytes","","fox"]"#)] {
        assert_eq!(shown(&mut Block::new(), 0, names), format!(r#"0,n:0,amount:"0"{list}"twelve-bytes""#));
    }
}
