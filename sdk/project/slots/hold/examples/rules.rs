//! Prints the rules that players see, with the figures of maths.rs:
//! `cargo run --example rules > rules.json`

use game::maths::*;

fn bets(hundredths: u32) -> String {
    (hundredths as f64 / 100.0).to_string()
}

fn main() {
    let pay_table = PAYTABLE.rules(REELS);
    let values = VALUES.values().iter().map(|&value| bets(value)).collect::<Vec<_>>().join(", ");
    let (lines, respins, full_screen) = (LINES.len(), BONUS.respins, bets(BONUS.full_screen));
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
          "The wild stands for any symbol except the coin and the magnet.",
          "A round ends when it has won {MAX_WIN_X} times the bet."
        ]}},
        {{"title": "Coins", "paragraphs": [
          "Each coin shows one of these values, in bets: {values}.",
          "The magnet appears on the last reel of a paid spin. It pays the values of all coins on the screen, even if they also start the bonus."
        ]}},
        {{"title": "Hold and win", "paragraphs": [
          "{TRIGGER} or more coins start {respins} respins. The coins are held, and each other position shows a new coin or a blank.",
          "A new coin is held too, and resets the respins to {respins}.",
          "The bonus ends when no respins are left or the screen is full, and pays the values of all held coins. A full screen also pays {full_screen} times the bet."
        ]}}
      ],
      "modes": {{
        "base": {{"label": "Base game"}},
        "buy": {{"label": "Buy hold and win", "description": "Plays a spin with at least {TRIGGER} coins, which starts the bonus."}}
      }},
      "actions": {{"spin": {{"label": "Respin"}}}}
    }}
  }}
}}"#
    );
}
