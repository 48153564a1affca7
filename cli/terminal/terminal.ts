/** Where texts for people go. */
import { type Terminal, terminalOf } from '../../reports/terminal/summary-writer.ts';

/** What stdout can show. */
export const terminal = (): Terminal =>
  terminalOf({ isTTY: process.stdout.isTTY, columns: process.stdout.columns || 100 }, process.env);

/** For texts that others show. */
export const plainTerminal: Terminal = { colours: false, columns: 100 };

/** Whether somebody sits before it, for whom a view may be drawn again and again. */
export const isWatched = (): boolean =>
  process.stderr.isTTY === true && process.stdout.isTTY === true && !process.env.CI;
