//! Measures a game natively for `edgereel studio tune`, which builds this program against the project
//! as the crate `game`. gamelogic/tune/DESIGN.md explains the method, and sampler.go there the messages.

mod dealer;
mod points;
mod states;
mod tally;
mod trace;
mod variants;
mod walk;

use std::io::{self, BufRead, Read, Write};

/// What to measure.
pub struct Request {
    mode: u32,
    action: u32,
    stake: i64,
    seed: u64,
    /// The rounds to open with the weights of each variant.
    rounds: u64,
    /// The largest win of each range of wins. The last is the maximum win.
    edges: Vec<i64>,
    /// For each variant, the probability of each weight that may change.
    shares: Vec<Vec<f64>>,
    /// See `States::new`.
    plans: Vec<f64>,
    /// For each level of what a round has won, the least number of times to play its next step.
    level_repeats: Vec<f64>,
}

fn read_list(input: &mut impl Read) -> io::Result<Vec<f64>> {
    let mut next = || {
        let mut bytes = [0; 8];
        input.read_exact(&mut bytes).map(|_| f64::from_le_bytes(bytes))
    };
    (0..next()? as usize).map(|_| next()).collect()
}

fn write_list(output: &mut impl Write, list: &[f64]) -> io::Result<()> {
    [list.len() as f64].iter().chain(list).try_for_each(|number| output.write_all(&number.to_le_bytes()))
}

fn serve() -> io::Result<()> {
    let (mut input, mut output) = (io::stdin().lock(), io::BufWriter::new(io::stdout().lock()));
    let mut names = String::new();
    while input.read_line(&mut names)? > 0 {
        let head = read_list(&mut input)?;
        let request = Request {
            mode: head[0] as u32,
            action: head[1] as u32,
            stake: head[2] as i64,
            seed: (head[3] as u64) << 32 | head[4] as u64,
            rounds: head[5] as u64,
            edges: read_list(&mut input)?.iter().map(|&edge| edge as i64).collect(),
            plans: read_list(&mut input)?,
            level_repeats: read_list(&mut input)?,
            shares: (0..head[6] as usize).map(|_| read_list(&mut input)).collect::<Result<_, _>>()?,
        };
        let wants_trace = head[7] != 0.0;
        let (unknown_tables, lists) =
            if wants_trace { (String::new(), vec![trace::trace(&request, &names)]) } else { walk::measure(&request, &names) };
        // The game may print too, so the response starts with a mark.
        writeln!(output, "\n\x01{unknown_tables}")?;
        lists.iter().try_for_each(|list| write_list(&mut output, list))?;
        output.flush()?;
        names.clear();
    }
    Ok(())
}

fn main() {
    // Each step of a round is a level of recursion.
    let served = std::thread::Builder::new().stack_size(1 << 28).spawn(serve).and_then(|thread| thread.join().unwrap_or(Ok(())));
    if let Err(error) = served {
        fail(format_args!("{error}"));
    }
}

#[cold]
fn fail(reason: std::fmt::Arguments) -> ! {
    eprintln!("{reason}");
    std::process::exit(1)
}
