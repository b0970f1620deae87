import { describe, expect, test } from "vitest";

import { releaseTest } from "../../../test/setup/tier.js";
import { TemplateError } from "./syntax.js";
import { Template } from "./template.js";

const WEB = {
  ID: "abc",
  Name: "web",
  Replicas: 3,
  Ready: true,
  Empty: "",
  Labels: { tier: "front", "com.example/x": "1" },
  Ports: [80, 443],
  Mounts: [{ Target: "/a" }, { Target: "/b" }],
  Nothing: null,
};

describe("a template renders as Docker's CLI renders it", () => {
  test.each([
    ["plain text", "plain text"],
    ["{{.ID}}", "abc"],
    ["{{ .Name }}: {{.Replicas}}", "web: 3"],
    ["{{.Labels.tier}}", "front"],
    ['{{index .Labels "com.example/x"}}', "1"],
    ['{{index .Labels "none"}}|', "|"],
    ["{{index .Ports 1}}", "443"],
    ["{{.Labels}}", "map[com.example/x:1 tier:front]"],
    ["{{.Ports}}", "[80 443]"],
    ["{{.Nothing}}", "<nil>"],
    ["{{json .Labels}}", '{"tier":"front","com.example/x":"1"}'],
    ["{{.Name | upper}}", "WEB"],
    ['{{printf "%s/%d" .Name .Replicas}}', "web/3"],
    ['{{.Name | printf "%-5s|"}}', "web  |"],
    ['{{printf "%999999999s|" .Name}}', "%!(BADWIDTH)|"],
    ['{{join .Ports ","}}', "80,443"],
    ['{{range split "a,b" ","}}<{{.}}>{{end}}', "<a><b>"],
    ["{{truncate .Name 2}}", "we"],
    ["{{pad .Name 1 2}}|", " web  |"],
    ["{{title .Name}} {{lower `ABC`}}", "Web abc"],
    ["{{len .Ports}} {{len .Name}}", "2 3"],
    ["{{slice .Name 1 2}}", "e"],
    ["{{if .Ready}}yes{{else}}no{{end}}", "yes"],
    ["{{if .Empty}}yes{{else}}no{{end}}", "no"],
    ["{{if eq .Replicas 1 2 3}}some{{end}}", "some"],
    ["{{if and .Ready (gt .Replicas 2)}}big{{end}}", "big"],
    ["{{or .Empty .Name}}", "web"],
    ["{{not .Ready}}", "false"],
    ["{{if .Empty}}a{{else if .Nothing}}b{{else}}c{{end}}", "c"],
    ["{{with .Labels}}{{.tier}}{{end}}", "front"],
    ["{{with .Nothing}}x{{else}}none{{end}}", "none"],
    ["{{range .Mounts}}{{.Target}} {{end}}", "/a /b "],
    ["{{range $i, $m := .Mounts}}{{$i}}={{$m.Target}} {{end}}", "0=/a 1=/b "],
    ["{{range $k, $v := .Labels}}{{$k}}={{$v}} {{end}}", "com.example/x=1 tier=front "],
    ["{{range .Ports}}{{.}}{{break}}{{end}}", "80"],
    ["{{range .Ports}}{{if eq . 80}}{{continue}}{{end}}{{.}}{{end}}", "443"],
    ["{{$n := .Name}}{{range .Ports}}{{$n}}:{{.}} {{end}}", "web:80 web:443 "],
    ["{{range .Mounts}}{{$.Name}}{{end}}", "webweb"],
    ["a  {{- .ID -}}  b", "aabcb"],
    ["a{{/* a comment */}}b", "ab"],
    ['{{"}}"}}', "}}"],
    ['{{"tab\\tquote\\""}}', 'tab\tquote"'],
    ["{{(index .Mounts 0).Target}}", "/a"],
    ["{{println .Name}}", "web\n"],
    ["{{html `<a>`}}", "&lt;a&gt;"],
    ["{{'a'}}", "97"],
    ['{{template "t" .Name}}{{define "t"}}<{{.}}{{$}}>{{end}}', "<webweb>"],
    ['{{block "b" .Name}}{{.}}{{end}}{{template "b" 1}}', "web1"],
    ['{{urlquery "a b*(c)!\'~é"}}', "a+b%2A%28c%29%21%27~%C3%A9"],
    ['{{js "a\'b\\"<=\\n é"}}', String.raw`a\'b\"\u003C\u003D\u000A é`],
  ])("%s", (source, expected) => {
    expect(new Template(source).render(WEB)).toBe(expected);
  });
});

describe("invalid templates fail", () => {
  test("if they are nested too deeply", () => {
    for (const source of [`{{${"(".repeat(10_000)}}}`, "{{if 1}}".repeat(10_000)])
      expect(() => new Template(source).render(WEB)).toThrow("nested too deeply");
  });

  test.each([
    ["{{.Nam}}", 'no field "Nam" (there are: ID, Name'],
    ["{{.Nothing.X}}", "can't evaluate field X of <nil>"],
    ["{{.Name.X}}", "can't evaluate field X of web"],
    ["{{", "unclosed action"],
    ["{{if .ID}}", "an {{end}} is missing"],
    ["{{end}}", "unexpected {{end}}"],
    ["{{}}", "missing value for command"],
    ["{{nope .ID}}", 'function "nope" not defined'],
    ["{{.ID | 3}}", "can't give argument to non-function"],
    ["{{$x}}", 'undefined variable "$x"'],
    ['{{"a}}', 'unterminated " in an action'],
    ["{{.ID ~}}", 'unexpected "~"'],
    ["{{(.ID}}", "unclosed left paren"],
    ["{{index .Ports 9}}", "index out of range: 9"],
    ["{{lt .ID 3}}", "incompatible types"],
    ["{{template `x`}}", 'template "x" not defined'],
    ["{{define `x`}}{{template `x`}}{{end}}{{template `x`}}", "exceeded maximum template depth"],
    ["{{$x := 1}}{{block `b` .}}{{$x}}{{end}}", 'undefined variable "$x"'],
    ["{{if 1}}{{define `x`}}{{end}}{{end}}", "unexpected {{define}}"],
  ])("%s", (source, message) => {
    expect(() => new Template(source).render(WEB)).toThrow(message);
  });
});

test.each([
  ["{{range 1000000000}}{{end}}", /range has more than 100000 iterations/],
  ["{{range 1000}}{{range 1000}}{{end}}{{end}}", /range has more than 100000 iterations/],
  [`{{range 20000}}${"x".repeat(1_000)}{{end}}`, /the result is larger than/],
  [
    Array.from(
      { length: 40 },
      (_, i) => `{{define "${i + 1}"}}${`{{template "${i}"}}`.repeat(2)}{{end}}`,
    ).join("") + '{{define "0"}}{{end}}{{template "40"}}',
    /it needs too much time/,
  ],
  [`{{$x := "x"}}${"{{$x = print $x $x}}".repeat(40)}`, /it needs too much time/],
  [`{{$x := printf "%1000000d" 1}}{{range 1000}}{{len $x}}{{end}}`, /it needs too much time/],
])("%#: a template that would need too much is refused", (source, message) => {
  expect(() => new Template(source).render({})).toThrow(message);
});

releaseTest("a template with too many small actions is refused", async () => {
  const source = `{{range 100000}}${"{{1}}".repeat(1_000)}{{end}}`;
  expect(() => new Template(source).render({})).toThrow("it needs too much time");
});

test("half a surrogate pair in a URL is replaced, as in Go", () => {
  expect(new Template('{{urlquery "\\ud800"}}').render({})).toBe("%EF%BF%BD");
});

test.each([
  ["strings that do not end", `{{${'"\\'.repeat(500_000)}`],
  ["comments that do not end", `{{${"/*".repeat(500_000)}`],
  ["wide formats", `{{printf "${"%999999d".repeat(100_000)}"}}`],
  ["actions", "{{1}}".repeat(200_000)],
])("the time for many %s grows with their number only", (_what, source) => {
  try {
    new Template(source).render({});
  } catch (error) {
    expect(error).toBeInstanceOf(TemplateError);
  }
});
