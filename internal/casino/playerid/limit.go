package playerid

// MaxChecked is the most players that one call of CheckPlayers may name.
const MaxChecked = 200
