package redissink

// migrateCursors is part of the script that starts an empty sink. A stream of v0.3.0 looks empty,
// because its hash has cursors but no starting points. It keeps the cursors, and its other shards
// start at their beginning. The field "starts" then shows that this migration is done.
const migrateCursors = `
if filled and not started then
  redis.call('HSET', cursors, 'starts', '')
  return 1
end
`
