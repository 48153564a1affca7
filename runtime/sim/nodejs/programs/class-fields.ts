/** A Babel plugin for the class fields and decorators that jiti translates differently from TypeScript's compiler. */
import type { Untyped } from '../../machine/running.ts';

interface Options {
  /** The value of `useDefineForClassFields`. */
  readonly isDefining: boolean;
  /** The `compilerOptions`. They are absent if jiti is the program's real compiler, and then nothing is refused. */
  readonly options?: Untyped;
  refuse(feature: string): void;
}

export function classFields({ types, template }: Untyped, { isDefining, options, refuse }: Options): object {
  /** jiti always emits metadata, but cannot derive the right types for it. */
  function Decorator(path: Untyped): void {
    if (options === undefined) return;
    if (path.node.expression.left?.arguments?.[0]?.value?.startsWith?.('design:')) path.remove();
    else if (!options.experimentalDecorators) refuse('standard decorators');
    else if (options.emitDecoratorMetadata) refuse('decorators with emitDecoratorMetadata');
  }

  /** Assigns a field instead of defining it, so that an inherited setter runs. A private field keeps its place. */
  function assign({ node, scope }: Untyped): unknown {
    const field = types.memberExpression(
      types.thisExpression(),
      node.key,
      node.computed || !types.isIdentifier(node.key),
    );
    const name = types.privateName(scope.generateUidIdentifier('field'));
    return types.classPrivateProperty(name, types.assignmentExpression('=', field, node.value), null, node.static);
  }

  /** Applies the `experimentalDecorators` of a field in a static block, which runs before those of the class. */
  function decorate(field: Untyped): void {
    const { decorators, key, computed } = field.node;
    const calls = types.arrayExpression(decorators.map(({ expression }: Untyped) => expression));
    const name = computed || !types.isIdentifier(key) ? types.cloneNode(key) : types.stringLiteral(key.name);
    const target = template.expression.ast(field.node.static ? 'this' : 'this.prototype');
    const statement = template.statement.ast`((calls, target, name) => {
      const descriptor = calls.reduceRight((last, call) => call(target, name, last) || last, undefined);
      if (descriptor) Object.defineProperty(target, name, descriptor);
    })(${calls}, ${target}, ${name})`;
    field.node.decorators = null;
    field.insertAfter(types.staticBlock([statement]));
  }

  /**
   * A field may use a parameter property only without `useDefineForClassFields`. In that case, the constructor assigns
   * the fields after the parameter properties.
   */
  function assignLate(members: Untyped[]): void {
    const init = members.find(({ node }) => node.kind === 'constructor' && node.body)?.node;
    const properties = (init?.params ?? [])
      .filter((each: unknown) => types.isTSParameterProperty(each))
      .map(({ parameter }: Untyped) => (parameter.left ?? parameter).name);
    const fields = members.filter((each) => each.isClassProperty() && !each.node.static && each.node.value);
    let isNeeded = false;
    for (const { node } of fields) {
      types.traverseFast(node.value, ({ object, property }: Untyped) => {
        isNeeded ||= types.isThisExpression(object) && properties.includes(property.name);
      });
    }
    if (!isNeeded) return;
    const assignments = fields.map(({ node }) => {
      const { key, computed, value } = node;
      node.value = null;
      const field = types.memberExpression(types.thisExpression(), key, computed || !types.isIdentifier(key));
      return types.expressionStatement(types.assignmentExpression('=', field, value));
    });
    const { body } = init.body;
    body.splice(body.findIndex(({ expression }: Untyped) => types.isSuper(expression?.callee)) + 1, 0, ...assignments);
  }

  function ClassBody(path: Untyped): void {
    assignLate(path.get('body'));
    for (const field of path.get('body').filter((each: Untyped) => each.isClassProperty())) {
      if (field.node.decorators?.length) decorate(field);
      if (!isDefining && !field.node.value) field.remove();
      else if (!isDefining && options !== undefined) field.replaceWith(assign(field));
    }
  }

  // The other plugins would otherwise reach each class first.
  const Program = (program: Untyped): void => {
    program.traverse({ Decorator });
    program.traverse({ ClassBody });
  };
  return { visitor: { Program } };
}
