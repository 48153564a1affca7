import { expect, test } from 'vitest';
import { unrecorded } from '../../harness/run/memory-journal.ts';
import { defaultSpec } from '../../harness/spec/spec.ts';
import { timeOfInterest } from '../../reports/html/html.ts';
import { createRegistry } from '../registry.ts';
import { perform } from './perform.ts';
import { withMessagesNearViolation } from './stored-run.ts';

test('the report includes the messages around a violation even if the message log filled up earlier', async () => {
  const registry = createRegistry();
  const faults = { nemesis: ['partition'], nemesisIntervalMs: 2000, timeLimitMs: 20_000, bug: 'stale-read' };
  const spec = { ...defaultSpec('raft', 'register', 1479432779), ...faults };
  const outcome = await perform(spec, registry, { ...unrecorded, messagesFromMs: 0 });
  expect(outcome.results.valid).toBe(false);
  const { signal } = new AbortController();
  expect(await withMessagesNearViolation(outcome, registry, signal)).toBe(outcome);

  const { messages } = outcome;
  const full = { ...messages, total: messages.total, sentUs: messages.sentUs.slice(0, 1000) };
  const again = await withMessagesNearViolation({ ...outcome, messages: full }, registry, signal);
  const atUs = timeOfInterest(outcome) * 1000;
  expect(again.messages.sentUs[0]).toBeGreaterThan(full.sentUs.at(-1));
  expect(again.messages.sentUs[0]).toBeLessThan(atUs);
  expect(again.messages.sentUs.at(-1)).toBeGreaterThan(atUs);
  expect(again.results).toBe(outcome.results);
});
