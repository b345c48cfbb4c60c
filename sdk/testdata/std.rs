//! A game without the kit that uses the standard library: its allocator, a hash map and
//! formatting, which calls through a table of functions. One side of a coin pays 10.
use std::collections::HashMap;

#[repr(align(16))]
struct Block([u8; 65536]);
static mut BLOCK: Block = Block([0; 65536]);

const MANIFEST: &str = r#"{"manifest":1,"id":"rust-std","version":"1.0.0","name":"Rust Std",
"max_draws":1,"max_state":0,"stake_multiple_minor":10,"actions":[{"id":1,"name":"spin"}],
"modes":[{"id":0,"name":"base","cost_x100":100,"rtp":"0.5","hit_frequency":"0.5","max_win_x":1}]}"#;

#[link(wasm_import_module = "edgereel")]
extern "C" {
    fn draw(bound: u32) -> u32;
}

fn output() -> &'static mut [u8] {
    let block = unsafe { &mut *(&raw mut BLOCK) };
    &mut block.0[16384..]
}

#[no_mangle]
pub extern "C" fn edgereel_abi_1() -> i32 {
    0
}

#[no_mangle]
pub extern "C" fn edgereel_io() -> i32 {
    &raw const BLOCK as i32
}

#[no_mangle]
pub extern "C" fn edgereel_manifest() -> i32 {
    output()[..MANIFEST.len()].copy_from_slice(MANIFEST.as_bytes());
    MANIFEST.len() as i32
}

#[no_mangle]
pub extern "C" fn edgereel_play(_length: i32) -> i32 {
    let side = unsafe { draw(2) };
    let pays = HashMap::from([(0, 0i64), (1, 10)]);
    let shown = format!("{{\"side\":{side}}}");
    let out = output();
    out[..32].fill(0);
    out[..8].copy_from_slice(&pays[&side].to_le_bytes());
    out[8] = 1; // the round is closed
    out[20..24].copy_from_slice(&(shown.len() as u32).to_le_bytes());
    out[32..32 + shown.len()].copy_from_slice(shown.as_bytes());
    32 + shown.len() as i32
}
