/** What the caller gave cannot be used. `message` is one sentence: what was expected, what came, what to do. */
export class BadInput extends Error {
  override readonly name: 'BadInput' | 'SpecError' | 'NotARun' = 'BadInput';
}
