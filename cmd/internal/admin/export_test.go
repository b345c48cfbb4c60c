package admin

// Replacing makes a join replace a node.
func Replacing(node string, j *Join) *Join {
	j.replaces = node
	return j
}
