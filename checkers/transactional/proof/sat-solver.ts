/**
 * A SAT solver with conflict-driven clause learning (Marques-Silva and Sakallah 1999; Eén and Sörensson 2003).
 * The literal `2 * variable` is the likely polarity, and `2 * variable + 1` is its negation.
 */

/** The number of conflicts between restarts. A restart reorders the variables by activity. */
const conflictsPerRestart = 200;

/** The work that is charged for a conflict, and for each literal or clause that its analysis meets. */
const conflictCost = 500;
const literalCost = 10;

const NO_CLAUSE = -1;

export class SatSolver {
  /** The total number of clauses and variables visited, and the cost of the clauses learned. */
  work = 0;
  private readonly clauses: number[][] = [];
  /** For each learned clause, the clauses from which it was derived. */
  private readonly parents: (readonly number[] | undefined)[] = [];
  private readonly watchers: number[][] = [];
  /** Each variable's assignment: 0 for unassigned, 1 for the likely polarity, and -1 for the other. */
  private readonly value: number[] = [];
  private readonly level: number[] = [];
  private readonly reason: number[] = [];
  private readonly weight: number[] = [];
  private readonly trail: number[] = [];
  private readonly levels: number[] = [];
  private propagated = 0;
  private order: number[] = [];
  private bump = 1;
  private conflictClause = NO_CLAUSE;

  /** Adds a variable. Variables with a greater weight are decided first. */
  addVariable(weight: number): number {
    this.watchers.push([], []);
    this.level.push(0);
    this.reason.push(NO_CLAUSE);
    this.weight.push(weight);
    return this.value.push(0) - 1;
  }

  /** Whether the solution gives a variable its likely polarity. */
  isLikely(variable: number): boolean {
    return this.value[variable] !== -1;
  }

  /** Adds a clause and returns its id. */
  add(literals: readonly number[]): number {
    this.backtrackTo(0);
    return this.append([...new Set(literals)], undefined);
  }

  private append(literals: number[], parents: readonly number[] | undefined): number {
    const clauseId = this.clauses.push(literals) - 1;
    this.parents.push(parents);
    // Prefer to watch true or unassigned literals, and then those that backtracking unassigns first.
    literals.sort((a, b) => this.valueOf(b) - this.valueOf(a) || this.level[b >> 1]! - this.level[a >> 1]!);
    for (const literal of literals.slice(0, 2)) this.watchers[literal]!.push(clauseId);
    if (literals.length === 0 || this.valueOf(literals[0]!) < 0) this.conflictClause = clauseId;
    else if ((literals.length === 1 || this.valueOf(literals[1]!) < 0) && this.valueOf(literals[0]!) === 0) {
      this.assign(literals[0]!, clauseId);
    }
    return clauseId;
  }

  /** Returns 1 if the literal is true, -1 if it is false, and 0 if it is unassigned. */
  private valueOf(literal: number): number {
    const value = this.value[literal >> 1]!;
    return (literal & 1) === 0 ? value : -value;
  }

  private assign(literal: number, reason: number): void {
    const variable = literal >> 1;
    this.value[variable] = (literal & 1) === 0 ? 1 : -1;
    this.level[variable] = this.levels.length;
    this.reason[variable] = reason;
    this.trail.push(literal);
  }

  private backtrackTo(level: number): void {
    if (this.levels.length <= level) return;
    const length = this.levels[level]!;
    while (this.trail.length > length) this.value[this.trail.pop()! >> 1] = 0;
    this.levels.length = level;
    this.propagated = Math.min(this.propagated, length);
  }

  /** Returns whether the clauses are satisfiable, or undefined if that takes more than `budget` of new work. */
  solve(budget: number): boolean | undefined {
    if (this.conflictClause !== NO_CLAUSE) return false;
    const workMax = this.work + budget;
    this.restart();
    for (let cursor = 0, conflictsSinceRestart = 0; ; ) {
      const conflict = this.propagate();
      if (conflict !== NO_CLAUSE) {
        this.backtrackTo(this.clauses[conflict]!.reduce((level, one) => Math.max(level, this.level[one >> 1]!), 0));
        if (this.levels.length === 0) {
          this.conflictClause = conflict;
          return false;
        }
        this.work += cursor;
        if (this.work >= workMax) return undefined;
        this.learn(conflict);
        cursor = 0;
        if (++conflictsSinceRestart < conflictsPerRestart) continue;
        conflictsSinceRestart = 0;
        this.restart();
        continue;
      }
      while (cursor < this.order.length && this.value[this.order[cursor]!] !== 0) cursor++;
      if (cursor === this.order.length) return true;
      this.levels.push(this.trail.length);
      this.assign(this.order[cursor]! * 2, NO_CLAUSE);
    }
  }

  private restart(): void {
    this.backtrackTo(0);
    const { weight } = this;
    this.order = weight.map((_, variable) => variable).sort((a, b) => weight[b]! - weight[a]! || a - b);
  }

  /** Runs unit propagation. Returns the conflicting clause, or NO_CLAUSE. */
  private propagate(): number {
    while (this.propagated < this.trail.length) {
      const falsified = this.trail[this.propagated++]! ^ 1;
      const watching = this.watchers[falsified]!;
      this.work += watching.length;
      let kept = 0;
      for (let i = 0; i < watching.length; i++) {
        const clauseId = watching[i]!;
        const clause = this.clauses[clauseId]!;
        if (clause[0] === falsified) [clause[0], clause[1]] = [clause[1]!, falsified];
        const other = clause.length === 1 ? falsified : clause[0]!;
        if (clause.length > 1 && this.valueOf(other) > 0) {
          watching[kept++] = clauseId;
          continue;
        }
        let next = 2;
        while (next < clause.length && this.valueOf(clause[next]!) < 0) next++;
        if (next < clause.length) {
          [clause[1], clause[next]] = [clause[next]!, falsified];
          this.watchers[clause[1]!]!.push(clauseId);
          continue;
        }
        watching[kept++] = clauseId;
        if (clause.length > 1 && this.valueOf(other) === 0) {
          this.assign(other, clauseId);
          continue;
        }
        while (++i < watching.length) watching[kept++] = watching[i]!;
        watching.length = kept;
        return clauseId;
      }
      watching.length = kept;
    }
    return NO_CLAUSE;
  }

  /** Learns the first-UIP clause of a conflict and backjumps to the level at which it becomes unit. */
  private learn(conflict: number): void {
    const seen = new Set<number>();
    const parents: number[] = [];
    const rest: number[] = [];
    let unresolved = 0;
    let clause = conflict;
    let cursor = this.trail.length - 1;
    let literal = -1;
    for (;;) {
      parents.push(clause);
      for (const one of this.clauses[clause]!) {
        const variable = one >> 1;
        if (one === literal || seen.has(variable)) continue;
        seen.add(variable);
        this.weight[variable]! += this.bump;
        if (this.level[variable] === 0) {
          if (this.reason[variable] !== NO_CLAUSE) parents.push(this.reason[variable]!);
        } else if (this.level[variable] === this.levels.length) unresolved++;
        else rest.push(one);
      }
      while (!seen.has(this.trail[cursor]! >> 1)) cursor--;
      literal = this.trail[cursor--]!;
      if (--unresolved === 0) break;
      clause = this.reason[literal >> 1]!;
    }
    this.work += conflictCost + literalCost * (seen.size + parents.length);
    this.bump *= 1.05;
    if (this.bump > 1e100) {
      this.bump *= 1e-100;
      this.weight.forEach((weight, variable) => {
        this.weight[variable] = weight * 1e-100;
      });
    }
    this.backtrackTo(rest.reduce((level, one) => Math.max(level, this.level[one >> 1]!), 0));
    this.append([literal ^ 1, ...rest], parents);
  }

  /** Returns an unsatisfiable subset of the original clauses. Call it only after `solve` has returned false. */
  core(): readonly number[] {
    const core: number[] = [];
    const visited = new Set([this.conflictClause]);
    for (const clauseId of visited) {
      const parents = this.parents[clauseId];
      if (parents === undefined) core.push(clauseId);
      for (const parent of parents ?? []) visited.add(parent);
      for (const literal of this.clauses[clauseId]!) {
        const reason = this.reason[literal >> 1]!;
        if (this.value[literal >> 1] !== 0 && this.level[literal >> 1] === 0 && reason !== NO_CLAUSE)
          visited.add(reason);
      }
    }
    return core;
  }
}
