/** A one-line command form that shows validation errors below the input. */
import { element } from '../../reports/client/elements.ts';

export interface CommandFormOptions {
  readonly id: string;
  readonly label: string;
  readonly button: string;
  /** Autocomplete suggestions. The first is the initial value. */
  readonly examples: readonly string[];
  readonly isDisabled: boolean;
  /** An element to place before the input. */
  readonly before?: HTMLElement;
  /** Runs the command. If it throws, the form shows the error's message. */
  submit(input: string): void;
}

/** Returns the user's input in the field, so that it survives re-rendering. */
function userInputOf(id: string): string | undefined {
  const field = document.getElementById(id) as HTMLInputElement | null;
  return field === null || field.value === field.defaultValue ? undefined : field.value;
}

export function commandForm({
  id,
  label,
  button,
  examples,
  isDisabled,
  before,
  submit,
}: CommandFormOptions): HTMLFormElement {
  const input = element('input', {
    id: `${id}-words`,
    class: 'field',
    list: `${id}-examples`,
    value: userInputOf(`${id}-words`) ?? examples[0] ?? '',
    autocomplete: 'off',
    spellcheck: 'false',
  });
  const errorText = element('p', { class: 'refused', role: 'alert' });
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    try {
      submit(input.value.trim());
      errorText.textContent = '';
    } catch (error) {
      errorText.textContent = (error as Error).message;
    }
  };
  return element(
    'form',
    { class: 'ask', submit: onSubmit },
    before,
    element('label', {}, label, input),
    element('datalist', { id: `${id}-examples` }, ...examples.map((value) => element('option', { value }))),
    element('button', { type: 'submit', id, disabled: isDisabled }, button),
    errorText,
  );
}
