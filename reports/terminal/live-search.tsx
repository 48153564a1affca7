/** The live terminal view of any search. Import it lazily, like live.tsx. */
import { Box, Text } from 'ink';
import { displayText } from '../../history/display.ts';
import { liveDisplay, progressBar, Row } from './live.tsx';
import type { Display } from './progress.ts';

export interface SearchFrame {
  /** `done` is a fraction from 0 to 1, and `text` follows the bar. */
  readonly bar: { readonly label: string; readonly done: number; readonly width: number; readonly text: string };
  /** The texts below the bar, by their labels. */
  readonly rows: Readonly<Record<string, string>>;
  /** One line for each. */
  readonly findings?: readonly string[];
}

function SearchView({ bar, rows, findings = [] }: SearchFrame) {
  return (
    <Box flexDirection="column">
      <Row label={bar.label}>
        <Text color="cyan">{progressBar(bar.done, Math.max(4, bar.width))}</Text>
        <Text> {bar.text}</Text>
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

export const startLiveSearch = <Snapshot,>(
  stream: NodeJS.WriteStream,
  frameOf: (snapshot: Snapshot, columns: number) => SearchFrame,
): Display<Snapshot> =>
  liveDisplay(stream, 'starting …', (snapshot: Snapshot, columns) => <SearchView {...frameOf(snapshot, columns)} />);
