/**
 * Reads the public declarations and their doc comments through the compiler's API. TypeDoc cannot do this, because it
 * does not support TypeScript 7.
 */

import { join, relative } from 'node:path';
import { isIdentifier, type Node } from 'typescript/unstable/ast';
import * as ts from 'typescript/unstable/sync';
import { optionsOf } from '../../engine/options/table.ts';
import { root } from '../bench/measured.ts';

export interface Member {
  readonly name: string;
  /** The member as it is declared, such as `seed?: number`. */
  readonly text: string;
  readonly doc: string;
  /** Whether it derives from the table of options. */
  readonly isOption: boolean;
  /** The name of the interface or class that declares it, if it has one. */
  readonly owner: string | undefined;
}

export interface Declaration {
  readonly name: string;
  /** The source file, relative to the root of the repository. */
  readonly file: string;
  /** The package entry point that exports it, if any. */
  readonly entry: string | undefined;
  readonly doc: string;
  /** Signatures, or the source of a type that has no members. */
  readonly source: string;
  readonly members: readonly Member[];
  /** The project's types that it mentions. */
  readonly references: Declaration[];
}

const entries = {
  ftest: 'index.ts',
  'ftest/vitest': 'vitest.ts',
  'ftest/arbitraries': 'arbitraries/index.ts',
  'ftest/assert': 'assert.ts',
};
const typeFlags = ts.SymbolFlags.Interface | ts.SymbolFlags.TypeAlias | ts.SymbolFlags.Class;
/** TypeFormatFlags.NoTruncation. */
const untruncated = 1;

let cached: readonly Declaration[] | undefined;

/**
 * Returns every export of the package. The types that they mention are reachable through `references`. Types and members
 * that are marked as internal are left out. They stay in the declaration files, so that programs that use them compile.
 */
export function readExports(): readonly Declaration[] {
  if (cached !== undefined) return cached;
  const api = new ts.API({ cwd: root });
  try {
    const config = join(root, 'tsconfig.json');
    cached = exportsOf(api.updateSnapshot({ openProjects: [config] }).getProject(config)!);
    return cached;
  } finally {
    api.close();
  }
}

/** Removes deprecated fields from the text of a type, and the wrapper `Defined`, which exists only for their sake. */
const withoutFormerNames = (text: string): string =>
  text.replace(/ *\/\*\* @deprecated .*\n.*\n/g, '').replace(/\bDefined<(\w+(?:<[^<>]*>)?)>/g, '$1');

function exportsOf({ checker, program }: ts.Project): readonly Declaration[] {
  const resolved = (symbol: ts.Symbol): ts.Symbol =>
    symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol;
  const declarationCache = new Map<ts.Symbol, Declaration>();
  const isOurs = ({ declarations: [first] }: ts.Symbol): boolean => !first?.path.includes('/node_modules/');
  const isInternal = (symbol: ts.Symbol): boolean =>
    symbol.getJsDocTags(checker).some(({ name }) => name === 'internal');
  const isDeprecated = (symbol: ts.Symbol): boolean =>
    symbol.getJsDocTags(checker).some(({ name }) => name === 'deprecated');
  const typeText = (type: ts.Type): string => withoutFormerNames(checker.typeToString(type, undefined, untruncated));
  const nodesOf = (symbol: ts.Symbol): Node[] => symbol.declarations.map((handle) => handle.resolve()!);

  function docOf(symbol: ts.Symbol): string {
    const tags = symbol.getJsDocTags(checker).filter(({ name }) => name === 'deprecated');
    return [symbol.getDocumentationComment(checker), ...tags.map(({ text }) => `Deprecated. ${text}`)].join(' ').trim();
  }

  /** Collects the named types in a declaration, without those in its body. */
  function typesIn(node: Node, found: Set<ts.Symbol>): void {
    const { body, initializer } = node as { body?: Node; initializer?: Node };
    const symbol = isIdentifier(node) && /^[A-Z]/.test(node.text) ? checker.getSymbolAtLocation(node) : undefined;
    if (symbol && resolved(symbol).flags & typeFlags && isOurs(resolved(symbol)) && !isInternal(resolved(symbol)))
      found.add(resolved(symbol));
    node.forEachChild((child) => void (child !== body && child !== initializer && typesIn(child, found)));
  }

  function memberOf(symbol: ts.Symbol): Member {
    const optional = symbol.flags & ts.SymbolFlags.Optional ? '?' : '';
    // The fields that a mapped type derives from the table have no declaration.
    const isOption = symbol.declarations.length === 0 && optionsOf().some(({ field }) => field === symbol.name);
    const [node] = nodesOf(symbol) as { type?: Node; parameters?: unknown; parent?: { name?: { text: string } } }[];
    const declaredType = node?.parameters === undefined ? node?.type?.getText() : undefined;
    const isShort = declaredType !== undefined && !/\n|\['/.test(declaredType);
    const type = isShort ? declaredType : typeText(checker.getTypeOfSymbol(symbol)!);
    const text = `${symbol.name}${optional}: ${optional ? type.replace(/ \| undefined$/, '') : type}`;
    return {
      name: symbol.name,
      text: text.replaceAll('readonly ', ''),
      doc: docOf(symbol),
      isOption,
      owner: node?.parent?.name?.text,
    };
  }

  function declarationOf(symbol: ts.Symbol): Declaration {
    const cached = declarationCache.get(symbol);
    if (cached !== undefined) return cached;
    const nodes = nodesOf(symbol);
    const type = symbol.flags & typeFlags ? checker.getDeclaredTypeOfSymbol(symbol) : undefined;
    const hasMembers =
      type !== undefined && (type.isObjectType() || type.isIntersectionType()) && !checker.isArrayLikeType(type);
    const members = (hasMembers ? checker.getPropertiesOfType(type) : []).filter(
      (member) => isOurs(member) && !isInternal(member) && !isDeprecated(member) && !/^(#|__)/.test(member.name),
    );
    const declaration: Declaration = {
      name: symbol.name,
      file: relative(root, nodes[0]!.getSourceFile().fileName),
      entry: entryOf.get(symbol),
      doc: docOf(symbol),
      source:
        type === undefined
          ? valueText(symbol)
          : members.length > 0
            ? constructorText(symbol)
            : withoutFormerNames(nodes[0]!.getText().replace(/^export /, '')),
      members: members.map(memberOf),
      references: [],
    };
    declarationCache.set(symbol, declaration);
    const found = new Set<ts.Symbol>();
    for (const node of members.length > 0 ? members.flatMap(nodesOf) : nodes) typesIn(node, found);
    found.delete(symbol);
    declaration.references.push(...[...found].map(declarationOf));
    return declaration;
  }

  function constructorText(symbol: ts.Symbol): string {
    const isBuiltByFtest = (node: Node): boolean => /@internal \*\/\s*constructor/.test(node.getText());
    if (!(symbol.flags & ts.SymbolFlags.Class) || nodesOf(symbol).some(isBuiltByFtest)) return '';
    return signaturesOf(symbol, ts.SignatureKind.Construct).join('\n');
  }

  function valueText(symbol: ts.Symbol): string {
    const signatures = signaturesOf(symbol, ts.SignatureKind.Call);
    if (signatures.length > 0) return signatures.join('\n');
    const type = checker.getTypeOfSymbol(symbol)!;
    const text = typeText(type).replaceAll('readonly ', '');
    if (text.length <= 200 || !text.startsWith('{')) return `const ${symbol.name}: ${text}`;
    // A table is shown as its keys and the type of its values.
    const rows = checker.getPropertiesOfType(type);
    const [value, ...others] = new Set(rows.map((row) => typeText(checker.getTypeOfSymbol(row)!)));
    return `const ${symbol.name}: Record<${rows.map(({ name }) => `'${name}'`).join(' | ')}, ${others.length === 0 ? value : 'object'}>`;
  }

  function signaturesOf(symbol: ts.Symbol, kind: ts.SignatureKind): readonly string[] {
    return checker.getSignaturesOfType(checker.getTypeOfSymbol(symbol)!, kind).map((signature) => {
      const parameters = signature.getParameters().map((parameter) => {
        const { questionToken, initializer } = nodesOf(parameter)[0] as { questionToken?: Node; initializer?: Node };
        const type = typeText(checker.getTypeOfSymbol(parameter)!).replace(/ \| undefined$/, '');
        // A destructured parameter has no name.
        const name = parameter.name.replace(/^__\d+$/, 'options');
        return `${name}${(questionToken ?? initializer) ? '?' : ''}: ${type}`;
      });
      const call = `${symbol.name}(${parameters.join(', ')})`;
      if (kind === ts.SignatureKind.Construct) return `new ${call}`;
      return `function ${call}: ${typeText(checker.getReturnTypeOfSignature(signature)!)}`;
    });
  }

  /** Replaces an exported type that only adds deprecated fields with the type that it extends. */
  function documented(symbol: ts.Symbol): ts.Symbol {
    if (!symbol.declarations[0]!.path.endsWith('/exported-targets.ts')) return symbol;
    const found = new Set<ts.Symbol>();
    typesIn(nodesOf(symbol)[0]!, found);
    return [...found].find((each) => each.name === symbol.name && each !== symbol)!;
  }

  const exported = Object.entries(entries).flatMap(([entry, file]) => {
    const module = checker.getSymbolAtLocation(program.getSourceFile(join(root, file))!)!;
    return checker.getExportsOfModule(module).map((symbol) => [documented(resolved(symbol)), entry] as const);
  });
  const entryOf = new Map(exported);
  return [...entryOf.keys()].map(declarationOf);
}
