/** The strategy for runs in real time. They cannot be repeated up to a point, so it only goes through the presets. */

import type { Random } from '../../harness/support/random.ts';
import type { Corpus } from '../corpus/corpus.ts';
import type { Candidate } from '../corpus/entry.ts';
import { phrasePrefix } from '../runs/coverage-features.ts';
import type { Strategy } from '../scheduler/strategy.ts';
import { realTimeRotation } from '../space/presets.ts';
import { chooseRealRun, type RealSpace } from '../space/real-settings.ts';
import type { Portfolio } from './portfolio.ts';

const onlySimulated = (name: string): Strategy => ({
  name,
  weight: 1,
  whyUnavailable: 'needs a server and --runtime sim',
  propose: () => undefined,
});

export function realTimePortfolio(space: RealSpace, corpus: Corpus, random: Random): Portfolio {
  let proposed = 0;
  const propose = (): Candidate => {
    const logged = [...corpus.features].filter((feature) => feature.startsWith(phrasePrefix));
    const phrases = logged.map((feature) => feature.slice(phrasePrefix.length));
    // Early runs are novel only because they are early.
    const recent = corpus.settings.slice(-realTimeRotation.length);
    const novel = recent.length === 0 ? undefined : random.pick(recent);
    return { spec: chooseRealRun(random, space, proposed++, { novel, phrases }), isMutable: true };
  };
  const strategy = { name: 'presets', weight: 1, propose };
  return {
    strategies: [strategy, ...['aiming', 'situations', 'crash-points', 'episodes', 'walks'].map(onlySimulated)],
    jobsPerRound: realTimeRotation.length,
    runsMin: realTimeRotation.length,
    // A target that cannot start is then reported at once.
    opening: (planned) => (planned === 0 ? { strategy, candidate: propose(), isRound: true } : undefined),
  };
}
