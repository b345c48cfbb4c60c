# The targets of `edgereel studio tune`. A variant's RTP applies to each of its modes.
variants:
  96: {rtp: 96.5%}
  94: {rtp: 94%}
  92: {rtp: 92%}
modes:
  base: {hit_frequency: 28%, feature_one_in: 150}
