import { expect, test } from "vitest";
import type { Finding } from "./finding.ts";
import { reportOf } from "./report.ts";

const taken: Finding = {
  check: "port",
  state: "wrong",
  text: "TCP port 5580 is taken",
  evidence: "node (process 812) at 127.0.0.1:5580",
  remedy: "stop it, or use another port",
};
const fine: Finding = { check: "node", state: "ok", text: "Node 20.20.2", evidence: "hidden" };

test("a report ends with what is wrong, and fits its columns", () => {
  expect(reportOf([taken, fine], { columns: 32, hasColor: false })).toBe(`\
ok      Node 20.20.2
wrong   TCP port 5580 is taken
        node (process 812) at
        127.0.0.1:5580
        → stop it, or use
        another port

1 thing keeps plexo from working
here.`);
});

test("a report has colours only where the terminal has", () => {
  const report = reportOf([fine], { columns: 80, hasColor: true });
  expect(report).toBe(
    "\u001B[32mok      \u001B[39mNode 20.20.2\n\nNothing that can be seen here keeps plexo from working.",
  );
});

test("a report shows control characters, and sends none to the terminal", () => {
  const finding: Finding = { ...taken, evidence: "\u001B[2Jnode\n (process 812)" };
  const report = reportOf([finding], { columns: 80, hasColor: false });
  expect(report).not.toContain("\u001B");
  expect(report).toMatch(/^ {8}\S+node\S+ \(process 812\)$/m);
});

test("a report gives each command a line of its own", () => {
  const commands = ["ufw allow in proto igmp to 224.0.0.0/4", "ufw reload"];
  const finding = { ...taken, remedy: `as root: ${commands.join("; ")}; done`, commands };
  const lines = ["→ as root:", ...commands, "done"].map((line) => `        ${line}\n`);
  expect(reportOf([finding], { columns: 32, hasColor: false })).toContain(lines.join(""));
});
