/** The live terminal view of a run. Import it lazily, because ink takes 280 ms to load. */
import { Box, render, Static, Text } from 'ink';
import type { ReactNode } from 'react';
import { describeNemeses, type TestSpec } from '../../harness/spec/spec.ts';
import { displayCount, displayText } from '../../history/display.ts';
import {
  type Display,
  isLoadOver,
  type NodeState,
  type ProgressSnapshot,
  scenarioLine,
  startingLine,
} from './progress.ts';

const sparks = '▁▂▃▄▅▆▇█';
const redrawEveryMs = 50;

/** Labels for the phases after the faults. They must fit the ten-column label. */
const phaseLabels: Readonly<Record<string, string>> = {
  recovery: 'recovery',
  'final-reads': 'reading',
  settling: 'settling',
  heal: 'healing',
};

/** Renders the last `width` values as bars, scaled so that the largest is full height. */
export function sparkline(values: readonly number[], width: number): string {
  const visible = values.slice(-Math.max(0, width));
  const highest = Math.max(1, ...visible);
  return visible.map((value) => sparks[Math.min(7, Math.floor((value / highest) * 7.999))]).join('');
}

/** @param done A fraction from 0 to 1. */
export function progressBar(done: number, width: number): string {
  const full = Math.round(Math.min(1, Math.max(0, done)) * width);
  return '━'.repeat(full) + '─'.repeat(width - full);
}

const seconds = (ms: number): string => (ms / 1000).toFixed(1);

/** A labeled row. It is omitted if it has no content. */
export const Row = ({ label, children }: { readonly label: string; readonly children: ReactNode }) =>
  children ? (
    <Box>
      <Box width={10} flexShrink={0}>
        <Text dimColor>{label}</Text>
      </Box>
      {children}
    </Box>
  ) : null;

function Outcomes({ counts }: { readonly counts: ProgressSnapshot['counts'] }) {
  return (
    <Text>
      <Text color="green">{displayCount(counts.ok)} ok</Text>
      {'  '}
      {counts.refused === 0 ? null : (
        <Text>
          {displayCount(counts.refused)} refused{'  '}
        </Text>
      )}
      <Text color="magenta">{displayCount(counts.fail)} fail</Text>
      {'  '}
      <Text color="yellow">{displayCount(counts.info)} info</Text>
      {'  '}
      <Text dimColor>{displayCount(counts.pending)} pending</Text>
    </Text>
  );
}

function Nodes({ nodes }: { readonly nodes: readonly NodeState[] }) {
  return (
    <Box flexWrap="wrap" columnGap={3}>
      {nodes.map(({ node, role, term, primary }) => (
        <Text key={node} bold={primary} dimColor={role === 'down' || role === 'paused'}>
          {primary ? '★ ' : ''}
          {node} {role}
          {term > 0 ? ` ${term}` : ''}
        </Text>
      ))}
    </Box>
  );
}

export function LiveView({
  snapshot,
  spec,
  columns,
}: {
  readonly snapshot: ProgressSnapshot;
  readonly spec: TestSpec;
  readonly columns: number;
}) {
  const { simulatedMs, counts, activeFaults, phase, throughputPerSecond, nodes, cuts, upcoming, violation, waiting } =
    snapshot;
  if (snapshot.startingMs !== undefined) return <Text dimColor>{startingLine(snapshot)}</Text>;
  if (spec.isScenario)
    return (
      <Box flexDirection="column">
        <Text>{scenarioLine(snapshot)}</Text>
        <Row label="nodes">{nodes && <Nodes nodes={nodes} />}</Row>
      </Box>
    );
  const width = Math.max(4, Math.min(60, columns - 32));
  const rate = throughputPerSecond.at(-1) ?? 0;
  return (
    <Box flexDirection="column">
      <Text bold>
        {spec.target} · {spec.workload} · {displayText(describeNemeses(spec))} · seed {spec.seed}
      </Text>
      <Row label="time">
        <Text color="cyan">{progressBar(simulatedMs / spec.timeLimitMs, width)}</Text>
        <Text>
          {' '}
          {isLoadOver(snapshot, spec) ? 'load done' : `${seconds(simulatedMs)} / ${seconds(spec.timeLimitMs)} s`}
        </Text>
      </Row>
      <Row label="ops">
        <Outcomes counts={counts} />
      </Row>
      <Row label="ok/s">
        <Text color="green">{sparkline(throughputPerSecond, width)}</Text>
        <Text> {displayCount(rate)}</Text>
      </Row>
      <Row label={phaseLabels[phase ?? ''] ?? 'faults'}>
        <Text color={activeFaults.length === 0 ? 'green' : 'red'}>
          {[waiting ?? [], activeFaults].flat().join(', ') || 'no active faults'}
        </Text>
      </Row>
      <Row label="nodes">{nodes && <Nodes nodes={nodes} />}</Row>
      <Row label="partition">{cuts.length > 0 && <Text>{cuts.map(displayText).join('; ')}</Text>}</Row>
      <Row label="upcoming">
        {upcoming.length > 0 && <Text dimColor>{upcoming.slice(0, 3).map(displayText).join('; ')}</Text>}
      </Row>
      <Row label="INVALID">
        {violation && (
          <Text color="red" bold>
            {displayText(violation)}
          </Text>
        )}
      </Row>
    </Box>
  );
}

export const startLive = (stream: NodeJS.WriteStream, spec: TestSpec): Display =>
  liveDisplay(stream, `starting ${spec.target} …`, (snapshot: ProgressSnapshot, columns) => (
    <LiveView snapshot={snapshot} spec={spec} columns={columns} />
  ));

/** Redraws `view` on the stream as snapshots arrive, and erases it when stopped. */
export function liveDisplay<Snapshot>(
  stream: NodeJS.WriteStream,
  initialText: string,
  view: (snapshot: Snapshot, columns: number) => ReactNode,
): Display<Snapshot> {
  let lastDrawMs = Number.NEGATIVE_INFINITY;
  let printed: string[] = [];
  let visible: ReactNode = <Text dimColor>{initialText}</Text>;
  // A line that bypassed ink would be erased by the next redraw.
  const frame = (): ReactNode => (
    <>
      <Static items={printed}>{(line, index) => <Text key={index}>{line}</Text>}</Static>
      {visible}
    </>
  );
  const instance = render(frame(), {
    stdout: stream,
    // The command line handles Ctrl-C, so that it can heal the faults and store the run before exiting.
    exitOnCtrlC: false,
    patchConsole: false,
  });
  return {
    update(snapshot) {
      const now = performance.now();
      if (now - lastDrawMs < redrawEveryMs) return;
      lastDrawMs = now;
      visible = view(snapshot, stream.columns ?? 80);
      instance.rerender(frame());
    },
    print(line) {
      printed = [...printed, line];
      instance.rerender(frame());
    },
    stop() {
      // Unmounting redraws the last frame, so make that frame empty.
      visible = null;
      instance.rerender(frame());
      instance.unmount();
    },
  };
}
