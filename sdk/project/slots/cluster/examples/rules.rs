//! Prints the rules that players see, with the figures of maths.rs:
//! `cargo run --example rules > rules.json`

use game::maths::*;

fn awards(table: &[(u32, u32)]) -> String {
    table.iter().map(|(scatters, spins)| format!("{spins} for {scatters} or more scatters")).collect::<Vec<_>>().join(", ")
}

fn main() {
    let pay_table = PAYTABLE.rules(REELS * ROWS);
    let (trigger, retrigger) = (awards(TRIGGER), awards(RETRIGGER));
    let (bought, max_spins, max_win) = (LIMITS.bought_spins[1], LIMITS.max_spins, LIMITS.max_win_x);
    println!(
        r#"{{
  "rules": 1,
  "default_language": "en",
  "pay_table": {pay_table},
  "languages": {{
    "en": {{
      "sections": [
        {{"title": "How to win", "paragraphs": [
          "Matching symbols that touch at their sides form a cluster, which pays by its size. All wins are added.",
          "Winning symbols are removed, the others fall, and new ones fill the gaps. This repeats while there are wins, up to {MAX_TUMBLES} times in a spin.",
          "The wild stands for any symbol except the scatter. Scatters pay anywhere on the screen. They are counted after the last tumble.",
          "A round ends when it has won {max_win} times the bet."
        ]}},
        {{"title": "Free spins", "paragraphs": [
          "Scatters award free spins: {trigger}. Only the highest award counts.",
          "A free spin can award more: {retrigger}. A round has at most {max_spins} free spins.",
          "In free spins, the wins of clusters are multiplied by {FREE_MULTIPLIER}."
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
