import { expect, test } from "vitest";

import type { Service, ServiceSpec } from "../../../shared/docker-api/service-spec.js";
import { maskVariables, variablesToMask } from "../../../shared/model/mask-variables.js";
import { fillEnvironment, sampleValues } from "../../../shared/template/core/placeholders.js";
import { withLiteralBraces } from "./literal-braces.js";

function specWith(value: string): ServiceSpec {
  return { Name: "web", TaskTemplate: { ContainerSpec: { Env: [`A=${value}`] } } };
}

function valueInTask(value: string, existing: readonly Service[] = []): string {
  const spec = withLiteralBraces(specWith(value), existing);
  const [entry = ""] = spec.TaskTemplate?.ContainerSpec?.Env ?? [];
  return fillEnvironment(entry, { ...sampleValues(spec), readSecret: () => "pw" }).slice(2);
}

test.each([
  "x{{y}}z",
  "{{ .Title }}: {{range .Items}}{{.}}{{end}}",
  "{{1}} {{.}} {{/* note */}}",
  "{{{raw}}} {{{{ {{",
  "{{.Service.Port}}",
  '{{ "unclosed }}',
  "$& {{a}}\n{{- b -}} =",
])("%j is text", (value) => {
  expect(valueInTask(value)).toBe(value);
});

test.each([
  ['{{if eq .Task.Slot "1"}}first{{end}}', "first"],
  ["{{with .Service}}{{.Name}}{{end}}", "web"],
  ['{{name}}-{{.Task.Slot}}:{{secret "key"}}', "{{name}}-1:pw"],
  ["{{{.Task.Slot}}} {{{{.Task.Slot}}}}", "{1} {{1}}"],
  ['{{"{{"}}y}}', "{{y}}"],
])("%j has placeholders", (value, result) => {
  expect(valueInTask(value)).toBe(result);
});

test("a deployed value keeps its meaning", () => {
  expect(valueInTask("{{1}}", [{ Spec: specWith("{{1}}") } as Service])).toBe("1");
});

test("a password with braces is still masked", () => {
  const { TaskTemplate } = withLiteralBraces(specWith("pass{{word"), []);
  expect(maskVariables("is pass{{word", variablesToMask(TaskTemplate?.ContainerSpec))).toBe(
    "is ${A}",
  );
});
