/** Projects that Maven or Gradle builds into a jar. */
import { posix } from 'node:path';
import { capturesOf, type ProjectFiles } from '../files.ts';
import { type LanguageReader, pinnedVersionOf } from '../language.ts';
import type { Command } from '../shell-commands.ts';

interface BuildTool {
  readonly dependencies: readonly string[];
  readonly javaVersion: string | undefined;
  readonly build: string;
  readonly outputFolder: string;
  /** The name that the jar will have, without its extension. */
  readonly jarName: string;
  testCommand(classes: readonly string[]): Command;
}

export const readJava: LanguageReader = (files) => {
  const tool = readMaven(files) ?? readGradle(files);
  if (tool === undefined) return undefined;
  const { dependencies, build, outputFolder, jarName } = tool;
  const version = pinnedVersionOf(files, 'java', '.java-version') ?? tool.javaVersion ?? '21';
  const builtJar = files
    .namesIn(outputFolder)
    .findLast((name) => /^(?!original-).*(?<!-plain|-sources|-javadoc|-tests)\.jar$/.test(name));
  return {
    name: 'Java',
    sourcePath: /\.(?:java|kt)$|\/application[\w-]*\.(?:properties|ya?ml)$/,
    dependencies,
    indirectDependencies: () => dependenciesOfModules(files),
    toolchain: {
      setUp: [{ uses: 'actions/setup-java@v5', with: { distribution: 'temurin', 'java-version': version } }],
      install: undefined,
      build,
    },
    defaultPort: 8080,
    conventionalStart: ['java', '-jar', `${outputFolder}/${builtJar ?? `${jarName}.jar`}`],
    // An image usually has the jar under another name.
    localize: (command) =>
      command[0] === 'java' && command.some((word) => /^(?:target|build)\/[^*]+$/.test(word)) ? command : undefined,
    testCommand: (paths) => tool.testCommand(paths.map((path) => posix.parse(path).name)),
  };
};

/** Lists the dependencies of the project's modules, and of its parent. */
function dependenciesOfModules(files: ProjectFiles): readonly string[] {
  const manifests = [...files.matching(/\/(?:pom\.xml|build\.gradle(?:\.kts)?)$/), '../pom.xml'];
  const text = manifests.map((path) => files.text(path)).join('\n');
  const used = text.replace(/<!--.*?-->|<dependencyManagement>.*?<\/dependencyManagement>/gs, '');
  return capturesOf(used, /(?:<artifactId>|['"][\w.-]+:)([\w.-]+)/g);
}

function readMaven(files: ProjectFiles): BuildTool | undefined {
  if (!files.has('pom.xml')) return undefined;
  const pom = files.text('pom.xml').replace(/<!--.*?-->/gs, '');
  const own = pom.replace(/<(parent|dependencies|plugins|profiles)>.*?<\/\1>/gs, '');
  const element = (name: string, text = own): string | undefined => new RegExp(`<${name}>([^<$]+)<`).exec(text)?.[1];
  const program = files.has('mvnw') ? './mvnw' : 'mvn';
  return {
    dependencies: capturesOf(pom, /<artifactId>([^<]+)/g),
    javaVersion: /<(?:java\.version|maven\.compiler\.\w+)>(?:1\.)?(\d+)/.exec(pom)?.[1],
    build: `${program} -B -DskipTests package`,
    outputFolder: 'target',
    jarName: element('finalName') ?? `${element('artifactId')}-${element('version') ?? element('version', pom)}`,
    testCommand: (classes) => [program, '--offline', 'test', `-Dtest=${classes.join(',')}`],
  };
}

function readGradle(files: ProjectFiles): BuildTool | undefined {
  const script = files.firstOf('build.gradle', 'build.gradle.kts');
  if (script === undefined) return undefined;
  const name = files.capture(
    files.firstOf('settings.gradle', 'settings.gradle.kts'),
    /rootProject\.name *= *['"]([^'"]+)/,
  );
  const version = files.capture(script, /^version *=? *['"]([^'"]+)/m);
  const program = files.has('gradlew') ? './gradlew' : 'gradle';
  return {
    dependencies: [...capturesOf(files.text(script), /['"][\w.-]+:([\w.-]+)/g), ...librariesInCatalog(files)],
    javaVersion: files.capture(script, /(?:LanguageVersion\.of\(|sourceCompatibility\D+)(?:1[._])?(\d+)/),
    build: `${program} assemble`,
    outputFolder: 'build/libs',
    jarName: [name ?? 'app', version].filter(Boolean).join('-'),
    testCommand: (classes) => [program, '--offline', 'test', ...classes.flatMap((each) => ['--tests', each])],
  };
}

/** A library in Gradle's version catalog is `group:name`, or a table with that as its `module` or with a `name`. */
function librariesInCatalog(files: ProjectFiles): readonly string[] {
  const libraries = files
    .toml('gradle/libs.versions.toml')
    .strings('libraries.*', 'libraries.*.module', 'libraries.*.name');
  return libraries.map((library) => library.split(':')[1] ?? library);
}
