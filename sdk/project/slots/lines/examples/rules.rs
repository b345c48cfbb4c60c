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
    let lines = LINES.len();
    let multipliers = WILD_MULTIPLIERS.iter().map(|(multiplier, _)| format!("×{multiplier}")).collect::<Vec<_>>().join(" or ");
    println!(
        r#"{{
  "rules": 1,
  "default_language": "en",
  "pay_table": {pay_table},
  "lines": {LINES:?},
  "languages": {{
    "en": {{
      "sections": [
        {{"title": "How to win", "paragraphs": [
          "Matching symbols win on neighbouring reels of a payline, starting on the leftmost reel. There are {lines} paylines. Each pays only its highest win, and the wins of all lines are added.",
          "The wild stands for any symbol except the scatter. Scatters pay anywhere on the screen.",
          "A round ends when it has won {max_win} times the bet."
        ]}},
        {{"title": "Free spins", "paragraphs": [
          "Scatters award free spins: {trigger}. Only the highest award counts.",
          "A free spin can award more: {retrigger}. A round has at most {max_spins} free spins.",
          "In free spins, each wild gets a multiplier: {multipliers}. The multipliers in a winning line are added, and multiply its win."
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
