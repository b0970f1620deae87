/** Nodes expand `{{…}}` in some values of a spec. This is how such a value contains the braces themselves. */

const ESCAPED = '{{"{{"}}';

export function escapeBraces(text: string): string {
  return text.replaceAll("{{", ESCAPED);
}

export function unescapeBraces(template: string): string {
  return template.replaceAll(ESCAPED, "{{");
}
