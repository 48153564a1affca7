/** The parts that the finding files of all kinds share. */

import { Document } from 'yaml';
import { orUndefined } from '../../harness/support/or-undefined.ts';
import { readText, YamlFile, type YamlValue } from '../../harness/support/yaml-file.ts';
import { displayText } from '../../history/display.ts';
import { allFindingKinds, type RegisteredFindings } from '../search-kinds.ts';

export function formatFinding(content: { readonly version: number }, headline: string): string {
  const document = new Document(content, { aliasDuplicateObjects: false });
  document.commentBefore = ` ${displayText(headline)}\n ftest replay checks whether this still happens.`;
  return document.toString({ lineWidth: 0 });
}

/** Throws a BadInput that names the line if the file is malformed, or has a version above `versionMax`. */
export function readFinding(path: string, versionMax: number): YamlValue {
  const { root } = new YamlFile(path, readText(path));
  const version = root.entries().get('version');
  if (version !== undefined && version.count() > versionMax)
    version.refuse(`the file has version ${version.count()}, which needs a newer ftest`);
  return root;
}

/** Returns undefined for a schedule file. It also recognizes a file that is malformed. */
export function kindOfFinding(path: string): RegisteredFindings | undefined {
  const text = orUndefined(() => readText(path)) ?? '';
  return allFindingKinds.find(({ findingKey }) => new RegExp(`^["']?${findingKey}["']? *:`, 'm').test(text));
}
