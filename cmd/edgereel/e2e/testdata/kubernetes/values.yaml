# The pods must fit on two CPUs. The players stay far below this target, so the test decides when the edges scale.
voters: {resources: {cpu: 450m, memory: 2Gi}}
edges: {min: 2, targetCPU: 90, resources: {cpu: 200m, memory: 384Mi}}
backup:
  secret: s3
  drill: {resources: {cpu: 400m, memory: 2Gi}, scratchSize: 1Gi}
