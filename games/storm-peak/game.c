/* Storm Peak, a volatile cascade game. PAR.md gives its figures.
 *
 * Symbols pay anywhere on the screen. Winning symbols are removed and the strips move
 * on, until nothing pays. A random multiplier applies to all the wins of a spin.
 *
 * Scatters or a buy start the feature. The player may gamble to double the free spins or
 * lose them, and then chooses a plan: many spins with small multipliers, or few with
 * large ones. A round ends early when it has won MAX_WIN.
 *
 * Amounts are in units of the manifest's unit_stake. The game never reads the stake. */

#include "../../sdk/c/edgereel.h"
#include "maths.h"

enum { BASE, BUY };

/* Each plan is an action, which plays its first free spin. The module exports no strategy,
 * so the declared one takes the first offered action: the first plan, without a gamble. */
enum { SPIN = 1, FIRST_PLAN, GAMBLE = FIRST_PLAN + PLANS };

enum { CLOSED, CHOOSING, FREE_SPINS };

typedef struct {
  uint32_t won;
  uint16_t phase;
  uint16_t gambles_won;
  uint16_t plan;
  uint16_t spins_left;
} round_state;

typedef struct {
  uint8_t cells[REELS][ROWS]; /* from the top */
  uint32_t top[REELS];        /* position on each strip of the last symbol that entered */
} screen;

typedef struct {
  uint32_t tumble, symbol, count, multiplier, win;
} symbol_win;

/* A spin, from its first screen to the one on which nothing pays. */
typedef struct {
  uint32_t multiplier, win, scatters, tumbles, win_count;
  screen screens[MAX_TUMBLES + 1]; /* games/parsheet rejects strips that need more */
  symbol_win wins[MAX_TUMBLES * SCATTER];
} spin;

/* The count of each symbol, one byte each. It fits in a register, which keeps a spin cheap. */
typedef uint64_t tally;
_Static_assert(SCATTER < 8, "a tally holds eight symbols");

static uint32_t count_of(tally counts, uint32_t symbol) { return counts >> 8 * symbol & 0xff; }

static tally count_symbols(const screen *s) {
  tally counts = 0;
  EDGEREEL_UNROLL
  for (int cell = 0; cell < REELS * ROWS; cell++) counts += (tally)1 << 8 * s->cells[cell / ROWS][cell % ROWS];
  return counts;
}

/* Records the wins of the current screen, and returns the winning symbols as a bit mask. */
static uint32_t pay(spin *s, tally counts) {
  uint32_t winners = 0;
  EDGEREEL_UNROLL
  for (uint32_t symbol = 0; symbol < SCATTER; symbol++) {
    uint32_t count = count_of(counts, symbol), tier = TIERS - 1;
    if (count < TIER_COUNTS[0]) continue;
    while (count < TIER_COUNTS[tier]) tier--;
    uint32_t multiplier = s->multiplier * LADDER[s->tumbles < RUNGS ? s->tumbles : RUNGS - 1];
    uint32_t win = PAYS[symbol][tier] * multiplier;
    s->wins[s->win_count++] = (symbol_win){s->tumbles + 1, symbol, count, multiplier, win};
    s->win += win;
    winners |= 1u << symbol;
  }
  return winners;
}

/* Removes the winning symbols, lets the others fall, and fills the gaps from the strips. */
static void tumble(const screen *from, screen *to, uint32_t winners) {
  for (int reel = 0; reel < REELS; reel++) {
    int gaps = ROWS;
    for (int row = ROWS - 1; row >= 0; row--) {
      uint8_t symbol = from->cells[reel][row];
      if (!(winners >> symbol & 1)) to->cells[reel][--gaps] = symbol;
    }
    uint32_t top = from->top[reel];
    while (gaps > 0) {
      top = (top > 0 ? top : BOUNDS[reel]) - 1;
      to->cells[reel][--gaps] = STRIPS[reel][top];
    }
    to->top[reel] = top;
  }
}

static void evaluate(spin *s, const uint32_t stops[REELS], uint32_t multiplier) {
  s->multiplier = multiplier;
  s->win = s->tumbles = s->win_count = 0;
  for (int reel = 0; reel < REELS; reel++) {
    s->screens[0].top[reel] = stops[reel];
    __builtin_memcpy(s->screens[0].cells[reel], &STRIPS[reel][stops[reel]], ROWS);
  }
  for (screen *current = s->screens;; current++, s->tumbles++) {
    tally counts = count_symbols(current);
    s->scatters = count_of(counts, SCATTER);
    uint32_t winners = pay(s, counts);
    if (!winners) return;
    tumble(current, current + 1, winners);
  }
}

/* A call to the host costs far more than a draw, so one call draws the whole spin. */
static void draw_spin(spin *s, const uint32_t *weights) {
  uint32_t drawn[REELS + 1], i = 0;
  edgereel_draw_many(BOUNDS, drawn, REELS + 1);
  for (uint32_t rest = drawn[REELS]; rest >= weights[i]; i++) rest -= weights[i];
  evaluate(s, drawn, MULTIPLIERS[i]);
}

EDGEREEL_INLINE static void show_grid(edgereel_output *out, const screen *s) {
  edgereel_text(out, "\"grid\":[");
  for (int reel = 0; reel < REELS; reel++) {
    edgereel_list(out, NAMES, s->cells[reel], ROWS);
    edgereel_byte(out, reel < REELS - 1 ? ',' : ']');
  }
}

static void show_spin(edgereel_output *out, const spin *s) {
  show_grid(out, &s->screens[0]);
  if (s->tumbles == 0) return;
  edgereel_field(out, ",\"multiplier\":", s->multiplier);
  edgereel_text(out, ",\"falls\":[");
  for (uint32_t i = 1; i <= s->tumbles; i++) {
    if (i > 1) edgereel_byte(out, ',');
    edgereel_byte(out, '{');
    show_grid(out, &s->screens[i]);
    edgereel_byte(out, '}');
  }
  edgereel_text(out, "],\"wins\":[");
  for (const symbol_win *w = s->wins; w < s->wins + s->win_count; w++) {
    if (w > s->wins) edgereel_byte(out, ',');
    edgereel_text(out, "{\"symbol\":");
    edgereel_show(out, &NAMES[w->symbol]);
    edgereel_field(out, ",\"tumble\":", w->tumble);
    edgereel_field(out, ",\"count\":", w->count);
    edgereel_field(out, ",\"multiplier\":", w->multiplier);
    edgereel_amount_field(out, ",\"win\":", w->win);
    edgereel_byte(out, '}');
  }
  edgereel_byte(out, ']');
}

/* A gamble shows a single symbol: the scatter if it was won, and the sun if it was lost. */
static void show_gamble(edgereel_output *out, int won) {
  static const edgereel_name sun = EDGEREEL_NAME("sun");
  edgereel_text(out, "\"grid\":[[");
  edgereel_show(out, won ? &NAMES[SCATTER] : &sun);
  edgereel_text(out, "]]");
  if (!won) edgereel_text(out, ",\"feature\":\"gamble lost\"");
}

static void show_round(edgereel_output *out, const round_state *round) {
  if (round->won == MAX_WIN) edgereel_text(out, ",\"limit_reached\":true");
  if (round->phase == FREE_SPINS) edgereel_field(out, ",\"free_spins_left\":", round->spins_left);
  if (round->phase != CHOOSING) return;
  edgereel_field(out, ",\"feature\":\"choose ", PLAN_SPINS[0] << round->gambles_won);
  for (int plan = 1; plan < PLANS; plan++) edgereel_field(out, " or ", PLAN_SPINS[plan] << round->gambles_won);
  edgereel_text(out, " free spins\"");
}

/* Returns the actions that the player can take, as a bit mask. */
static uint32_t offered(const round_state *round) {
  if (round->phase != CHOOSING) return 1u << SPIN;
  uint32_t plans = ((1u << PLANS) - 1) << FIRST_PLAN;
  return round->gambles_won < MAX_GAMBLES ? plans | 1u << GAMBLE : plans;
}

/* Reads the state of an open round. Returns 0 if it is invalid. */
static int read_state(const edgereel_input *in, round_state *round) {
  if (in->state_length != sizeof *round) return 0;
  __builtin_memcpy(round, in->state, sizeof *round);
  if (round->won >= MAX_WIN || round->gambles_won > MAX_GAMBLES || round->plan >= PLANS) return 0;
  if (round->phase == CHOOSING) return round->plan == 0 && round->spins_left == 0;
  return round->phase == FREE_SPINS && round->spins_left > 0 &&
         round->spins_left < PLAN_SPINS[round->plan] << round->gambles_won;
}

/* Plays a base spin or a free spin, advances the round, and returns the capped win. */
static uint32_t play_spin(const edgereel_input *in, round_state *round, spin *s) {
  if (round->phase == CHOOSING) {
    round->phase = FREE_SPINS;
    round->plan = in->action - FIRST_PLAN;
    round->spins_left = PLAN_SPINS[round->plan] << round->gambles_won;
  }
  if (round->phase == FREE_SPINS) {
    draw_spin(s, PLAN_WEIGHTS[round->plan]);
    if (--round->spins_left == 0) round->phase = CLOSED;
  } else {
    if (in->mode == BUY) {
      evaluate(s, BUY_STOPS, 1);
    } else {
      draw_spin(s, BASE_WEIGHTS);
    }
    if (s->scatters >= SCATTERS_NEEDED) round->phase = CHOOSING;
  }
  uint32_t room = MAX_WIN - round->won, win = s->win < room ? s->win : room;
  round->won += win;
  if (round->won == MAX_WIN) round->phase = CLOSED;
  return win;
}

const char *game_manifest(void) { return MANIFEST; }

int32_t game_play(const edgereel_input *in, edgereel_output *out) {
  /* Validate before drawing. An error after a draw is an incident. */
  round_state round = {.phase = CLOSED};
  if (in->mode > BUY || in->choice != 0) return EDGEREEL_BAD_INPUT;
  if (in->state_length != 0 && !read_state(in, &round)) return EDGEREEL_BAD_STATE;
  if (in->action > GAMBLE || !(offered(&round) >> in->action & 1)) return EDGEREEL_UNKNOWN_ACTION;

  spin s;
  uint32_t win = 0;
  if (in->action != GAMBLE) {
    win = play_spin(in, &round, &s);
  } else if (edgereel_draw(2) == 1) {
    round.gambles_won++;
  } else {
    round.phase = CLOSED;
  }

  if (round.phase != CLOSED) edgereel_state(out, (const uint8_t *)&round, sizeof round);
  edgereel_text(out, "{\"v\":1,");
  if (in->action == GAMBLE) {
    show_gamble(out, round.phase != CLOSED);
  } else {
    show_spin(out, &s);
  }
  show_round(out, &round);
  edgereel_amount_field(out, ",\"win\":", win);
  edgereel_byte(out, '}');
  return round.phase == CLOSED ? edgereel_close(out, win) : edgereel_keep_open(out, win, offered(&round));
}
