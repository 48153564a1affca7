/**
 * `npm run images:repeat -- RUNS [CASE|OPTIONS…]` compares runs under faults from two unpackings of their images. OPTIONS are those of
 * `run`, as JSON. Exits with 1 after a difference.
 */
import { fromTwoUnpackings, imageCases } from '../testing/images/unpackings.ts';

const [runs = '20', ...chosen] = process.argv.slice(2);
for (const name of chosen.length > 0 ? chosen : Object.keys(imageCases)) {
  const imageCase = imageCases[name] ?? { images: [], options: JSON.parse(name) };
  const [first, second] = await fromTwoUnpackings(imageCase, Number(runs));
  const differing = [...first.digests.keys()].filter((i) => first.digests[i] !== second.digests[i]);
  console.log(
    `${name}: ${first.digests.length - differing.length} of ${runs} runs are identical for the users ${first.uid} and ${second.uid}, with ${first.faults} faults`,
  );
  for (const i of differing.slice(0, 3))
    console.log(`  seed ${i + 1}:\n    ${first.digests[i]}\n    ${second.digests[i]}`);
  for (const line of first.failures) console.log(line);
  if (differing.length > 0) process.exitCode = 1;
}
