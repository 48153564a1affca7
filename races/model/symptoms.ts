/** The evidence by which findings are ranked and grouped. It decides only how they are shown, never the verdict. */

/** The strongest evidence that a finding is harmful. */
export type RaceSymptom =
  | 'broken-rule'
  | 'later-failure'
  | 'repeated-effect'
  | 'duplicate'
  | 'missed-refusal'
  | 'lost-update'
  | 'other-data'
  | 'half-done'
  | 'session'
  | 'bookkeeping'
  | 'history'
  | 'double-deletion'
  | 'replies'
  | 'error';

/** A `strong` finding is shown at once and in full. A `minor` one waits until the other pairs have had their turn. */
export type Weight = 'strong' | 'open' | 'minor';

interface Symptom {
  /** The heading of its findings. */
  readonly title: string;
  readonly weight: Weight;
}

/** The most serious first. */
export const symptoms: Readonly<Record<RaceSymptom, Symptom>> = {
  'broken-rule': { title: 'A rule is broken', weight: 'strong' },
  'later-failure': { title: 'A later request fails', weight: 'strong' },
  'repeated-effect': { title: 'An outside effect is repeated', weight: 'strong' },
  duplicate: { title: 'A duplicate that a serial order prevents', weight: 'strong' },
  'missed-refusal': { title: 'Both succeed, although a serial order refuses one', weight: 'strong' },
  'lost-update': { title: 'A lost update', weight: 'strong' },
  'other-data': { title: 'Other data differs', weight: 'open' },
  'half-done': { title: 'A crash leaves work half done', weight: 'open' },
  session: { title: 'Only the content of a session differs', weight: 'minor' },
  bookkeeping: { title: 'Only data that is named like bookkeeping differs', weight: 'minor' },
  history: { title: 'Only a history or a log differs', weight: 'minor' },
  'double-deletion': { title: 'The same rows are deleted twice', weight: 'minor' },
  replies: { title: 'Only the replies differ', weight: 'minor' },
  error: { title: 'A server error, with correct data', weight: 'minor' },
};

export const rankOfSymptom = (symptom: RaceSymptom): number => Object.keys(symptoms).indexOf(symptom);
