package gate

import "context"

// openingChoice fails a module that gives the choices of a round's first step a meaning, because
// a cluster opens every round with choice 0. The same action may have choices in later steps.
func (c *checker) openingChoice(ctx context.Context) error {
	first, random := c.game.Manifest().Actions[0], c.random(forOpeningChoice)
	for _, s := range c.corpus {
		if first.Choices < 2 || len(s.step.State) > 0 {
			continue
		}
		st := s.again()
		st.Choice = 1 + random.Uint32N(first.Choices-1)
		out, err := c.game.Play(ctx, st)
		if err := interrupted(ctx, err); err != nil {
			return err
		}
		if refused := err != nil && out.DrawCount == 0; !refused && s.difference(out, err, false) != "" {
			c.add(StageManifest, "manifest-opening-choice", st.Mode, Fail, nil,
				"choice %d of the opening action %q changes the outcome, but a round always opens with choice 0, so no player can select it: declare one mode for each choice, or offer the choice in a second step",
				st.Choice, first.Name)
			break
		}
	}
	return nil
}
