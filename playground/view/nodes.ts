/** One card per node, with its state, its storage, and buttons that inject faults. */

import { readTimedFault } from '../../harness/schedule/fault-syntax.ts';
import type { Fault, Link } from '../../harness/spec/fault.ts';
import { displayText } from '../../history/display.ts';
import type { Durable, DurableLog } from '../../node-contract/node.ts';
import { element } from '../../reports/client/elements.ts';
import { hasLink, type NodeView } from '../cluster.ts';
import type { Act, Play } from '../play.ts';
import { commandForm } from './command-form.ts';
import { editButtons } from './controls.ts';
import { summarizeJson } from './json-summary.ts';

const entriesShown = 4;
/** A card omits the per-link buttons if the node has more peers than this. */
const linksMax = 8;

export function nodeCards(play: Play, act: Act): readonly HTMLElement[] {
  return play.cluster.nodes.map((node) =>
    element(
      'article',
      { class: 'node', 'aria-label': node.id },
      element('h3', {}, node.id, element('span', { class: 'state' }, stateOf(node))),
      ...storageView(node.storage),
      controls(play, node, act),
    ),
  );
}

function stateOf({ condition, status }: NodeView): string {
  if (condition !== 'running' || status === undefined) return condition;
  const { role, term, progress } = status;
  return displayText(`${role}, term ${term}${progress === undefined ? '' : `, ${progress} applied`}`);
}

function storageView({ values, logs }: Durable): readonly HTMLElement[] {
  const smallValues = [...values].filter(([, value]) => JSON.stringify(value).length < 60);
  return [
    ...[...logs].map(([name, log]) => logTail(name, log)),
    element('p', { class: 'values' }, smallValues.map(([key, value]) => `${key}: ${summarizeJson(value)}`).join('; ')),
  ];
}

function logTail(name: string, { first, entries }: DurableLog): HTMLElement {
  const start = Math.max(0, entries.length - entriesShown);
  return element(
    'ol',
    { class: 'log', start: first + start, 'aria-label': `last entries of ${displayText(name)}` },
    ...entries.slice(start).map((entry) => element('li', {}, summarizeJson(entry))),
  );
}

function controls(play: Play, node: NodeView, act: Act): HTMLElement {
  const { id, condition, timers } = node;
  const button = (name: string, change: (play: Play) => Promise<Play>): HTMLElement =>
    editButtons(play, act)(name, change, { id: `${id}-${name}`, 'aria-label': `${name} ${id}` });
  const fault = (f: 'kill' | 'start' | 'pause' | 'resume') => (now: Play) => now.inject({ f, nodes: [id] } as Fault);
  const lifecycleButtons = play.isAnyOrder
    ? [
        condition === 'down'
          ? button('Start', (now) => now.takeStep({ does: 'start', node: id }))
          : button('Kill', (now) => now.takeStep({ does: 'crash', node: id, kept: 0 })),
        ...(condition === 'down' ? [] : [button('Sync', (now) => now.takeStep({ does: 'sync', node: id }))]),
      ]
    : condition === 'down'
      ? [button('Start', fault('start'))]
      : [
          button('Kill', fault('kill')),
          condition === 'paused' ? button('Resume', fault('resume')) : button('Pause', fault('pause')),
        ];
  const timerButtons = timers.map((timer) =>
    button(`Fire ${displayText(timer)}`, (now) => now.takeStep({ does: 'fire', node: id, timer })),
  );
  return element(
    'div',
    { class: 'tools' },
    ...lifecycleButtons,
    ...timerButtons,
    play.isAnyOrder ? undefined : linkToggles(id, play, act),
  );
}

const faultExamples = [
  'isolate the leader',
  'bump n1 +300 ms',
  'loss n1 30 %',
  'delay n1-n2 by 100 ms',
  'failed-fsync n1',
];

/** A form for faults that have no button. Returns undefined in any-order mode, which does not support them. */
export function faultForm(play: Play, act: Act): HTMLElement | undefined {
  if (play.isAnyOrder) return undefined;
  return commandForm({
    id: 'fault',
    label: 'Another fault, in schedule syntax: ',
    button: 'Inject',
    examples: faultExamples,
    isDisabled: play.readOnlyReason !== undefined,
    submit: (syntax) => {
      readTimedFault(`0 s ${syntax}`, play.tape.test.nodeIds);
      act((now) => now.injectText(syntax));
    },
  });
}

/** One toggle per peer. A pressed toggle means that the link is open in both directions. */
function linkToggles(id: string, play: Play, act: Act): HTMLElement {
  const { nodes, cut } = play.cluster;
  const button = editButtons(play, act);
  const others = nodes.map((node) => node.id).filter((other) => other !== id);
  const linksWith = (other: string): readonly Link[] => [
    { from: id, to: other },
    { from: other, to: id },
  ];
  const isLinkOpen = (other: string): boolean => !linksWith(other).some((link) => hasLink(cut, link));
  const isOnline = others.some(isLinkOpen);
  const label = isOnline ? 'Isolate' : 'Reconnect';
  return element(
    'div',
    { class: 'links', role: 'group', 'aria-label': `links of ${id}` },
    button(label, (now) => now.setBlocked(others.flatMap(linksWith), isOnline), {
      id: `${id}-all`,
      'aria-label': `${label} ${id}`,
    }),
    ...(others.length > linksMax ? [] : others).map((other) =>
      button(other, (now) => now.setBlocked(linksWith(other), isLinkOpen(other)), {
        id: `${id}-to-${other}`,
        class: 'link',
        'aria-pressed': String(isLinkOpen(other)),
        'aria-label': `link between ${id} and ${other}`,
      }),
    ),
  );
}
