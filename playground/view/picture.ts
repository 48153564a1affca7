/** Draws the cluster: nodes on a circle, one lane per direction between each pair, and the in-flight messages. */

import type { Link } from '../../harness/spec/fault.ts';
import { displayText, truncate as shortened } from '../../history/display.ts';
import type { Message } from '../../node-contract/message.ts';
import { svg } from '../../reports/client/elements.ts';
import { type Box, LabelSpace } from '../../reports/client/label-space.ts';
import { describeRequest, describeResponse } from '../../reports/explain/op-text.ts';
import { describeSpan } from '../../reports/explain/spans.ts';
import { hasLink, type InFlightMessage, type NodeView } from '../cluster.ts';
import { spanOf } from '../event-text.ts';
import type { Play } from '../play.ts';
import type { Flight } from '../tape.ts';
import { formatMessage } from './json-summary.ts';

const width = 640;
const height = 500;
const radius = 172;
const nodeRadius = 33;
/** The distance of a lane from the line between the two nodes' centers. */
const laneOffset = 5;
/** The number of characters that fit next to a node. */
const captionMax = 46;
/** With more nodes than this, only blocked links are drawn. */
const lanesMax = 12;

interface Point {
  readonly x: number;
  readonly y: number;
}

/** Returns a node's position on the circle, starting at the top. */
function placeOf(index: number, count: number): Point {
  const angle = (2 * Math.PI * index) / count - Math.PI / 2;
  return { x: width / 2 + radius * Math.cos(angle), y: height / 2 + 6 + radius * Math.sin(angle) };
}

/** Returns the factor by which nodes shrink so that they fit on the circle. */
const scaleOf = (count: number): number => Math.min(1, (0.9 * Math.PI * radius) / count / nodeRadius);

/** Returns a lane's endpoints. Messages keep to the right, so the two directions do not overlap. */
function laneOf(from: Point, to: Point, scale: number): readonly [Point, Point] {
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const [x, y] = [(to.x - from.x) / length, (to.y - from.y) / length];
  const at = (point: Point, along: number): Point => ({
    x: point.x + x * along - y * laneOffset,
    y: point.y + y * along + x * laneOffset,
  });
  return [at(from, nodeRadius * scale + 2), at(to, -nodeRadius * scale - 4)];
}

export function picture(play: Play): SVGSVGElement {
  const { nodes, cut, inFlight } = play.cluster;
  const { nodeIds } = play.tape.test;
  const places = new Map(nodeIds.map((id, i) => [id, placeOf(i, nodeIds.length)]));
  const lane = ({ from, to }: Link): readonly [Point, Point] =>
    laneOf(places.get(from) as Point, places.get(to) as Point, scaleOf(nodeIds.length));
  const links = nodeIds.length > lanesMax ? cut : nodeIds.flatMap((from) => nodeIds.map((to) => ({ from, to })));
  const labels = new LabelSpace();
  const scale = scaleOf(nodeIds.length);
  const nodeShapes = nodes.map((node) =>
    drawNode(node, places.get(node.id) as Point, { isActive: node.id === activeNodeOf(play), scale }, labels),
  );
  // The current event is labeled first, because a label is left out if its place is taken.
  const current = [clientCaption(play, places, labels), drawCurrentMessage(play, lane, labels)];
  return svg(
    'svg',
    { viewBox: `0 0 ${width} ${height}`, class: 'cluster', role: 'img', 'aria-label': summary(play) },
    ...links.filter(({ from, to }) => from !== to).map((link) => drawLane(lane(link), hasLink(cut, link))),
    ...nodeShapes,
    ...oldest(inFlight).map(({ flight, more, ...link }) =>
      drawMessage(flight.message, lane(link), { part: progressOf(flight, play.atNs), more }, labels),
    ),
    ...current,
  );
}

/** The style sheet enlarges the labels on narrow screens, where the whole picture is scaled down. */
const narrow = matchMedia('(max-width: 520px)');

/** Returns the box of a centered label whose baseline is at `y`. */
function boxOf(text: string, x: number, y: number, letterWidth = 7): Box {
  const zoom = narrow.matches ? 1.6 : 1;
  const [textWidth, textHeight] = [text.length * letterWidth * zoom + 4, 15 * zoom];
  const left = Math.max(0, Math.min(width - textWidth, x - textWidth / 2));
  return { x: left, y: y - 0.8 * textHeight, width: textWidth, height: textHeight };
}

const label = (text: string, box: Box, style?: string): SVGElement =>
  svg('text', { x: box.x + box.width / 2, y: box.y + 0.8 * box.height, class: style }, text);

/** Describes the picture for screen readers. */
function summary(play: Play): string {
  const { nodes, cut, inFlight } = play.cluster;
  const each = nodes.map(({ id, condition, status }) =>
    condition === 'running' && status !== undefined
      ? `${id} is ${status.role} in term ${status.term}`
      : `${id} is ${condition}`,
  );
  const links =
    cut.length === 0
      ? 'no blocked links'
      : `blocked links: ${cut.map(({ from, to }) => `${from} to ${to}`).join(', ')}`;
  return `${each.join('; ')}; ${links}; messages in flight: ${inFlight.length}`;
}

const drawLane = ([from, to]: readonly [Point, Point], isBlocked: boolean): SVGElement =>
  svg('line', { x1: from.x, y1: from.y, x2: to.x, y2: to.y, class: isBlocked ? 'lane cut' : 'lane' });

/** Returns the node that the current event belongs to. */
function activeNodeOf({ events, cursor }: Play): string | undefined {
  const event = events[cursor];
  if (event?.is === 'step' || event?.is === 'release') return event.node;
  return event?.is === 'change' ? event.change.node : undefined;
}

function drawNode(
  { id, condition, status }: NodeView,
  { x, y }: Point,
  { isActive, scale }: { readonly isActive: boolean; readonly scale: number },
  labels: LabelSpace,
): SVGElement {
  const isRunning = condition === 'running' && status !== undefined;
  const style = !isRunning
    ? 'stopped'
    : status.primary
      ? 'primary'
      : /candidate/.test(status.role)
        ? 'candidate'
        : 'follower';
  const r = nodeRadius * scale;
  // Crowded nodes show only their names. Their colors and their cards tell the rest.
  const isCrowded = scale < 0.85;
  const role = isRunning && scale === 1 ? status.role : '';
  // The role goes on the side that faces away from the other nodes.
  const roleBox = boxOf(role, x, y < height / 2 - radius / 2 ? y - r - 6 : y + r + (narrow.matches ? 20 : 14));
  const labelBox = role === '' ? undefined : labels.claim(roleBox);
  labels.reserve({ x: x - r, y: y - r, width: 2 * r, height: 2 * r });
  return svg(
    'g',
    { class: `member ${style}${isActive ? ' actor' : ''}` },
    svg('circle', { cx: x, cy: y, r }),
    svg('text', { x, y: isCrowded ? y + 5 : y - 2, class: 'name' }, id),
    isCrowded ? undefined : svg('text', { x, y: y + 14 }, isRunning ? `term ${status.term}` : condition),
    labelBox && label(role, labelBox, 'role'),
  );
}

/** Messages without a due time (any-order mode) can pile up, so the oldest on each lane represents the rest. */
const oldest = (inFlight: readonly InFlightMessage[]): readonly (InFlightMessage & { readonly more: number })[] =>
  inFlight.flatMap((each) => {
    if (Number.isFinite(each.flight.dueNs)) return [{ ...each, more: 0 }];
    const waiting = inFlight.filter(({ from, to }) => from === each.from && to === each.to);
    return waiting[0] === each ? [{ ...each, more: waiting.length - 1 }] : [];
  });

/**
 * Returns how far along its lane to draw a message. It starts a quarter of the way out, clear of the sender's other
 * messages, and stays in the middle if it has no due time.
 */
const progressOf = ({ leftNs, dueNs }: Flight, atNs: number): number =>
  Number.isFinite(dueNs) ? 0.25 + (0.6 * (atNs - leftNs)) / Math.max(1, dueNs - leftNs) : 0.5;

/** Draws the message that the current event delivers or drops. */
function drawCurrentMessage(
  { events, cursor, tape }: Play,
  lane: (link: Link) => readonly [Point, Point],
  labels: LabelSpace,
): SVGElement | undefined {
  const current = events[cursor];
  const isLoss = current?.is === 'loss';
  const event = current?.is === 'step' ? current.event : undefined;
  const message = isLoss ? current.message : event?.type === 'message' ? event.message : undefined;
  if (message === undefined || message.src === message.dest || !tape.test.nodeIds.includes(message.src))
    return undefined;
  const link = { from: message.src, to: message.dest };
  return drawMessage(message, lane(link), isLoss ? { part: 0.85, isLost: true } : { part: 1 }, labels);
}

function drawMessage(
  message: Message,
  [from, to]: readonly [Point, Point],
  { part, isLost = false, more = 0 }: { readonly part: number; readonly isLost?: boolean; readonly more?: number },
  labels: LabelSpace,
): SVGElement {
  const [x, y] = [from.x + (to.x - from.x) * part, from.y + (to.y - from.y) * part];
  const angle = (Math.atan2(to.y - from.y, to.x - from.x) * 180) / Math.PI;
  const text = `${isLost ? '✗ ' : ''}${formatMessage(message.body)}${more === 0 ? '' : ` +${more}`}`;
  const sideOffset = boxOf(text, x, y).width / 2 + 8;
  const offsets = [
    [0, -9],
    [0, 19],
    [sideOffset, 4],
    [-sideOffset, 4],
    [sideOffset, -11],
    [-sideOffset, -11],
    [sideOffset, 19],
    [-sideOffset, 19],
  ] as const;
  const labelBox = labels.claim(...offsets.map(([dx, dy]) => boxOf(text, x + dx, y + dy)));
  return svg(
    'g',
    { class: isLost ? 'message lost' : 'message' },
    svg('path', { d: 'M-7,-5 L6,0 L-7,5 Z', transform: `translate(${x} ${y}) rotate(${angle})` }),
    labelBox && label(text, labelBox),
  );
}

/** Draws the current client request or response next to its node. */
function clientCaption(play: Play, places: ReadonlyMap<string, Point>, labels: LabelSpace): SVGElement | undefined {
  const event = play.events[play.cursor];
  if (event?.is !== 'line' || event.op.node === undefined) return undefined;
  const { op } = event;
  const { x, y } = places.get(op.node as string) as Point;
  const isViolation = play.violation?.at === play.cursor;
  const span = spanOf(op, play.tape);
  const request = `${describeRequest(span)}${op.type === 'invoke' ? '?' : ` ${describeResponse(span)}`}`;
  // A transaction's request alone would fill the caption.
  const words = op.f === 'txn' && op.type === 'ok' ? describeSpan(span) : request;
  const text = `${isViolation ? '✗ ' : ''}${shortened(displayText(words), captionMax)}`;
  const outward = y > height / 2 ? 1 : -1;
  const boxes = [0, 1, 2, 3].map((step) => boxOf(text, x, y + outward * (nodeRadius + 16 + 16 * step) + 4, 8));
  // The edges of the picture are always free.
  const box =
    labels.claim(...boxes.filter((one) => one.y >= 0 && one.y + one.height <= height)) ??
    boxOf(text, x, outward > 0 ? height - 4 : 13, 8);
  return label(text, box, isViolation ? 'speech wrong' : 'speech');
}
