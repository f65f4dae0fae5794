// Writes the stubs into src/gen, from the protos of this checkout, and copies its licence for the package.
import { execFileSync } from "node:child_process";
import { copyFileSync, rmSync } from "node:fs";

const PROTOS = "../../proto/src/main/proto";
const SERVICES = ["changes", "cursor", "inbox", "members", "meta", "search", "signal", "store", "timeline"];

const buf = (args, input) => execFileSync("buf", args, { input, maxBuffer: 1 << 26, encoding: "utf8" });

const paths = SERVICES.map((name) => `--path=${PROTOS}/tideline/v1/${name}.proto`);
const image = buf(["build", PROTOS, ...paths, "--output=-#format=json"]);

// The generator turns a map into an object, which loses the key "__proto__". On the wire a map is a list of entries,
// and without this option it is generated as one.
const withoutMaps = JSON.stringify(JSON.parse(image), (key, value) => (key === "mapEntry" ? undefined : value));

const plugin = { local: "protoc-gen-es", out: "src/gen", opt: ["target=ts", "import_extension=js"] };
const template = JSON.stringify({ version: "v2", plugins: [plugin] });
for (const directory of ["src/gen", "dist"]) rmSync(directory, { recursive: true, force: true });
buf(["generate", "--include-imports", `--template=${template}`, "--", "-#format=json"], withoutMaps);
copyFileSync("../../LICENSE", "LICENSE");
