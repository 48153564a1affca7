/** The view of the nodes: what each one served, what happened to it, and its log. */
import { groupBy } from '../../checkers/group-by.ts';
import { displayCount, displayText, displayTime, plural } from '../../history/display.ts';
import type { Span } from '../explain/spans.ts';
import { markup, type Part } from './markup.ts';
import { type LogExcerpt, renderNodeLogs } from './node-logs.ts';
import { section, table, truncationHint } from './page.ts';
import { type Pane, panes, withCount } from './shell.ts';
import { type Timeline, timelineLink } from './timeline-view.ts';

const changesMax = 500;

interface Nodes {
  /** The nodes that the headline mentions. */
  readonly headlineNodes: readonly string[];
  /** All ops of the run, or undefined if there are too many to embed. */
  readonly spans: readonly Span[] | undefined;
  readonly logs: LogExcerpt | undefined;
}

/** The nodes of an application are only up, paused, or down. */
const hasRoles = ({ nodeChanges }: Pick<Timeline, 'nodeChanges'>): boolean =>
  nodeChanges.some(({ primary, term }) => primary || term > 0);

const titleOfChanges = (timeline: Timeline): string => (hasRoles(timeline) ? 'Role changes' : 'State changes');

export function nodesView(timeline: Timeline, nodes: Nodes): Pane {
  const { nodeChanges } = timeline;
  const logs = nodes.logs === undefined ? null : renderNodeLogs(nodes.logs, timeline.nodes);
  const noLogs = section('node-logs', 'Node logs', markup`<p>The nodes wrote no logs.</p>`);
  const label = withCount(titleOfChanges(timeline), displayCount(nodeChanges.length));
  return {
    id: 'nodes',
    label: 'Nodes and logs',
    content: panes('Nodes and logs', 'row', [
      { id: 'nodes-pane', label: 'Nodes', content: nodeTable(timeline, nodes) },
      { id: 'logs-pane', label: 'Logs', content: logs ?? noLogs },
      ...(nodeChanges.length === 0 ? [] : [{ id: 'roles-pane', label, content: roleChanges(timeline) }]),
    ]),
  };
}

function nodeTable({ nodes, nodeChanges, faults }: Timeline, { headlineNodes, spans, logs }: Nodes): Part {
  const opsByNode = groupBy(spans ?? [], ({ node }) => node);
  const outcomes = spans === undefined ? [] : (['ok', 'refused', 'fail', 'info'] as const);
  const states = hasRoles({ nodeChanges }) ? ['Last role', 'Primary in'] : nodeChanges.length > 0 ? ['Last state'] : [];
  const rows = nodes.map((id) => {
    const changes = nodeChanges.filter(({ node }) => node === id);
    const primaryTerms = new Set(changes.filter(({ primary }) => primary).map(({ term }) => term));
    const hits = groupBy(
      faults.filter((fault) => fault.nodes.includes(id)),
      ({ f }) => f,
    );
    const hasLog = logs?.lines.some(({ node }) => node === id) === true;
    return [
      markup`${displayText(id)}${headlineNodes.includes(id) ? markup` <span class="count wrong">in the headline</span>` : null}`,
      ...[
        displayText(changes.at(-1)?.role ?? ''),
        primaryTerms.size === 0 ? '' : plural(primaryTerms.size, 'term'),
      ].slice(0, states.length),
      [...hits].map(([f, { length }]) => `${length} × ${displayText(f)}`).join(', '),
      hasLog ? markup`<a href="#node-logs?node=${encodeURIComponent(id)}">log</a>` : '',
      ...outcomes.map((outcome) => displayCount(opsByNode.get(id)?.filter(({ type }) => type === outcome).length ?? 0)),
    ];
  });
  const head = ['Node', ...states, 'Faults on the node', 'Log'];
  const counts = outcomes.map((outcome) => `Ops ${outcome}`);
  return section('node-list', 'Nodes', table('Nodes', [...head, ...counts], rows, head.length));
}

function roleChanges(timeline: Timeline): Part {
  const { nodeChanges } = timeline;
  const [title, hasTerms] = [titleOfChanges(timeline), hasRoles(timeline)];
  const rows = nodeChanges
    .slice(0, changesMax)
    .map(({ time, node, role, term }) => [
      timelineLink(displayTime(time), time),
      displayText(node),
      displayText(role),
      ...(hasTerms ? [term] : []),
    ]);
  return section(
    'role-changes',
    title,
    table(title, ['Time', 'Node', ...(hasTerms ? ['New role', 'Term'] : ['New state'])], rows),
    truncationHint(rows.length, nodeChanges.length),
  );
}
