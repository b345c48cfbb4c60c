import * as mdi from "@mdi/js";
import { type Fields, listOf, wordOf } from "./fields";

/** A hue and a saturation. No symbol is gold, because that colour is reserved for wins. */
type Tint = string;
const [coral, sky, mint, violet] = ["8 95%", "212 95%", "135 65%", "268 90%"];
const [pink, teal, sand, steel] = ["325 90%", "180 80%", "27 65%", "222 25%"];

export const shade = (tint: Tint, lightness: number, alpha = 1) => `hsl(${tint} ${lightness}% / ${alpha})`;

const comet = "M22 2L15.5 12.5L20 10.5L12.2 20.2A6 6 0 0 1 3.8 11.8L13.5 4L11.5 8.5ZM8 12.5a3.5 3.5 0 1 0 .01 0Z";
const beacon = "M12 1l2 6.5L19 5l-2.5 5L23 12l-6.5 2L19 19l-5-2.5L12 23l-2-6.5L5 19l2.5-5L1 12l6.5-2L5 5l5 2.5Z";
const lantern =
  "M9 1.5h6V4H9ZM9 18h6v2h-2v3h-2v-3H9ZM10.5 5h3q3 6 0 12h-3q-3-6 0-12ZM9 5q-3 6 0 12C1 17 1 5 9 5ZM15 5c8 0 8 12 0 12q3-6 0-12Z";
const harp = "M4 2c8-2 9 6 17 3L11 22H4ZM6.5 4.5V20H8.5V5ZM9.5 5.5V20l2-3.5V6.5ZM12.5 7v7.8L16.5 8Z";
const coin = "M12 2a10 10 0 1 1-.01 0ZM12 4a8 8 0 1 0 .01 0ZM12 5a7 7 0 1 1-.01 0ZM12 8l-4 4 4 4 4-4Z";

/** The symbols of each reference game, the most valuable first. */
const themes = new Map<string, Record<string, [path: string, tint: Tint]>>([
  [
    "harbor-lines",
    {
      lighthouse: [mdi.mdiLighthouseOn, coral],
      anchor: [mdi.mdiAnchor, sky],
      sextant: [mdi.mdiMathCompass, violet],
      compass: [mdi.mdiCompassRose, teal],
      rope: [mdi.mdiLasso, pink],
      gull: [mdi.mdiBird, steel],
      crate: [mdi.mdiPackageVariantClosed, sand],
    },
  ],
  [
    "comet-spins",
    {
      comet: [comet, teal],
      portal: [mdi.mdiWeatherHurricane, violet],
      sun: [mdi.mdiWhiteBalanceSunny, coral],
      giant: [mdi.mdiEarth, mint],
      ring: [mdi.mdiOrbit, pink],
      moon: [mdi.mdiMoonWaningCrescent, steel],
      probe: [mdi.mdiSatelliteVariant, sky],
      dish: [mdi.mdiSatelliteUplink, mint],
      ice: [mdi.mdiSnowflake, teal],
      rock: [mdi.mdiTerrain, sand],
    },
  ],
  [
    "ember-vault",
    {
      ember: [mdi.mdiFire, coral],
      anvil: [mdi.mdiAnvil, steel],
      hammer: [mdi.mdiHammer, sky],
      lamp: [mdi.mdiOilLamp, violet],
      key: [mdi.mdiKeyVariant, mint],
      coin: [coin, sand],
    },
  ],
  [
    "lantern-ways",
    {
      beacon: [beacon, teal],
      moth: [mdi.mdiButterfly, violet],
      lantern: [lantern, coral],
      harp: [harp, pink],
      kite: [mdi.mdiKite, sky],
      bell: [mdi.mdiBell, sand],
      fern: [mdi.mdiSprout, teal],
      pebble: [mdi.mdiEllipse, steel],
      reed: [mdi.mdiGrass, sand],
      leaf: [mdi.mdiLeaf, mint],
    },
  ],
  [
    "quarry-falls",
    {
      opal: [mdi.mdiDiamondStone, pink],
      jade: [mdi.mdiHexagonSlice6, mint],
      amber: [mdi.mdiWater, coral],
      onyx: [mdi.mdiRhombusSplit, violet],
      flint: [mdi.mdiTriangle, teal],
      slate: [mdi.mdiLayers, sky],
      chalk: [mdi.mdiCube, steel],
      clay: [mdi.mdiPentagon, sand],
    },
  ],
  [
    "storm-peak",
    {
      bolt: [mdi.mdiLightningBolt, violet],
      summit: [mdi.mdiSummit, coral],
      eagle: [mdi.mdiBird, sand],
      tent: [mdi.mdiTent, pink],
      pine: [mdi.mdiPineTree, mint],
      cloud: [mdi.mdiCloud, steel],
      wind: [mdi.mdiWeatherWindy, teal],
      rain: [mdi.mdiWater, sky],
    },
  ],
]);

const shapes = [
  mdi.mdiStar,
  mdi.mdiHeart,
  mdi.mdiRhombus,
  mdi.mdiCardsClub,
  mdi.mdiHexagon,
  mdi.mdiCardsSpade,
  mdi.mdiTriangle,
];
const tints = [coral, sky, mint, violet, pink, teal, sand, steel];
const looks = new Map([...themes.values()].flatMap((theme) => Object.entries(theme)));
for (const nothing of ["empty", "blank", ""]) looks.set(nothing, ["", steel]);

export interface Look {
  /** An SVG path of 24 by 24, or "" for an empty cell. */
  path: string;
  tint: Tint;
  /** Whether the path is unrelated to the symbol, so that only its name identifies it. */
  generic: boolean;
}

const hashOf = (name: string) => [...name].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) >>> 0, 0);

/**
 * Returns a symbol's icon and colour. A symbol that is in no reference game gets a generic look that depends only
 * on its name, so that it is the same after a reload and in the console.
 */
export function lookOf(symbol: string): Look {
  const hash = hashOf(symbol);
  const [path = "", tint = steel] = looks.get(symbol) ?? [shapes[hash % shapes.length], tints[hash % tints.length]];
  return { path, tint, generic: !looks.has(symbol) };
}

/** Returns a game's id without the number of its variant. */
export const familyOf = (game: string) => game.replace(/-\d+$/, "");

/** Returns the symbols to display before the first spin. A studio's game has only a generic one. */
export function symbolsOf(game: string): string[] {
  return Object.keys(themes.get(familyOf(game)) ?? { [game]: 0 });
}

const traits = new Map<string, { hue: number; reels?: number; rows?: number; wild?: string; scatter?: string }>([
  ["harbor-lines", { hue: 208 }],
  ["comet-spins", { hue: 245, wild: "comet", scatter: "portal" }],
  ["ember-vault", { hue: 262, reels: 3, scatter: "ember" }],
  ["lantern-ways", { hue: 178, wild: "beacon", scatter: "moth" }],
  ["quarry-falls", { hue: 195, rows: 4 }],
  ["storm-peak", { hue: 225, rows: 4, scatter: "bolt" }],
]);

/** Returns the hue of a game's background. Base games are cool, and a bonus is warm. */
export function hueOf(game: string, bonus = false): number {
  return bonus ? 338 : (traits.get(familyOf(game))?.hue ?? 180 + (hashOf(game) % 80));
}

/** Returns the reels to display before the first spin. Neighbouring reels share no symbol, so it shows no win. */
export function sampleOf(game: string): string[][] {
  // The shape of a studio's game is not known yet, so it has no reels.
  const [{ reels = 5, rows = 3 } = { reels: 0 }, symbols] = [traits.get(familyOf(game)), symbolsOf(game)];
  return Array.from({ length: reels }, (_, reel) =>
    Array.from({ length: rows }, (_, row) => symbols[(reel * rows + ((row + reel) % rows)) % symbols.length] ?? ""),
  );
}

export type Role = "wild" | "scatter";
export type Roles = ReadonlyMap<string, Role>;

/** Finds the wilds and scatters: those that the record names, those of a reference game, and those called so. */
export function rolesOf(game: string, record: Fields = {}): Roles {
  const roles = new Map<string, Role>();
  for (const role of ["wild", "scatter"] as const) {
    const named = listOf(record[`${role}_symbols`], 20).map(wordOf);
    for (const symbol of [role, role.toUpperCase(), traits.get(familyOf(game))?.[role], ...named]) {
      if (symbol) roles.set(symbol, role);
    }
  }
  return roles;
}
