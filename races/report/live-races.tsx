/** The live terminal view of `ftest races`. Import it lazily, like live.tsx. */
import { Box, Text } from 'ink';
import { liveDisplay, progressBar, Row } from '../../reports/terminal/live.tsx';
import type { Display } from '../../reports/terminal/progress.ts';
import { describeProgress, describeTime, type RacesSnapshot } from './races-progress.ts';

function RacesView({ snapshot, columns }: { readonly snapshot: RacesSnapshot; readonly columns: number }) {
  const { counts } = snapshot;
  const started = counts?.pairs ? 1 - counts.pairsLeftOut / counts.pairs : 0;
  const done = counts?.orders ? (started * counts.orders) / (counts.orders + counts.ordersLeftOut) : 0;
  const bar = progressBar(done, Math.max(4, Math.min(50, columns - 42)));
  return (
    <Box flexDirection="column">
      <Row label="search">
        <Text color="cyan">{bar}</Text>
        <Text>{` ${describeTime(snapshot)}`}</Text>
      </Row>
      <Row label="progress">
        <Text>{describeProgress(snapshot)}</Text>
      </Row>
    </Box>
  );
}

export const startLiveRaces = (stream: NodeJS.WriteStream): Display<RacesSnapshot> =>
  liveDisplay(stream, 'starting …', (snapshot: RacesSnapshot, columns) => (
    <RacesView snapshot={snapshot} columns={columns} />
  ));
