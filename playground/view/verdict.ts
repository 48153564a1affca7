/** The playground's headline: the verdict on the run up to the cursor. */

import { displayText, displayTime } from '../../history/display.ts';
import { sentencesOf } from '../../reports/explain/headline.ts';
import { canCheckPrefix } from '../first-violation.ts';
import type { Play } from '../play.ts';

export interface Headline {
  readonly style: 'valid' | 'invalid' | 'unknown';
  readonly title: string;
  readonly detail: string;
}

export function headline(play: Play): Headline {
  const { violation, isPastViolation, tape, cursor, events } = play;
  if (isPastViolation && violation !== undefined) {
    return { style: 'invalid', title: violation.headline.line, detail: sentencesOf(violation.headline).join(' ') };
  }
  if (cursor === events.length - 1) return finalHeadline(play);
  return canCheckPrefix(tape)
    ? {
        style: 'valid',
        title: 'Valid so far',
        detail: `The responses that clients have received so far are consistent. ${describeOutlook(play)}`,
      }
    : {
        style: 'unknown',
        title: 'No verdict yet',
        detail: `The ${displayText(tape.test.spec.workload)} workload can only be checked at the end of the run.`,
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

function finalHeadline({ tape: { isTruncated, results } }: Play): Headline {
  if (isTruncated) {
    const detail =
      'The run has more events than the playground can record. Use a shorter time limit to see all of them.';
    return { style: 'unknown', title: 'End of the recording', detail };
  }
  const detail = Object.entries(results.checkers)
    .filter(([, { valid }]) => valid !== true)
    .map(([name, { reason }]) => displayText(`${name}: ${reason ?? 'not valid'}`))
    .join('. ');
  if (results.valid === true) return { style: 'valid', title: 'The run is valid', detail };
  return results.valid === false
    ? { style: 'invalid', title: 'The run is invalid', detail }
    : { style: 'unknown', title: 'The verdict is unknown', detail };
}
