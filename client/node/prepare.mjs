// Builds dist/. Package managers run this when they pack the package, or install it from a directory or a git URL.
import { execFileSync, execSync } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { env, execPath } from "node:process";
import { fileURLToPath, URL } from "node:url";

const path = (name) => fileURLToPath(new URL(name, import.meta.url));
// The standard output of `npm pack` is the name of the archive, so the steps write to the standard error.
const here = { cwd: path("."), stdio: ["ignore", 2, 2] };
const { dependencies, devDependencies } = JSON.parse(readFileSync(path("package.json"), "utf8"));

// `npm install DIRECTORY` only links to this directory, and installs none of its dependencies. The options overrule
// those that the outer npm passes on in the environment.
if (!Object.keys({ ...dependencies, ...devDependencies }).every((name) => existsSync(path(`node_modules/${name}`)))) {
  execSync("npm install --prefix=. --global=false --include=dev --ignore-scripts --no-save --no-package-lock",
    { ...here, env: { ...env, npm_config_dry_run: "false" } });
}
rmSync(path("dist"), { recursive: true, force: true });
execFileSync(execPath, [path("generate.mjs")], here);
execFileSync(execPath, [path("node_modules/typescript/bin/tsc")], here);
