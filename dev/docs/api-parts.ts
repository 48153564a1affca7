import { type Declaration, type Member, readExports } from './declarations.ts';
import { anchorOf, code, wrapped } from './markdown.ts';

/** The pages in docs/reference/api/, each with the source files that it covers. The first match applies. */
const topics: Readonly<Record<string, RegExp>> = {
  vitest: /^vitest|^test-runners/,
  assert: /^assert/,
  arbitraries: /^arbitraries/,
  checking: /^(checkers|harness\/scenarios\/scenario-result|history-check|engine\/check)/,
  histories: /^history/,
  'state-machines': /^node-contract(?!\/fault)|run-node/,
  defining:
    /^(node-contract|application\/sql|harness\/(systems|scenarios|parts|spec\/fault|run\/resolved-test|results\/integrity-violation|generators|support\/random)|engine\/config|nemesis|workloads|runtime|targets)/,
  running: /^/,
};

/** The types that the commands print with `--json`. */
const printedTypes = [
  'Results',
  'RunsResults',
  'ShardResults',
  'ExploreResults',
  'SuiteResults',
  'RaceResults',
  'ShrinkResults',
  'ReplayResults',
  'ReplayedSchedules',
  'ReportResults',
  'Scorecard',
  'CheckedHistory',
  'CheckedHistories',
  'RefusedHistory',
];

const clusterKeyTypes = ['ClientSettings', 'NodeSettings'];
const optionsReference = 'The [options](../cli.md#options)';
const listedOptionsMax = 20;

/** Returns the part of this name, or undefined if it is not a part of the API reference. */
export function apiPart(name: string): string | undefined {
  if (!name.startsWith('api-')) return undefined;
  const exported = readExports().toSorted((a, b) => (a.name.toLowerCase() < b.name.toLowerCase() ? -1 : 1));
  const jsonTypes = new Set(printedTypes.map((type) => exported.find((each) => each.name === type)!));
  // A Set also visits the items that are added while it is iterated, so this collects all nested types.
  for (const { references } of jsonTypes)
    for (const each of references) if (each.entry === undefined && !isChecker(each)) jsonTypes.add(each);
  const all = [...new Set([...exported, ...exported.flatMap(({ references }) => references), ...jsonTypes])];
  const pageOf = (declaration: Declaration): string =>
    jsonTypes.has(declaration)
      ? 'json-output'
      : Object.keys(topics).find((topic) => topics[topic]!.test(declaration.file))!;
  const topic = name.slice('api-'.length);
  const link = (declaration: Declaration): string => {
    const page = pageOf(declaration);
    return `[${code(declaration.name)}](${page === topic ? '' : `${page}.md`}#${anchorOf(declaration.name)})`;
  };
  if (topic === 'index') {
    const entries = [...new Set(exported.map(({ entry }) => entry!))].sort();
    const links = (entry: string): string[] => exported.filter((each) => each.entry === entry).map(link);
    return entries.map((entry) => `## ${entry}\n\n${wrapped(links(entry).join(', '))}`).join('\n\n');
  }
  const listed = (topic === 'json-output' ? [...jsonTypes] : all).filter((each) => pageOf(each) === topic);
  return listed.map((each) => section(each, all, link)).join('\n\n');
}

const isChecker = ({ file }: Declaration): boolean => file.startsWith('checkers/');

/** Describes a declaration. Fields that another entry or the table of options describes are only named. */
function section(declaration: Declaration, all: readonly Declaration[], link: (other: Declaration) => string): string {
  const { name, doc, source, members, references } = declaration;
  const crossReferenceOf = (member: Member): string | undefined => {
    if (member.isOption) return optionsReference;
    if (clusterKeyTypes.includes(name)) return 'The [keys of a cluster file](../cluster-file.md#keys)';
    const owners = all.filter((each) =>
      each.members.some(({ text, owner }) => text === member.text && owner === member.owner),
    );
    const describingType =
      owners.find((each) => each.name === member.owner) ??
      owners.findLast(({ name }) => /(?<!Container)System$|^ServerDefinition$/.test(name)) ??
      owners[0];
    return member.owner === undefined || describingType === declaration ? undefined : `As in ${link(describingType!)}`;
  };
  const crossReferences = members.map(crossReferenceOf);
  const crossReferenceItems = [...new Set(crossReferences)]
    .filter((reference) => reference !== undefined)
    .map((reference) => {
      const names = members.filter((_, i) => crossReferences[i] === reference).map((member) => code(member.name));
      if (reference === optionsReference && names.length > listedOptionsMax)
        return '- Further [options of the command](../cli.md), under their library fields.';
      return wrapped(`- ${reference}: ${names.join(', ')}.`).replaceAll('\n', '\n  ');
    });
  const describedMembers = members.filter((_, i) => crossReferences[i] === undefined);
  const words = new Set([source, ...describedMembers.map(({ text }) => text)].join(' ').match(/\w+/g));
  const links = references.filter((other) => all.includes(other) && words.has(other.name)).map(link);
  return [
    `## ${name}`,
    ...(source === '' ? [] : [`\`\`\`typescript\n${source.replaceAll('readonly ', '')}\n\`\`\``]),
    doc,
    [...describedMembers.map(memberItem), ...crossReferenceItems].join('\n'),
    links.length === 0 ? '' : `See ${links.join(', ')}.`,
  ]
    .filter((text) => text !== '')
    .join('\n\n');
}

/** A list in the doc comment becomes a nested list. */
function memberItem({ text, doc }: Member): string {
  const description = doc.replace(/\s*\n\s*(- )?/g, (_, item) => (item ? '\n  - ' : ' '));
  return `- ${code(text)}${description === '' ? '' : ` — ${description}`}`;
}
