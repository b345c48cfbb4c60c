import * as mdi from "@mdi/js";

// No symbol is gold, because that colour is reserved for wins.
const [coral, sky, mint, violet, pink, teal, sand, steel] = [
  "#ff8a75",
  "#6cb8ff",
  "#7ee0a0",
  "#b99cff",
  "#ff9ad1",
  "#5fdcdc",
  "#d9b99b",
  "#bcc7dc",
] as const;

/** An SVG path of 24 by 24, and its colour. */
export type Look = readonly [path: string, colour: string];

const themes = new Map<string, Record<string, Look>>([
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
      comet: [mdi.mdiMeteor, teal],
      portal: [mdi.mdiWeatherHurricane, violet],
      sun: [mdi.mdiWhiteBalanceSunny, coral],
      giant: [mdi.mdiEarth, mint],
      ring: [mdi.mdiOrbit, pink],
      moon: [mdi.mdiMoonWaningCrescent, steel],
      probe: [mdi.mdiSatelliteVariant, sky],
      dish: [mdi.mdiSatelliteUplink, steel],
      ice: [mdi.mdiSnowflake, sky],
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
      coin: [mdi.mdiCircleMultiple, sand],
    },
  ],
  [
    "lantern-ways",
    {
      beacon: [mdi.mdiFlare, teal],
      moth: [mdi.mdiButterfly, violet],
      lantern: [mdi.mdiCoachLamp, coral],
      harp: [mdi.mdiMusicClefTreble, pink],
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
const colours = [coral, sky, mint, violet, pink, teal, sand, steel];
const looks = new Map([...themes.values()].flatMap((theme) => Object.entries(theme)));
looks.set("empty", ["", steel]).set("", ["", steel]).set("?", [mdi.mdiHelp, steel]);

/**
 * Returns a symbol's icon and colour. A symbol that is in no reference game gets a generic look that depends only
 * on its name, so that it is the same after a reload and in the console.
 */
export function lookOf(symbol: string): Look {
  const hash = [...symbol].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) >>> 0, 0);
  return looks.get(symbol) ?? [shapes[hash % shapes.length] ?? "", colours[hash % colours.length] ?? steel];
}

/** Returns the symbols to display before the first spin of a game. */
export function symbolsOf(game: string): string[] {
  return Object.keys(themes.get(game.replace(/-\d+$/, "")) ?? { "?": 0 });
}
