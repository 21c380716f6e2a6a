/** `npm run simulate NAME`: runs one of the simulations, which reads the other arguments. */
import process from "node:process";

const simulations: Readonly<Record<string, () => Promise<unknown>>> = {
  agreement: () => import("./agreement/main.ts"),
  kept: () => import("./kept/main.ts"),
  requests: () => import("./requests/main.ts"),
};

const [name = ""] = process.argv.splice(2, 1);
if (Object.hasOwn(simulations, name)) await simulations[name]?.();
else {
  const names = Object.keys(simulations).join(", ");
  console.error(`Name a simulation: ${names}. For its options: npm run simulate "--" kept --help`);
  process.exitCode = 2;
}
