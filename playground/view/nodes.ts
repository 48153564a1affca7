/** One card per node, with its state, its storage, and buttons that inject faults. */
import type { Fault, Link } from '../../harness/fault.ts';
import { readTimedFault } from '../../harness/schedule/fault-syntax.ts';
import { displayText } from '../../history/display.ts';
import type { Durable, DurableLog } from '../../node-contract/node.ts';
import type { ClusterView, NodeView } from '../cluster.ts';
import type { Act, Play } from '../play.ts';
import { commandForm } from './command-form.ts';
import { element } from './element.ts';
import { summarizeJson } from './json-summary.ts';

const entriesShown = 4;
/** A card omits the per-link buttons if the node has more peers than this. */
const linksMax = 8;

export function nodeCards(play: Play, act: Act): readonly HTMLElement[] {
  const { cluster } = play;
  return cluster.nodes.map((node) =>
    element(
      'article',
      { class: 'node', 'aria-label': node.id },
      element('h3', {}, node.id, element('span', { class: 'state' }, stateOf(node))),
      ...written(node.written),
      controls(play, node, cluster, act),
    ),
  );
}

function stateOf({ condition, now }: NodeView): string {
  if (condition !== 'running' || now === undefined) return condition;
  const { role, term, progress } = now;
  return displayText(`${role}, term ${term}${progress === undefined ? '' : `, ${progress} applied`}`);
}

function written({ values, logs }: Durable): readonly HTMLElement[] {
  const small = [...values].filter(([, value]) => JSON.stringify(value).length < 60);
  return [
    ...[...logs].map(([name, log]) => logTail(name, log)),
    element('p', { class: 'values' }, small.map(([key, value]) => `${key}: ${summarizeJson(value)}`).join('; ')),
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

function controls(play: Play, node: NodeView, cluster: ClusterView, act: Act): HTMLElement {
  const { id, condition, timers } = node;
  const isOff = play.readOnlyReason !== undefined;
  const button = (name: string, change: (play: Play) => Promise<Play>, pressed?: boolean): HTMLElement =>
    element(
      'button',
      {
        type: 'button',
        id: `${id}-${name}`,
        disabled: isOff,
        'aria-pressed': pressed === undefined ? undefined : String(pressed),
        'aria-label': `${name} ${id}`,
        click: () => act(change),
      },
      name,
    );
  const fault = (f: 'kill' | 'start' | 'pause' | 'resume') => (now: Play) => now.inject({ f, nodes: [id] } as Fault);
  const incarnation = play.isAnyOrder
    ? [
        condition === 'down'
          ? button('Start', (now) => now.do({ does: 'start', node: id }))
          : button('Kill', (now) => now.do({ does: 'crash', node: id, kept: 0 })),
        ...(condition === 'down' ? [] : [button('Sync', (now) => now.do({ does: 'sync', node: id }))]),
      ]
    : condition === 'down'
      ? [button('Start', fault('start'))]
      : [
          button('Kill', fault('kill')),
          condition === 'paused' ? button('Resume', fault('resume')) : button('Pause', fault('pause')),
        ];
  const fires = timers.map((timer) =>
    button(`Fire ${displayText(timer)}`, (now) => now.do({ does: 'fire', node: id, timer })),
  );
  return element(
    'div',
    { class: 'tools' },
    ...incarnation,
    ...fires,
    play.isAnyOrder ? undefined : links(id, cluster, isOff, act),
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
    submit: (words) => {
      readTimedFault(`0 s ${words}`, play.tape.test.nodeIds);
      act((now) => now.injectText(words));
    },
  });
}

/** One toggle per peer. A pressed toggle means that the link is open in both directions. */
function links(id: string, { nodes, cut }: ClusterView, isOff: boolean, act: Act): HTMLElement {
  const others = nodes.map((node) => node.id).filter((other) => other !== id);
  const both = (other: string): readonly Link[] => [
    { from: id, to: other },
    { from: other, to: id },
  ];
  const reaches = (other: string): boolean =>
    !cut.some(({ from, to }) => both(other).some((link) => link.from === from && link.to === to));
  const isWhole = others.some(reaches);
  const all = others.flatMap(both);
  return element(
    'div',
    { class: 'links', role: 'group', 'aria-label': `links of ${id}` },
    element(
      'button',
      {
        type: 'button',
        id: `${id}-all`,
        disabled: isOff,
        'aria-label': `${isWhole ? 'Isolate' : 'Reconnect'} ${id}`,
        click: () => act((play) => play.cut(all, isWhole)),
      },
      isWhole ? 'Isolate' : 'Reconnect',
    ),
    ...(others.length > linksMax ? [] : others).map((other) =>
      element(
        'button',
        {
          type: 'button',
          id: `${id}-to-${other}`,
          class: 'link',
          disabled: isOff,
          'aria-pressed': String(reaches(other)),
          'aria-label': `link between ${id} and ${other}`,
          click: () => act((play) => play.cut(both(other), reaches(other))),
        },
        other,
      ),
    ),
  );
}
