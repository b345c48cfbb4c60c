package languages

// Fill splits a text at its placeholders, and puts each one's value in its place. The other
// elements of the result are strings. A value is never searched for further placeholders.
func (t Text) Fill(values map[string]any) (parts []any) {
	text, done := t[otherForm], 0
	for _, at := range placeholderPattern.FindAllStringIndex(text, -1) {
		parts, done = append(parts, text[done:at[0]], values[text[at[0]+1:at[1]-1]]), at[1]
	}
	return append(parts, text[done:])
}

// String returns the general form of a text.
func (t Text) String() string { return t[otherForm] }
