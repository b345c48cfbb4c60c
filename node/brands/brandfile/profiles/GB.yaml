# Online slots in Great Britain. This is an example and not legal advice: check it against
# your licence and the current text of its sources.
#
# RTS is the Gambling Commission's "Remote gambling and software technical standards":
# https://www.gamblingcommission.gov.uk/standards/remote-gambling-and-software-technical-standards
name: GB

# RTS 14D: a game cycle lasts at least 2.5 seconds.
min_cycle_ms: 2500

# RTS 14C concerns simultaneous games. To have the ledger refuse them, set this in a copy:
# game_switch_ms: 10000

# The Gambling Act 2005 (Operating Licence Conditions) (Amendment) Regulations 2025 allow
# 5.00 GBP per game cycle from the age of 25, and 2.00 GBP from 18 to 24. Edgereel does not
# know a player's age, so call SetLimits with higher_stakes for those who are 25 or older.
round_cost_limits:
  - currency: GBP
    max_round_cost_minor: 200
    higher_round_cost_minor: 500

# RTS 12D: the player confirms an increase after its 24 hours.
confirm_increases: true

# RTS 14A: a game must not encourage a higher stake. The Commission applies this to
# feature buys.
no_feature_buy: true

# RTS 13B lets the player choose the frequency. One hour is this example's upper bound.
reality_check_interval_ms: 3600000

presentation:
  no_autoplay: true # RTS 8
  no_turbo: true # RTS 14E
  no_loss_celebration: true # RTS 14F
  show_net_position: true # RTS 2E
  show_elapsed_time: true # RTS 13C
