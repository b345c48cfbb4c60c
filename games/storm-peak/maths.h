// Generated from design.json by games/parsheet. Do not edit.

static const char MANIFEST[] = "{\"manifest\":1,\"id\":\"storm-peak\",\"version\":\"1.0.0\",\"name\":\"Storm Peak\",\"max_draws\":6,\"max_state\":12,\"unit_stake\":10,\"modes\":[{\"id\":0,\"name\":\"base\",\"cost_x100\":100,\"rtp\":\"0.961975714895\",\"hit_frequency\":\"0.203054917172\",\"max_win_x\":5000},{\"id\":1,\"name\":\"buy\",\"cost_x100\":6000,\"rtp\":\"0.962009249904\",\"hit_frequency\":\"0.828259939038\",\"max_win_x\":5000}],\"actions\":[{\"id\":1,\"name\":\"spin\"},{\"id\":2,\"name\":\"squall\"},{\"id\":3,\"name\":\"drizzle\"},{\"id\":4,\"name\":\"tempest\"},{\"id\":5,\"name\":\"gamble\"}]}";

enum { REELS = 5, ROWS = 4, TIERS = 3, RUNGS = 4 };
enum { SCATTER = 7, SCATTERS_NEEDED = 4, PLANS = 3, MAX_GAMBLES = 2 };
enum { MAX_TUMBLES = 16, MAX_WIN = 50000, TOTAL_WEIGHT = 100000 };

static const edgereel_name NAMES[] = {EDGEREEL_NAME("summit"), EDGEREEL_NAME("eagle"), EDGEREEL_NAME("tent"), EDGEREEL_NAME("pine"), EDGEREEL_NAME("cloud"), EDGEREEL_NAME("wind"), EDGEREEL_NAME("rain"), EDGEREEL_NAME("bolt")};
static const uint32_t TIER_COUNTS[TIERS] = {7, 8, 10};
static const uint32_t PAYS[][TIERS] = {{20, 50, 250}, {15, 30, 120}, {10, 20, 80}, {5, 10, 40}, {4, 8, 30}, {3, 6, 20}, {2, 4, 12}};
static const uint32_t LADDER[RUNGS] = {1, 2, 3, 5};
static const uint32_t MULTIPLIERS[] = {1, 2, 5, 10, 20, 50, 100, 500};
static const uint32_t BASE_WEIGHTS[] = {87804, 8110, 2500, 1000, 400, 100, 50, 36};
static const uint32_t PLAN_WEIGHTS[PLANS][8] = {{0, 0, 0, 53810, 30290, 10000, 5000, 900}, {0, 0, 0, 64260, 27740, 6000, 2000, 0}, {0, 0, 0, 0, 55000, 27500, 15000, 2500}};
static const uint32_t PLAN_SPINS[PLANS] = {8, 12, 4};
static const uint32_t BUY_STOPS[REELS] = {0, 0, 0, 0, 0};
// The bounds of a spin's draws: the length of each strip, then the total weight.
static const uint32_t BOUNDS[REELS + 1] = {20, 20, 20, 20, 20, 100000};
// Each strip repeats its first symbols, so that a screen never wraps around.
static const uint8_t STRIPS[REELS][32] = {{1, 7, 5, 5, 6, 6, 4, 2, 2, 3, 3, 4, 4, 6, 6, 0, 0, 3, 5, 1, 1, 7, 5}, {1, 3, 7, 6, 6, 4, 2, 2, 5, 5, 4, 4, 0, 0, 6, 6, 5, 3, 3, 1, 1, 3, 7}, {7, 5, 4, 0, 0, 1, 1, 3, 3, 6, 6, 3, 2, 2, 6, 6, 5, 5, 4, 4, 7, 5, 4}, {2, 4, 4, 7, 0, 0, 1, 1, 3, 3, 5, 4, 6, 6, 5, 5, 3, 6, 6, 2, 2, 4, 4}, {6, 7, 0, 0, 2, 2, 3, 3, 5, 5, 6, 6, 5, 4, 1, 1, 3, 4, 4, 6, 6, 7, 0}};
