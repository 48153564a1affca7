/** Removes from ftest's output what a seed does not decide. Everything that is not listed here is compared. */

/** JSON fields that differ between two runs of one command, or between two builds. */
const varyingFields = new Set([
  'build', // The hash of ftest's source.
  'startedAt', // The date of a run.
  'wallMs', // The real duration of a run or a search.
  'foundAfterS', // The real time until a finding.
  'afterS', // The real time until a search had reached some number of functions.
  'dayMs', // A search of a suite simulates the current day.
]);

const varyingTexts: readonly RegExp[] = [
  /\d{8}T\d{6}\.\d{3}Z/g, // The date in the name of a run's folder.
  /(?<=\(build )[\da-f]{12}/g, // The hash of ftest's source in a corpus.
  /(?<= time=")[\d.]+(?="\/?>)/g, // Real durations in JUnit files.
  /(?<=\d runs in )[\d.]+ (?:ms|s|min)(?: [\d.]+ s)?/g, // The real duration in the summary of races.
  /(?<=^day: ).*/gm, // The current day in the finding file of a suite.
  /\[\d\d\/\w{3}\/\d{4} [\d:]{8}\]/g, // The date in Django's log, because simulated time starts at the harvest.
];

/** Files in the store that are not compared. */
export const varyingFiles: readonly RegExp[] = [
  /\.html$/, // A report embeds the viewer's code.
];

/** Rewrites the output or stored file `text`, which the ftest in `checkout` has written. */
export function stableText(text: string, checkout: string): string {
  const portable = withoutVaryingFields(text).replaceAll(`${checkout}/`, 'CHECKOUT/');
  return varyingTexts.reduce((rest, pattern) => rest.replace(pattern, '*'), portable);
}

function withoutVaryingFields(text: string): string {
  try {
    return JSON.stringify(JSON.parse(text), (key, value) => (varyingFields.has(key) ? undefined : value), 1);
  } catch {
    return text;
  }
}
