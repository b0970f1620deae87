/**
 * Evaluates Go templates: `--format` of the command line, and placeholders in specs. (Existing JavaScript packages are unmaintained or
 * incomplete, and Docker's users need only a small subset.)
 */
import { TemplateBudget } from "./budget.js";
import { FUNCTIONS, type TemplateFunction } from "./functions.js";
import type { GoMethod } from "./go-time.js";
import { parseTemplate } from "./parse.js";
import {
  type Branch,
  type Loop,
  type Operand,
  type Pipe,
  type Stage,
  TemplateError,
  type TemplateNode,
  type TemplateTree,
  type Variable,
} from "./syntax.js";
import { entriesOf, formatValue, GoValue, isTrue, MAP_MODEL, type ObjectModel } from "./values.js";

export interface RenderOptions {
  readonly model?: ObjectModel;
  /** The default is the functions of Docker's command line. */
  readonly builtIns?: Readonly<Record<string, TemplateFunction>>;
  /** Replace built-in functions of the same name. */
  readonly functions?: Readonly<Record<string, TemplateFunction>>;
  /** Can be shared by several templates. */
  readonly budget?: TemplateBudget;
}

export class Template {
  readonly #tree: TemplateTree;

  /** @throws TemplateError */
  constructor(source: string) {
    this.#tree = parseTemplate(source);
  }

  /** @throws TemplateError */
  render(data: unknown, options: RenderOptions = {}): string {
    const evaluation = new Evaluation(data, this.#tree.definitions, options);
    try {
      evaluation.run(this.#tree.nodes, data);
    } catch (cause) {
      if (cause instanceof TemplateError) throw cause;
      // A function was called with a value that it cannot take, or the nesting is too deep.
      throw new TemplateError((cause as Error).message);
    }
    return evaluation.output;
  }
}

/** How evaluation continues after a node. */
type Flow = "on" | "break" | "continue";

/** This is far above any real template, and small enough for the memory and the event loop of a daemon. */
const OUTPUT_MAX_CHARACTERS = 16 * 1024 * 1024;
const ITERATIONS_MAX = 100_000;
/** The maximum depth of templates that call each other. */
const CALL_DEPTH_MAX = 100;

class Evaluation {
  output = "";
  #iterations = 0;
  readonly #model: ObjectModel;
  readonly #functions: Readonly<Record<string, TemplateFunction>>;
  /** Innermost scope last; the variables of a block end with it. */
  #scopes: Map<string, unknown>[];
  #callDepth = 0;
  readonly #definitions: TemplateTree["definitions"];
  readonly #budget: TemplateBudget;

  constructor(
    data: unknown,
    definitions: TemplateTree["definitions"],
    {
      model = MAP_MODEL,
      builtIns = FUNCTIONS,
      functions = {},
      budget = new TemplateBudget(),
    }: RenderOptions,
  ) {
    this.#budget = budget;
    this.#definitions = definitions;
    this.#model = model;
    this.#functions = { ...builtIns, ...functions };
    this.#scopes = [new Map([["$", data]])];
  }

  run(nodes: readonly TemplateNode[], dot: unknown): Flow {
    for (const node of nodes) {
      const flow = this.#runOne(node, dot);
      if (flow !== "on") return flow;
    }
    return "on";
  }

  #runOne(node: TemplateNode, dot: unknown): Flow {
    this.#budget.step();
    switch (node.kind) {
      case "text":
        this.#write(node.text);
        return "on";
      case "output":
        this.#write(formatValue(this.#pipe(node.pipe, dot)));
        return "on";
      case "set":
        this.#set(node.variable, this.#pipe(node.pipe, dot));
        return "on";
      case "if":
      case "with":
        return this.#branch(node, dot);
      case "range":
        this.#loop(node, dot);
        return "on";
      case "template":
        this.#include(node.name, node.pipe && this.#pipe(node.pipe, dot));
        return "on";
      case "break":
      case "continue":
        return node.kind;
    }
  }

  /** The called template sees none of the caller's variables. */
  #include(name: string, dot: unknown): void {
    const nodes = this.#definitions.get(name);
    if (nodes === undefined) throw new TemplateError(`template "${name}" not defined`);
    if (++this.#callDepth > CALL_DEPTH_MAX)
      throw new TemplateError(`exceeded maximum template depth (${CALL_DEPTH_MAX})`);
    const scopes = this.#scopes;
    this.#scopes = [new Map([["$", dot]])];
    this.run(nodes, dot);
    this.#scopes = scopes;
    this.#callDepth--;
  }

  #write(text: string): void {
    this.#budget.write(text);
    this.output += text;
    if (this.output.length > OUTPUT_MAX_CHARACTERS)
      throw new TemplateError(`the result is larger than ${OUTPUT_MAX_CHARACTERS} characters`);
  }

  #branch(node: Branch, dot: unknown): Flow {
    const value = this.#pipe(node.pipe, dot);
    return this.#inScope(() => {
      if (node.variable !== undefined) this.#set(node.variable, value);
      if (!isTrue(value, this.#model)) return this.run(node.otherwise, dot);
      return this.run(node.then, node.kind === "with" ? value : dot);
    });
  }

  #loop(node: Loop, dot: unknown): void {
    const value = this.#pipe(node.pipe, dot);
    if (typeof value === "number" && value > ITERATIONS_MAX) throw tooManyIterations();
    const entries = entriesOf(value);
    if (entries.length === 0) this.#inScope(() => this.run(node.otherwise, dot));
    this.#iterations += entries.length;
    if (this.#iterations > ITERATIONS_MAX) throw tooManyIterations();
    for (const [index, element] of entries) {
      const flow = this.#inScope(() => {
        if (node.index !== undefined) this.#set(node.index, index);
        if (node.element !== undefined) this.#set(node.element, element);
        return this.run(node.then, element);
      });
      if (flow === "break") return;
    }
  }

  #inScope(body: () => Flow): Flow {
    this.#scopes.push(new Map());
    const flow = body();
    this.#scopes.pop();
    return flow;
  }

  #set({ name, operator }: Variable, value: unknown): void {
    const scope =
      operator === ":=" ? this.#scopes.at(-1) : this.#scopes.findLast((scope) => scope.has(name));
    if (scope === undefined) throw new TemplateError(`undefined variable "${name}"`);
    scope.set(name, value);
  }

  #pipe(pipe: Pipe, dot: unknown): unknown {
    // The result of a stage is the last argument of the next one. The first stage has none.
    let piped: readonly unknown[] = [];
    for (const stage of pipe) piped = [this.#stage(stage, dot, piped)];
    return piped[0];
  }

  #stage([head, ...args]: Stage, dot: unknown, piped: readonly unknown[]): unknown {
    if (head.kind !== "function") {
      const value = this.#operand(head, dot);
      if (args.length + piped.length === 0) return value;
      if (typeof value === "function") {
        return (value as GoMethod)(...args.map((arg) => this.#operand(arg, dot)), ...piped);
      }
      throw new TemplateError("can't give argument to non-function");
    }
    if (head.name === "and" || head.name === "or") {
      return this.#shortCircuit(head.name === "or", args, dot, piped);
    }
    return this.#call(head.name, [...args.map((arg) => this.#operand(arg, dot)), ...piped]);
  }

  /**
   * `and` and `or`: returns the first argument with the deciding truth value, without evaluating
   * the rest.
   */
  #shortCircuit(
    deciding: boolean,
    args: readonly Operand[],
    dot: unknown,
    piped: readonly unknown[],
  ): unknown {
    let value: unknown;
    for (const arg of args) {
      value = this.#operand(arg, dot);
      if (isTrue(value, this.#model) === deciding) return value;
    }
    return piped.length === 0 ? value : piped[0];
  }

  #call(name: string, args: readonly unknown[]): unknown {
    const called = Object.hasOwn(this.#functions, name) ? this.#functions[name] : undefined;
    if (called === undefined) throw new TemplateError(`function "${name}" not defined`);
    this.#budget.call(args);
    const result = called(args, this.#model);
    this.#budget.call([result]);
    return result;
  }

  #operand(operand: Operand, dot: unknown): unknown {
    switch (operand.kind) {
      case "literal":
        return operand.value;
      case "dot":
        return dot;
      case "variable":
        return this.#variable(operand.name);
      case "function":
        return this.#call(operand.name, []);
      case "pipe":
        return this.#pipe(operand.pipe, dot);
      case "field":
        return this.#field(this.#operand(operand.of, dot), operand.name);
    }
  }

  #variable(name: string): unknown {
    const scope = this.#scopes.findLast((scope) => scope.has(name));
    if (scope === undefined) throw new TemplateError(`undefined variable "${name}"`);
    return scope.get(name);
  }

  #field(value: unknown, name: string): unknown {
    // Go goes on with the missing value of a map.
    if (value === undefined) return undefined;
    if (value instanceof GoValue) return this.#goField(value, name);
    if (typeof value === "object" && value !== null && !Array.isArray(value)) {
      return this.#model.field(value, name);
    }
    throw new TemplateError(`can't evaluate field ${name} of ${formatValue(value)}`);
  }

  #goField(value: GoValue, name: string): unknown {
    const found = value.field(name);
    if (found !== undefined) return found;
    throw new TemplateError(`can't evaluate field ${name} of ${formatValue(value)}`);
  }
}

function tooManyIterations(): TemplateError {
  return new TemplateError(`range has more than ${ITERATIONS_MAX} iterations`);
}
