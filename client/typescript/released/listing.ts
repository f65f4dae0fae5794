// Lists an API as facts that programs rely on, so that an addition only adds lines. Assigning the new types to the
// released ones would prove less: the compiler accepts a lost option, and a narrower parameter of a method.
import ts from "typescript";

/** Whether programs make the values of a type, or get them. */
type Direction = "in" | "out";

const FORMAT: ts.TypeFormatFlags = ts.TypeFormatFlags.NoTruncation | ts.TypeFormatFlags.InTypeAlias;

/** The exports of a declaration file, and the types that they lead to. */
export function listApi(entry: string): Set<string> {
  const options = { strict: true, module: ts.ModuleKind.NodeNext, lib: ["lib.es2023.d.ts"], types: ["node"] };
  const program = ts.createProgram([entry], options);
  const checker = program.getTypeChecker();
  const source = program.getSourceFile(entry);
  const module = source && checker.getSymbolAtLocation(source);
  if (!module) throw new Error(`${entry} is no module; run 'npm run build'`);

  const listing = new Listing(checker);
  for (const exported of checker.getExportsOfModule(module)) listing.addExport(exported);
  return listing.lines;
}

class Listing {
  readonly lines = new Set<string>();
  private readonly visited = { in: new Set<ts.Symbol>(), out: new Set<ts.Symbol>() };

  constructor(private readonly checker: ts.TypeChecker) {}

  addExport(exported: ts.Symbol): void {
    const symbol = exported.flags & ts.SymbolFlags.Alias ? this.checker.getAliasedSymbol(exported) : exported;
    this.lines.add(`${exported.name} is exported`);
    if (!exported.declarations?.some(ts.isTypeOnlyExportDeclaration)) {
      this.add(`typeof ${exported.name}`, this.checker.getTypeOfSymbol(symbol), "out");
    }
  }

  /** What programs pass may gain alternatives. What they get may not. */
  private add(path: string, type: ts.Type, direction: Direction): void {
    // A union loses its name when it gains an alternative.
    const named = direction === "in" && type.isUnion() ? undefined : this.name(path, type, direction);
    this.addAlternatives(path, named === undefined ? this.expand(path, type, direction) : [named], direction);
  }

  private addAlternatives(path: string, alternatives: string[], direction: Direction): void {
    if (direction === "in") {
      for (const one of alternatives) this.lines.add(`${path} takes ${one}`);
    } else if (path === "Reason") {
      // It grows with ErrorReason of the protos.
      for (const one of alternatives) this.lines.add(`${path} may be ${one}`);
    } else {
      this.lines.add(`${path} is ${alternatives.join(" | ")}`);
    }
  }

  private text(path: string, type: ts.Type, direction: Direction): string {
    return this.name(path, type, direction) ?? this.expand(path, type, direction).join(" | ");
  }

  /** Undefined if the type has no name, or only that of a utility such as Pick. */
  private name(path: string, type: ts.Type, direction: Direction): string | undefined {
    const alias = type.aliasSymbol && !isIn(type.aliasSymbol, "/node_modules/") ? type.aliasSymbol : undefined;
    const isReference = hasFlag(type, ts.ObjectFlags.Reference);
    if (!alias && !isReference && !type.isClassOrInterface()) return undefined;

    const symbol = alias ?? type.getSymbol();
    if (symbol) this.addDeclared(symbol, direction);
    let given: readonly ts.Type[] = [];
    if (alias) given = type.aliasTypeArguments ?? [];
    else if (isReference) given = this.checker.getTypeArguments(type as ts.TypeReference);
    const texts = given.map((one, index) => this.text(`${path}<${index}>`, one, direction));
    return (symbol?.name ?? "tuple") + (texts.length > 0 ? `<${texts.join(", ")}>` : "");
  }

  private addDeclared(symbol: ts.Symbol, direction: Direction): void {
    // The protos have a baseline of their own.
    if (isIn(symbol, "/node_modules/") || isIn(symbol, "dist/gen/") || this.visited[direction].has(symbol)) return;
    this.visited[direction].add(symbol);
    const type = this.checker.getDeclaredTypeOfSymbol(symbol);
    if (type.isClass()) {
      for (const base of this.checker.getBaseTypes(type)) this.add(`${symbol.name}'s base`, base, "out");
      this.addMembers(symbol.name, type, "out");
    } else {
      this.addAlternatives(symbol.name, this.expand(symbol.name, type, direction), direction);
    }
  }

  /** Returns the alternatives of a type, and lists the members of those that have no name. */
  private expand(path: string, type: ts.Type, direction: Direction): string[] {
    if (type.isUnion()) return type.types.map((one) => this.text(path + this.tag(one), one, direction)).sort();
    if (type.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection) && this.addMembers(path, type, direction)) {
      return [`object${this.tag(type)}`];
    }
    return [this.checker.typeToString(type, undefined, FORMAT)];
  }

  /** Tells the objects of a union apart. */
  private tag(type: ts.Type): string {
    const property = type.getProperty("type") ?? type.getProperty("kind");
    const tag = property && this.checker.getTypeOfSymbol(property);
    return tag?.isStringLiteral() ? `[${tag.value}]` : "";
  }

  /** Returns whether it has any. */
  private addMembers(path: string, type: ts.Type, direction: Direction): boolean {
    const properties = type.getProperties().filter((one) => !one.name.startsWith("#") && !isIn(one, "/node_modules/"));
    for (const property of properties) {
      // The name of a symbol, such as __@asyncIterator@12, ends with a number of this compilation.
      const name = property.name.replace(/^__(@\w+)@\d+$/, "$1");
      if (name !== "prototype") this.add(`${path}.${name}`, this.checker.getTypeOfSymbol(property), direction);
    }
    if (direction === "in") {
      const required = properties.filter((one) => !(one.flags & ts.SymbolFlags.Optional)).map((one) => one.name);
      this.lines.add(`${path} requires {${required.sort().join(", ")}}`);
    }
    const indexed = type.getStringIndexType();
    if (indexed) this.add(`${path}[string]`, indexed, direction);
    const signatures = [...type.getCallSignatures(), ...type.getConstructSignatures()];
    for (const signature of signatures) this.addSignature(path, signature, direction);
    return properties.length + signatures.length > 0 || indexed !== undefined;
  }

  private addSignature(path: string, signature: ts.Signature, direction: Direction): void {
    signature.parameters.forEach((parameter, index) => {
      const declaration = parameter.valueDeclaration as ts.ParameterDeclaration;
      const position = `${declaration.dotDotDotToken ? "..." : ""}${index}`;
      this.add(`${path}(${position})`, this.checker.getTypeOfSymbol(parameter), direction === "in" ? "out" : "in");
      if (declaration.questionToken ?? declaration.dotDotDotToken) this.lines.add(`${path} has arity ${index}`);
    });
    if (direction === "out") this.lines.add(`${path} has arity ${signature.parameters.length}`);
    this.add(`${path}()`, signature.getReturnType(), direction);
  }
}

function hasFlag(type: ts.Type, flag: ts.ObjectFlags): boolean {
  return Boolean(type.flags & ts.TypeFlags.Object && (type as ts.ObjectType).objectFlags & flag);
}

function isIn(symbol: ts.Symbol, folder: string): boolean {
  return symbol.declarations?.some((one) => one.getSourceFile().fileName.includes(folder)) ?? false;
}
