/** The playground's headline: the verdict on the run up to the cursor. */

import { displayText, displayTime } from '../../history/display.ts';
import { sentencesOf } from '../../reports/explain/headline.ts';
import { canCheckPrefix } from '../first-violation.ts';
import type { Play } from '../play.ts';

export interface Headline {
  readonly look: 'valid' | 'invalid' | 'unknown';
  readonly title: string;
  readonly why: string;
}

export function headline(play: Play): Headline {
  const { violation, isPastViolation, tape, cursor, events } = play;
  if (isPastViolation && violation !== undefined) {
    return { look: 'invalid', title: violation.headline.line, why: sentencesOf(violation.headline).join(' ') };
  }
  if (cursor === events.length - 1) return atEnd(play);
  return canCheckPrefix(tape)
    ? {
        look: 'valid',
        title: 'Valid so far',
        why: `The responses that clients have received so far are consistent. ${describeOutlook(play)}`,
      }
    : {
        look: 'unknown',
        title: 'No verdict yet',
        why: `The ${displayText(tape.test.spec.workload)} workload can only be checked at the end of the run.`,
      };
}

/** Previews the outcome, so that the user sees the effect of a change without stepping to the end. */
function describeOutlook({ violation, events, tape }: Play): string {
  if (violation !== undefined) return `A violation occurs at ${displayTime(events[violation.at]?.atNs ?? 0)}.`;
  const { valid } = tape.results;
  return valid === true
    ? 'The run stays valid to the end.'
    : `The final verdict is ${valid === false ? 'invalid' : 'unknown'}.`;
}

function atEnd({ tape: { isTruncated, results } }: Play): Headline {
  if (isTruncated) {
    const why = 'The run has more events than the playground can record. Use a shorter time limit to see all of them.';
    return { look: 'unknown', title: 'End of the recording', why };
  }
  const why = Object.entries(results.checkers)
    .filter(([, { valid }]) => valid !== true)
    .map(([name, { reason }]) => displayText(`${name}: ${reason ?? 'not valid'}`))
    .join('. ');
  if (results.valid === true) return { look: 'valid', title: 'The run is valid', why };
  return results.valid === false
    ? { look: 'invalid', title: 'The run is invalid', why }
    : { look: 'unknown', title: 'The verdict is unknown', why };
}
