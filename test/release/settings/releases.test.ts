/** The scenes about settings, with the clients or the servers of a release. The last scene upgrades those servers. */
import { beforeAll } from "vitest";
import { deferToEnd } from "../../services/ways/defer-to-end.ts";
import { setUpPython } from "../../services/ways/python-driver.ts";
import { configurations, testSite } from "../../services/ways/settings/suite.ts";
import { current, unpack } from "../../services/ways/settings/versions.ts";

const defer = deferToEnd();
beforeAll(setUpPython);

for (const name of ["0.6", "0.7", "0.8", "0.9"] as const) {
  const release = await unpack(name, defer);
  for (const configuration of configurations) {
    testSite({ ...configuration, servers: current, clients: release });
    testSite({ ...configuration, servers: release, clients: current });
  }
}
