import { expect, test } from 'vitest';
import { specOptions } from '../../harness/options/spec-options.ts';
import { plainExperiment, Trials } from './trials.ts';

/** Returns the boot seed, the seed, and whether the clocks are shifted, for a recording and a confirmation. */
async function bootsOf(nodejsStarts, boot, kind = 'scenario', steps = []) {
  const specs = [];
  const spec = { seed: 10, runtime: 'sim', trial: { source: { kind } } };
  const trials = new Trials({ spec }, async (each) => {
    specs.push(each);
    const recording = { requests: [{ position: [1, 0], origin: kind === 'harvest' ? {} : undefined }] };
    return { checkers: {}, cost: { nodejsStarts }, trial: { recording, observation: { holdsReached: 1, steps } } };
  });
  await trials.record();
  await trials.perform(
    { ...plainExperiment({ script: { type: 'race', holds: [] }, background: { sites: [] } }), isTraced: true },
    boot,
  );
  return specs.map((each) => [specOptions(each).bootSeed, each.seed, each.trial.clockShiftMs > 0]);
}

const recording = [11, 11, true];

test("a native application's confirmations branch from the boot of the first recording", async () => {
  expect(await bootsOf({}, 'confirming')).toEqual([recording, [11, 12, true]]);
});

test('a third boot has the usual clocks, and plain Node.js programs always get it', async () => {
  expect(await bootsOf({}, 'third')).toEqual([recording, [12, 12, false]]);
  expect(await bootsOf({ app1: 1 }, 'confirming', 'harvest')).toEqual([recording, [12, 12, false]]);
  expect(await bootsOf({ app1: 1 }, 'confirming')).toEqual([recording, [12, 12, false]]);
});

const update = { kind: 'statement', site: 'UPDATE a', verb: 'update', writes: ['a'], request: 0, source: 'app.js:1' };
const read = { kind: 'statement', site: 'SELECT a', verb: 'select', reads: ['a'] };

test("a harvest's confirmation needs a third boot only if its adapter gives no source lines", async () => {
  const inOther = [recording, [11, 12, true]];
  expect(await bootsOf({}, 'confirming', 'harvest', [update])).toEqual(inOther);
  const unnamed = { ...update, source: undefined };
  expect(await bootsOf({}, 'confirming', 'harvest', [unnamed])).toEqual([...inOther, [12, 12, false]]);
});

test.each([
  ['knows all senders', update, [true]],
  ['does not know who reads other data', { ...read, reads: ['b'] }, [true]],
  ['does not know who polls', { ...read, site: 'poll' }, [true]],
  ['lacks a source line', { ...read, request: 1 }, [true, false]],
  ['lacks a request', { ...read, source: 'app.js:2' }, [true, false]],
])('a large Node.js program leaves the supervisor only if it must: the confirmation %s', async (_, step, expected) => {
  const supervised = [];
  const spec = { seed: 10, runtime: 'sim', trial: { source: { kind: 'scenario' } } };
  const trials = new Trials({ spec }, async (each) => {
    if (each.trial.experiment) supervised.push(specOptions(each).bootSupervised === true);
    const observation = { holdsReached: 1, steps: [update, step] };
    return { checkers: {}, cost: { nodejsStarts: { app1: 1e6 } }, trial: { observation } };
  });
  await trials.record();
  const outline = { script: { type: 'race', holds: [] }, background: { sites: ['poll'] } };
  await trials.perform({ ...plainExperiment(outline), isTraced: true }, 'confirming');
  expect(supervised).toEqual(expected);
});
