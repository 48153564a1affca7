/**
 * A SAT solver with conflict-driven clause learning (Marques-Silva and Sakallah 1999; Eén and Sörensson 2003).
 * Variables are called choices. The literal `2 * choice` is the likely polarity, and `2 * choice + 1` is its negation.
 */

/** The number of conflicts between restarts. A restart reorders the variables by activity. */
const restartAfter = 200;

/** The work that is charged for a conflict, and for each literal or clause that its analysis meets. */
const conflictCost = 500;
const literalCost = 10;

const NO_CLAUSE = -1;

export class Clauses {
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
  private failed = NO_CLAUSE;

  get choices(): number {
    return this.value.length;
  }

  /** Adds a variable. Variables with a greater weight are decided first. */
  choice(weight: number): number {
    this.watchers.push([], []);
    this.level.push(0);
    this.reason.push(NO_CLAUSE);
    this.weight.push(weight);
    return this.value.push(0) - 1;
  }

  /** Whether the solution gives a variable its likely polarity. */
  isLikely(choice: number): boolean {
    return this.value[choice] !== -1;
  }

  /** Adds a clause and returns its id. */
  add(literals: readonly number[]): number {
    this.backTo(0);
    return this.append([...new Set(literals)], undefined);
  }

  private append(literals: number[], parents: readonly number[] | undefined): number {
    const number = this.clauses.push(literals) - 1;
    this.parents.push(parents);
    // Prefer to watch true or unassigned literals, and then those that backtracking unassigns first.
    literals.sort((a, b) => this.holds(b) - this.holds(a) || this.level[b >> 1]! - this.level[a >> 1]!);
    for (const literal of literals.slice(0, 2)) this.watchers[literal]!.push(number);
    if (literals.length === 0 || this.holds(literals[0]!) < 0) this.failed = number;
    else if ((literals.length === 1 || this.holds(literals[1]!) < 0) && this.holds(literals[0]!) === 0) {
      this.assign(literals[0]!, number);
    }
    return number;
  }

  /** Returns 1 if the literal is true, -1 if it is false, and 0 if it is unassigned. */
  private holds(literal: number): number {
    const value = this.value[literal >> 1]!;
    return (literal & 1) === 0 ? value : -value;
  }

  private assign(literal: number, reason: number): void {
    const choice = literal >> 1;
    this.value[choice] = (literal & 1) === 0 ? 1 : -1;
    this.level[choice] = this.levels.length;
    this.reason[choice] = reason;
    this.trail.push(literal);
  }

  private backTo(level: number): void {
    if (this.levels.length <= level) return;
    const length = this.levels[level]!;
    while (this.trail.length > length) this.value[this.trail.pop()! >> 1] = 0;
    this.levels.length = level;
    this.propagated = Math.min(this.propagated, length);
  }

  /** Returns whether the clauses are satisfiable, or undefined if that takes more than `budget` of new work. */
  solve(budget: number): boolean | undefined {
    if (this.failed !== NO_CLAUSE) return false;
    const last = this.work + budget;
    this.restart();
    for (let at = 0, since = 0; ; ) {
      const conflict = this.propagate();
      if (conflict !== NO_CLAUSE) {
        this.backTo(this.clauses[conflict]!.reduce((level, one) => Math.max(level, this.level[one >> 1]!), 0));
        if (this.levels.length === 0) {
          this.failed = conflict;
          return false;
        }
        this.work += at;
        if (this.work >= last) return undefined;
        this.learn(conflict);
        at = 0;
        if (++since < restartAfter) continue;
        since = 0;
        this.restart();
        continue;
      }
      while (at < this.order.length && this.value[this.order[at]!] !== 0) at++;
      if (at === this.order.length) return true;
      this.levels.push(this.trail.length);
      this.assign(this.order[at]! * 2, NO_CLAUSE);
    }
  }

  private restart(): void {
    this.backTo(0);
    const { weight } = this;
    this.order = weight.map((_, choice) => choice).sort((a, b) => weight[b]! - weight[a]! || a - b);
  }

  /** Runs unit propagation. Returns the conflicting clause, or NO_CLAUSE. */
  private propagate(): number {
    while (this.propagated < this.trail.length) {
      const wrong = this.trail[this.propagated++]! ^ 1;
      const watching = this.watchers[wrong]!;
      this.work += watching.length;
      let kept = 0;
      for (let i = 0; i < watching.length; i++) {
        const number = watching[i]!;
        const clause = this.clauses[number]!;
        if (clause[0] === wrong) [clause[0], clause[1]] = [clause[1]!, wrong];
        const other = clause.length === 1 ? wrong : clause[0]!;
        if (clause.length > 1 && this.holds(other) > 0) {
          watching[kept++] = number;
          continue;
        }
        let next = 2;
        while (next < clause.length && this.holds(clause[next]!) < 0) next++;
        if (next < clause.length) {
          [clause[1], clause[next]] = [clause[next]!, wrong];
          this.watchers[clause[1]!]!.push(number);
          continue;
        }
        watching[kept++] = number;
        if (clause.length > 1 && this.holds(other) === 0) {
          this.assign(other, number);
          continue;
        }
        while (++i < watching.length) watching[kept++] = watching[i]!;
        watching.length = kept;
        return number;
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
    let open = 0;
    let clause = conflict;
    let at = this.trail.length - 1;
    let literal = -1;
    for (;;) {
      parents.push(clause);
      for (const one of this.clauses[clause]!) {
        const choice = one >> 1;
        if (one === literal || seen.has(choice)) continue;
        seen.add(choice);
        this.weight[choice]! += this.bump;
        if (this.level[choice] === 0) {
          if (this.reason[choice] !== NO_CLAUSE) parents.push(this.reason[choice]!);
        } else if (this.level[choice] === this.levels.length) open++;
        else rest.push(one);
      }
      while (!seen.has(this.trail[at]! >> 1)) at--;
      literal = this.trail[at--]!;
      if (--open === 0) break;
      clause = this.reason[literal >> 1]!;
    }
    this.work += conflictCost + literalCost * (seen.size + parents.length);
    this.bump *= 1.05;
    if (this.bump > 1e100) {
      this.bump *= 1e-100;
      this.weight.forEach((weight, choice) => {
        this.weight[choice] = weight * 1e-100;
      });
    }
    this.backTo(rest.reduce((level, one) => Math.max(level, this.level[one >> 1]!), 0));
    this.append([literal ^ 1, ...rest], parents);
  }

  /** Returns an unsatisfiable subset of the original clauses. Call it only after `solve` has returned false. */
  core(): readonly number[] {
    const core: number[] = [];
    const found = new Set([this.failed]);
    for (const number of found) {
      const parents = this.parents[number];
      if (parents === undefined) core.push(number);
      for (const parent of parents ?? []) found.add(parent);
      for (const literal of this.clauses[number]!) {
        const reason = this.reason[literal >> 1]!;
        if (this.value[literal >> 1] !== 0 && this.level[literal >> 1] === 0 && reason !== NO_CLAUSE) found.add(reason);
      }
    }
    return core;
  }
}
