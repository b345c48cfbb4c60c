import { buildSync } from "esbuild";

/** Imports a TypeScript file of src. */
export function load(path) {
  const [{ contents }] = buildSync({
    entryPoints: [`src/${path}.ts`],
    bundle: true,
    format: "esm",
    write: false,
  }).outputFiles;
  return import(`data:text/javascript;base64,${Buffer.from(contents).toString("base64")}`);
}
