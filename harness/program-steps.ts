/** A request between two simulated programs, such as a SQL statement. Times are nanoseconds since the load began. @internal */
export interface ProgramStep {
  readonly from: string;
  readonly to: string;
  /** Identifies the connection, which for PostgreSQL is the session. */
  readonly connection: number;
  readonly sentNs: number;
  /** The user's own text, which is neither escaped nor masked. */
  readonly request: string;
  /** The line of the user's code that sent the request, if that is known. */
  readonly site: string | undefined;
  /** Absent if the server never answered. */
  readonly response?: { readonly text: string; readonly sentNs: number; readonly hasArrived: boolean };
}
