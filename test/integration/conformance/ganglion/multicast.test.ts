/** MulticastGanglion passes the ganglion suite. */

import { multicastGanglia } from "../../../support/conformance/subjects/ganglia.ts";
import { testGanglia } from "../../../support/ganglion-suite.ts";

testGanglia(multicastGanglia);
