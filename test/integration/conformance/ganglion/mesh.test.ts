/** MeshGanglion passes the ganglion suite. */

import { meshGanglia } from "../../../support/conformance/subjects/ganglia.ts";
import { testGanglia } from "../../../support/ganglion-suite.ts";

testGanglia(meshGanglia);
