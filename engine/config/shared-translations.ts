/** Hands the translated files of a config down to worker threads. */
import type { Jiti, TransformOptions, TransformResult } from 'jiti';
import { InheritedTranslations } from '../../harness/support/inherited-translations.ts';

const translations = (): InheritedTranslations => new InheritedTranslations('ftest.configTranslations');

/** Returns a `transform` for jiti. It uses the compiler unless this thread or a parent has translated the same text. */
export const sharedTransform =
  (compiler: Jiti) =>
  (options: TransformOptions): TransformResult => {
    const { filename = '' } = options;
    const code = translations().get(filename, options) ?? compiler.transform(options);
    translations().add(filename, options, code);
    return { code };
  };

/** Returns the files that have been translated, apart from installed ones, of which there may be thousands. */
export const translatedConfigFiles = (): readonly string[] =>
  translations().files.filter((file) => !file.includes('node_modules'));
