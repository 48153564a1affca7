/** The facts about one family of databases that shared code needs. A family has one protocol. */
export interface DatabaseDescriptor<Definition extends { readonly kind: string }> {
  /** The family's name in messages. */
  readonly title: string;
  /** The product that each `kind` stands for. Its version starts with this name. */
  readonly products: Readonly<Partial<Record<Definition['kind'], string>>>;
  readonly schemes: readonly string[];
  readonly port: number;
  readonly isSql: boolean;
  /** Set if PostgreSQL's parser accepts some of its statements with another meaning. */
  readonly needsSqlTranslation?: true;
  /** The schemas that hold the server's own tables. */
  readonly systemSchemas: readonly string[];
  /** Whether concurrent requests of an application usually share one connection. */
  readonly sharesConnections: boolean;
  /** Set if no isolation level or storage engine lets a read see the writes of an open transaction. */
  readonly hidesUncommittedWrites?: true;
  /** Set if the server never writes most of the files in its data folder, and tolerates `supervisor/deferred-copies.c`. */
  readonly hasUnusedFiles?: true;
  /** Set if it keeps reading /proc/self/stat for its statistics, and works without that file. */
  readonly pollsOwnStat?: true;
  /** The variable in which a test command gets its URL. */
  readonly urlVariable: string;
  /** The name that `init` gives it in a target's `databases`. */
  readonly usualName: string;
  /** The server that Debian has for it. */
  readonly debianServer: { readonly name: string; readonly debianPackage: string };
  /** Returns the application's URL, given `host:port`. */
  urlOf(database: Definition, address: string): string;
  /** Absent if the application's URL has all privileges. */
  superuserUrlOf?(address: string): string;
  /** The conventions of its official images. */
  readonly container: {
    /** The names of the server's program. */
    readonly programs: readonly string[];
    /** Returns undefined if the server is not one that holds an application's data, as a replica is not. */
    recognize(server: ServerContainer): RecognizedServer<Definition['kind']> | undefined;
    /** Returns the URL with the most privileges, given `host:port`. */
    urlOf(server: ServerContainer, address: string): string;
  };
}

/** The configuration of a container that runs a database. */
export interface ServerContainer {
  /** Returns a variable unless it is empty, or else the content of the file in the variable with the suffix `_FILE`. */
  variable(name: string): string | undefined;
  /** Returns an option from the command, or from a configuration file that the command names. */
  setting(name: string): string | undefined;
}

interface RecognizedServer<Kind> {
  readonly kind: Kind;
  /** Undefined for the usual port. */
  readonly port: string | undefined;
  /** The variables to change, so that ftest can log in. */
  readonly environment?: Readonly<Record<string, string>>;
  /** The options that make the server faster in the simulator. */
  readonly arguments?: readonly string[];
  /** The options that are added in short runs that never crash the database. */
  readonly disposableArguments?: readonly string[];
}
