//! Prints the rules that players see, with the figures of maths.rs:
//! `cargo run --example rules > rules.json`

use game::maths::*;

fn awards(table: &[(u32, u32)]) -> String {
    table.iter().map(|(scatters, spins)| format!("{spins} for {scatters} or more scatters")).collect::<Vec<_>>().join(", ")
}

fn main() {
    let pay_table = PAYTABLE.rules(REELS);
    let (trigger, retrigger) = (awards(TRIGGER), awards(RETRIGGER));
    let (bought, max_spins, max_win) = (LIMITS.bought_spins[1], LIMITS.max_spins, LIMITS.max_win_x);
    let ways: usize = HEIGHTS.iter().product();
    println!(
        r#"{{
  "rules": 1,
  "default_language": "en",
  "pay_table": {pay_table},
  "languages": {{
    "en": {{
      "sections": [
        {{"title": "How to win", "paragraphs": [
          "Matching symbols win in any row of neighbouring reels, starting on the leftmost reel. There are {ways} ways to win.",
          "Each symbol pays for its longest run, once for each way. To count the ways, multiply the numbers of matching symbols on those reels. All wins are added.",
          "The wild stands for any symbol except the scatter. Scatters pay anywhere on the screen.",
          "A round ends when it has won {max_win} times the bet."
        ]}},
        {{"title": "Free spins", "paragraphs": [
          "Scatters award free spins: {trigger}. Only the highest award counts.",
          "A free spin can award more: {retrigger}. A round has at most {max_spins} free spins.",
          "The wins of ways are multiplied by {FIRST_MULTIPLIER} at first. The multiplier grows by 1 after each free spin with such a win."
        ]}}
      ],
      "modes": {{
        "base": {{"label": "Base game"}},
        "buy": {{"label": "Buy free spins", "description": "Starts {bought} free spins."}}
      }},
      "actions": {{"spin": {{"label": "Free spin"}}}}
    }}
  }}
}}"#
    );
}
