/** Finds the variables from which Pydantic fills the settings classes of a Python file. */

import { capturesOf } from './files.ts';

interface PythonClass {
  readonly name: string;
  readonly bases: readonly string[];
  readonly fields: readonly { readonly name: string; readonly type: string }[];
}

/** Bounds a model that contains itself. */
const depthMax = 4;

function classesIn(source: string): readonly PythonClass[] {
  return source
    .split(/^(?=class )/m)
    .filter((text) => text.startsWith('class '))
    .map((text) => ({
      name: /^class (\w*)/.exec(text)![1]!,
      bases: /^class \w+\(([^)]*)/.exec(text)?.[1]?.match(/\w+/g) ?? [],
      fields: [...text.matchAll(/^ {4}(\w+): (\w+)/gm)].map(([, name, type]) => ({ name: name!, type: type! })),
    }));
}

/** A field that is a model must be given as JSON, so it has no variable here. With a delimiter, each of its fields has one. */
export function settingsFieldsIn(source: string): readonly string[] {
  if (!/^class \w+\([^)]*Settings[,)]/m.test(source)) return [];
  const [prefix = ''] = capturesOf(source, /env_prefix *= *['"](\w+)/g);
  const [delimiter] = capturesOf(source, /env_nested_delimiter *= *['"](\w+)/g);
  const classes = classesIn(source);
  const models = classes.filter(({ bases }) => bases.some((base) => /^BaseModel$|Settings$/.test(base)));
  const modelOf = (type: string): PythonClass | undefined => models.find(({ name }) => name === type);
  const nested = classes.flatMap(({ fields }) => fields.map(({ type }) => modelOf(type)));
  const namesOf = ({ fields }: PythonClass, depth: number): readonly string[] =>
    fields.flatMap(({ name, type }) => {
      const model = modelOf(type);
      if (model === undefined) return name;
      if (delimiter === undefined || depth === depthMax) return [];
      return namesOf(model, depth + 1).map((inner) => `${name}${delimiter}${inner}`);
    });
  // A nested settings class still reads variables itself.
  return classes
    .filter((each) => !nested.includes(each) || !each.bases.includes('BaseModel'))
    .flatMap((each) => namesOf(each, 0))
    .map((name) => `${prefix}${name}`.toUpperCase());
}
