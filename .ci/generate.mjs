// Generates the TypeScript types of the wire into src/wire/generated, and beside them what the protos say as objects,
// so that no program parses them when it starts, and for reflection. With --check it writes nothing and fails when what is there is not
// what the protos say.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";

// The very one that reads the descriptors again when a program starts.
const protobuf = createRequire(createRequire(import.meta.url).resolve("@grpc/proto-loader"))("protobufjs");

const target = "src/wire/generated";
const protos = ["atoll/kv/v1/kv.proto", "atoll/peer/v1/peer.proto", "atoll/admin/v1/admin.proto"];

/** Reflection also declares what nodes use of two public schemas, so that tools can ask for health and read the reason of an error. */
const STANDARD_PROTOS = {
  "grpc/health/v1/health.proto": `syntax = "proto3";
    package grpc.health.v1;
    service Health {
      rpc Check(HealthCheckRequest) returns (HealthCheckResponse);
      rpc List(HealthListRequest) returns (HealthListResponse);
      rpc Watch(HealthCheckRequest) returns (stream HealthCheckResponse);
    }
    message HealthCheckRequest { string service = 1; }
    message HealthCheckResponse {
      enum ServingStatus { UNKNOWN = 0; SERVING = 1; NOT_SERVING = 2; SERVICE_UNKNOWN = 3; }
      ServingStatus status = 1;
    }
    message HealthListRequest {}
    message HealthListResponse { map<string, HealthCheckResponse> statuses = 1; }`,
  "google/rpc/error_details.proto": `syntax = "proto3";
    package google.rpc;
    message ErrorInfo { string reason = 1; string domain = 2; map<string, string> metadata = 3; }`,
};

/** @param {string} outDir */
function generate(outDir) {
  const options = [
    "--longs=String",
    "--enums=String",
    "--defaults",
    "--oneofs",
    "--grpcLib=@grpc/grpc-js",
    "--importFileExtension=.js",
    "--includeComments",
    "--includeDirs=proto",
    `--outDir=${outDir}`,
  ];
  execFileSync(join("node_modules", ".bin", "proto-loader-gen-types"), [...options, ...protos], {
    stdio: "pipe",
  });
  for (const proto of protos) writeDescriptor(proto, outDir);
  writeReflection(outDir);
}

/**
 * As text: a program starts sooner when it parses JSON than when it compiles an object.
 * @param {string} proto @param {string} outDir
 */
function writeDescriptor(proto, outDir) {
  const root = new protobuf.Root();
  // Imports are named from the root of the protos.
  root.resolvePath = (_origin, path) => join("proto", path);
  root.loadSync(proto).resolveAll();
  dropUnused(root, proto);
  const json = JSON.stringify(root.toJSON(), null, 1).replace(/[\\`$]/g, "\\$&");
  const text = `/** What ${proto} says, as protobufjs' JSON. */\nexport const descriptor = \`${json}\`;\n`;
  writeFileSync(join(outDir, `${basename(proto, ".proto")}-descriptor.ts`), text);
}

/**
 * Of what a proto imports, leaves what its own messages use: a program would read the rest each time that it starts.
 * @param {any} root @param {string} proto
 */
function dropUnused(root, proto) {
  const used = new Set();
  /** @param {any} type */
  const use = (type) => {
    if (!type || used.has(type)) return;
    used.add(type);
    for (const field of type.fieldsArray ?? []) use(field.resolvedType);
    for (const nested of type.nestedArray ?? []) use(nested);
  };
  const own = root.lookup(dirname(proto).replaceAll("/", "."));
  use(own);
  for (const file of protos) {
    const imported = root.lookup(dirname(file).replaceAll("/", "."));
    if (imported === own) continue;
    for (const type of imported?.nestedArray ?? []) if (!used.has(type)) imported.remove(type);
  }
}

/**
 * What the reflection service tells of clients' protos: protobufjs would make other field names of them, and map entries
 * that other implementations refuse.
 * @param {string} outDir
 */
function writeReflection(outDir) {
  const paths = protos.filter((proto) => !proto.includes("/peer/")).flatMap((proto) => ["--path", proto]);
  const set = Buffer.concat([descriptorSet("proto", paths), standardDescriptorSet()]);
  // A FileDescriptorSet is nothing but its files, each in a field 1.
  const files = [];
  for (const reader = protobuf.Reader.create(set); reader.pos < reader.len;) {
    reader.uint32();
    files.push(
      Buffer.from(reader.bytes())
        .toString("base64")
        .replace(/.{1,116}/g, "$&\n"),
    );
  }
  const text = `/** Clients' protos with their comments: a FileDescriptorProto each, in base64. */\nexport const fileDescriptors = [\n${files.map((file) => `\`\n${file}\`,\n`).join("")}];\n`;
  writeFileSync(join(outDir, "file-descriptors.ts"), text);
}

/** @param {string} cwd @param {readonly string[]} options */
function descriptorSet(cwd, options) {
  const buf = resolve("node_modules", ".bin", "buf");
  return execFileSync(buf, ["build", "--as-file-descriptor-set", "--output", "-", ...options], { cwd });
}

function standardDescriptorSet() {
  const folder = mkdtempSync(join(tmpdir(), "atoll-protos-"));
  try {
    for (const [path, text] of Object.entries(STANDARD_PROTOS)) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
    }
    return descriptorSet(folder, ["--exclude-source-info"]);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** @param {string} dir @returns {Record<string, string>} */
function contents(dir) {
  const files = readdirSync(dir, { recursive: true, withFileTypes: true }).filter((e) => e.isFile());
  return Object.fromEntries(
    files
      .map((e) => join(e.parentPath, e.name))
      .map((path) => [path.slice(dir.length + 1), readFileSync(path, "utf8")]),
  );
}

if (process.argv.includes("--check")) {
  const fresh = mkdtempSync(join(tmpdir(), "atoll-generated-"));
  try {
    generate(fresh);
    const [want, have] = [contents(fresh), contents(target)];
    const names = new Set([...Object.keys(want), ...Object.keys(have)]);
    const stale = [...names].filter((name) => want[name] !== have[name]);
    if (stale.length > 0) {
      console.error(`stale generated types: ${stale.join(", ")}; run: npm run generate`);
      process.exit(1);
    }
    console.log(`${names.size} generated files are current`);
  } finally {
    rmSync(fresh, { recursive: true });
  }
} else {
  rmSync(target, { recursive: true, force: true });
  generate(target);
}
