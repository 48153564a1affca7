/** Finds images in archives or in Docker, and unpacks them. */
import type Docker from 'dockerode';
import { RuntimeFailed } from '../../harness/diagnostics/failures.ts';
import type { Announce } from '../../harness/run/interfaces.ts';
import { sha256Of } from '../../harness/support/hashes.ts';
import type { WholeImage } from '../../harness/systems/container-settings.ts';
import type { UnpackedImage } from '../../harness/systems/unpacked-image.ts';
import { unescaped } from '../../runtime/compose/project.ts';
import type { StackImages } from '../../runtime/compose/service-plan.ts';
import type { Stack } from '../../runtime/compose/stack.ts';
import { hasImage, loadImage } from '../../runtime/images/load-image.ts';
import { supervisorExecutable } from '../../runtime/sim/linux/executable.ts';

const isPath = (name: string): boolean => /^\.{0,2}\//.test(name);

export class ImageFinder {
  readonly announce: Announce;
  readonly #archives: readonly string[];
  #docker: Promise<Docker> | undefined;

  /** Throws a SpecError if this system cannot run images. */
  constructor(archives: readonly string[], announce: Announce) {
    supervisorExecutable();
    this.#archives = archives;
    this.announce = announce;
  }

  async imageOf(source: WholeImage): Promise<UnpackedImage> {
    if ('dockerfile' in source) return this.#fromDocker(source, `built from ${source.dockerfile}`);
    return (await this.#fromArchives(source.image)) ?? this.#fromDocker(source, source.image);
  }

  /** An archive that has the image of a service replaces its build. */
  async imagesOfStack(stack: Stack): Promise<StackImages> {
    const { project, containers, folder } = stack;
    const nameOf = (service: string): string =>
      unescaped(project.services[service]!.image ?? `${project.name}-${service}`);
    const images: Record<string, UnpackedImage> = {};
    const missing: string[] = [];
    for (const service of new Set(containers.map(({ name }) => name))) {
      const image = await this.#fromArchives(nameOf(service));
      if (image === undefined) missing.push(service);
      else images[service] = image;
    }
    if (missing.length === 0) return images;

    const builtAnyway = missing.filter((service) => project.services[service]!.build !== undefined).map(nameOf);
    if (this.#archives.length > 0 && builtAnyway.length > 0)
      this.announce(
        `no archive has ${builtAnyway.join(', ')}; check that the project had the same name when it was saved\n`,
      );
    await this.#connect(missing.map(nameOf));
    const { buildLastingImages } = await import('../../runtime/real/compose/stack-images.ts');
    const builds = Object.entries(project.services).map(([name, { build }]) => [name, build]);
    const key = sha256Of(JSON.stringify([folder, builds])).slice(0, 16);
    const tagOf = await buildLastingImages(stack, missing, key, this.announce);
    for (const service of missing) images[service] = await this.#fromDocker({ image: tagOf(service) }, nameOf(service));
    return images;
  }

  async #fromArchives(name: string): Promise<UnpackedImage | undefined> {
    if (isPath(name)) return loadImage(name, undefined, this.announce);
    for (const archive of this.#archives)
      if (await hasImage(archive, name)) return loadImage(archive, name, this.announce);
    return undefined;
  }

  async #fromDocker(source: WholeImage, name: string): Promise<UnpackedImage> {
    const docker = await this.#connect([name]);
    const [{ ensureImageOf }, { exportImage }] = await Promise.all([
      import('../../runtime/real/docker/image-sources.ts'),
      import('../../runtime/real/docker/export-image.ts'),
    ]);
    const { name: tag } = await ensureImageOf(docker, source, this.announce);
    return { ...(await exportImage(docker, tag, (text) => this.announce(text.replace(tag, name)))), name };
  }

  #connect(names: readonly string[]): Promise<Docker> {
    this.#docker ??= import('../../runtime/real/docker/engine.ts')
      .then(async ({ connectEngine }) => (await connectEngine()).docker)
      .catch((error: Error) => {
        const distinct = [...new Set(names)];
        const subject = `the image${distinct.length > 1 ? 's' : ''} ${distinct.join(', ')}`;
        throw new RuntimeFailed(`cannot get ${subject} without Docker or a matching --image-archive: ${error.message}`);
      });
    return this.#docker;
  }
}
