/** The live terminal view of `ftest explore`. Import it lazily, like live.tsx. */
import { Box, Text } from 'ink';
import { displayText } from '../../history/display.ts';
import { liveDisplay, progressBar, Row } from './live.tsx';
import {
  describeCoverageFeatures,
  describeFaultKinds,
  describeRuns,
  describeSpeed,
  type SearchDisplay,
  type SearchSnapshot,
} from './search-progress.ts';

function SearchView({ snapshot, columns }: { readonly snapshot: SearchSnapshot; readonly columns: number }) {
  const { done, elapsedMs, unreached, findings } = snapshot;
  const coverage = [
    ...(snapshot.activity ? [] : [describeCoverageFeatures(snapshot)]),
    ...(unreached.length === 0 ? [] : [`not yet reached: ${unreached.join(', ')}`]),
  ];
  const rows = {
    progress: describeRuns(snapshot),
    speed: describeSpeed(snapshot),
    faults: describeFaultKinds(snapshot) || 'none',
    ...(coverage.length > 0 && { coverage: coverage.join('; ') }),
    ...(findings.length === 0 ? { found: 'no violations yet' } : {}),
  };
  return (
    <Box flexDirection="column">
      <Row label="time">
        <Text color="cyan">{progressBar(done, Math.max(4, Math.min(60, columns - 20)))}</Text>
        <Text> {Math.round(elapsedMs / 1000)} s</Text>
      </Row>
      {Object.entries(rows).map(([name, text]) => (
        <Row key={name} label={name}>
          <Text>{displayText(text)}</Text>
        </Row>
      ))}
      {findings.map((finding) => (
        <Row key={finding} label="found">
          <Text color="red" wrap="truncate-end">
            {displayText(finding)}
          </Text>
        </Row>
      ))}
    </Box>
  );
}

export const startLiveSearch = (stream: NodeJS.WriteStream): SearchDisplay =>
  liveDisplay(stream, 'starting …', (snapshot: SearchSnapshot, columns) => (
    <SearchView snapshot={snapshot} columns={columns} />
  ));
