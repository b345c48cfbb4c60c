// A studio's module runs here, away from the page and its token. The page ends a worker that takes too long.

import { type Job, replay } from "./replay";

self.onmessage = ({ data }: MessageEvent<Job>) =>
  replay(data).then(
    (difference) => postMessage({ difference }),
    (error: Error) => postMessage({ error: error.message }),
  );
