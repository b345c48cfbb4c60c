package playerid

// MaxChecked is the most players that one call of CheckPlayers may name.
const MaxChecked = 200

// MaxBlocked is the number of players that one BlockPlayer call can list.
const MaxBlocked = 100
