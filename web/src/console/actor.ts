/** Describes who acted: the token's holder, and the person that the request named. */
export function actedBy({ actor, person, personVerified }: { actor: string; person: string; personVerified: boolean }) {
  const name = person && !personVerified ? `${person} (unverified)` : person;
  return [actor && `token ${actor}`, name].filter(Boolean).join(", ");
}
