/**
 * The small mistakes that can be made in a file: a condition turned, a branch or a call left out, a bound moved by one, two
 * arguments swapped. What only logs or counts is left alone: no promise hangs on it.
 */
import { parseAst } from "rolldown/parseAst";

export interface Mistake {
  /** From the root of the repository. */
  readonly file: string;
  readonly line: number;
  readonly kind:
    | "branch left out"
    | "condition turned"
    | "bound moved"
    | "call left out"
    | "arguments swapped";
  /** What is replaced, as places in the text. */
  readonly start: number;
  readonly end: number;
  readonly before: string;
  readonly after: string;
  readonly isStatement: boolean;
  /** Of a comparison whose bound is moved. The mistake changes the result only where the two sides are equal. */
  readonly comparison?: readonly [left: string, operator: string, right: string] | undefined;
}

interface Node {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  readonly [name: string]: unknown;
}

/** By operator, the one that somebody might have written in its place. */
const TURNED: Readonly<Record<string, string>> = { "&&": "||", "||": "&&", "===": "!==", "!==": "===" };
const MOVED: Readonly<Record<string, string>> = { "<": "<=", "<=": "<", ">": ">=", ">=": ">" };
/** These return the same for their arguments in any order. */
const COMMUTATIVE = /^(Math\.(max|min)|exactSum)$/;
/** Calls of these tell people and dashboards something, and the node nothing. */
const ONLY_TELLS = /^(this\.)?([\w#.]+\.)?#?(log|counters|lag|latency)\.\w+$|\bcounters\.add$/;

export function mistakesIn(file: string, text: string): Mistake[] {
  const found: Mistake[] = [];
  const textOf = ({ start, end }: Node): string => text.slice(start, end);
  const add = (
    kind: Mistake["kind"],
    node: Node,
    after: string,
    comparison?: Mistake["comparison"],
  ): void => {
    const line = text.slice(0, node.start).split("\n").length;
    found.push({
      file,
      line,
      kind,
      start: node.start,
      end: node.end,
      before: textOf(node),
      after,
      isStatement: kind === "call left out",
      comparison,
    });
  };
  /** The parentheses around the two sides stay. */
  const withOperator = (node: Node, left: Node, right: Node, operator: string): string =>
    text.slice(node.start, left.end) +
    text.slice(left.end, right.start).replace(/[<>]=?/, operator) +
    text.slice(right.start, node.end);
  const visit = (node: Node, parent: Node | undefined): void => {
    const [test, left, right, callee] = ["test", "left", "right", "callee"].map((name) => nodeAt(node, name));
    if (node.type === "ThrowStatement" || (callee && ONLY_TELLS.test(textOf(callee)))) return;
    const call = node.type === "ExpressionStatement" ? nodeAt(node, "expression") : undefined;
    if (call?.type === "CallExpression") {
      const called = nodeAt(call, "callee");
      if (called !== undefined && called.type !== "Super" && !ONLY_TELLS.test(textOf(called)))
        add("call left out", node, ";");
    }
    if (test !== undefined && (node.type === "IfStatement" || node.type === "ConditionalExpression")) {
      add("condition turned", test, `!(${textOf(test)})`);
      if (node.type === "IfStatement") add("branch left out", test, "false");
    }
    const operator = typeof node.operator === "string" ? node.operator : "";
    if (left !== undefined && right !== undefined) {
      const isTest = parent !== undefined && nodeAt(parent, "test") === node;
      const turned = isTest && operator.endsWith("==") ? undefined : TURNED[operator];
      if (turned !== undefined)
        add("condition turned", node, `(${textOf(left)}) ${turned} (${textOf(right)})`);
      const moved = MOVED[operator];
      if (moved !== undefined)
        add("bound moved", node, withOperator(node, left, right, moved), [
          textOf(left),
          operator,
          textOf(right),
        ]);
      if ((operator === "+" || operator === "-") && textOf(right) === "1")
        add("bound moved", node, textOf(left));
    }
    const isOrdered = callee === undefined || !COMMUTATIVE.test(textOf(callee));
    if (
      node.type === "CallExpression" &&
      isOrdered &&
      parent?.type !== "ChainExpression" &&
      Array.isArray(node.arguments)
    )
      for (const [one, other] of neighbours(node.arguments.filter(isNode)))
        if (isPlain(one) && isPlain(other) && textOf(one) !== textOf(other)) {
          const between = text.slice(one.end, other.start);
          const swapped = textOf(other) + between + textOf(one);
          add(
            "arguments swapped",
            node,
            text.slice(node.start, one.start) + swapped + text.slice(other.end, node.end),
          );
        }
    for (const child of childrenOf(node)) visit(child, node);
  };
  for (const node of parseAst(text, { lang: "ts" }, file).body) if (isNode(node)) visit(node, undefined);
  return found;
}

function isNode(value: unknown): value is Node {
  return typeof value === "object" && value !== null && "type" in value && "start" in value;
}

function nodeAt(node: Node, name: string): Node | undefined {
  const value = node[name];
  return isNode(value) ? value : undefined;
}

/** Types are no code, and a part of a chain with `?.` cannot be replaced alone. */
function childrenOf(node: Node): Node[] {
  if (node.type.startsWith("TSType") || node.type.startsWith("TSInterface")) return [];
  return Object.values(node).flat().filter(isNode);
}

function neighbours(nodes: readonly Node[]): [Node, Node][] {
  return nodes.slice(1).flatMap((node, at): [Node, Node][] => {
    const before = nodes[at];
    return before === undefined ? [] : [[before, node]];
  });
}

function isPlain({ type }: Node): boolean {
  return !/Function|Spread|Template|Object|Array/.test(type);
}
