// This worker runs a studio's module in isolation from the page and its token. The page terminates it on timeout.

import { type Job, replay } from "./replay";

self.onmessage = ({ data }: MessageEvent<Job>) =>
  replay(data).then(
    (difference) => postMessage({ difference }),
    (error: Error) => postMessage({ error: error.message }),
  );
