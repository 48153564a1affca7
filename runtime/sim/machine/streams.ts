/** Receives the output and the exit of a program. */
export interface Streams {
  /** Receives what the program writes to stdout (1) and stderr (2). It is called as the program. */
  output(fd: 1 | 2, bytes: Buffer): void;
  /** Called as the harness, once. The code is 128 plus the signal's number if a signal ended the program. */
  exited(code: number): void;
}
